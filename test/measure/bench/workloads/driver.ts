// Runs commands of `odradek` in this process, so that the clients' code stays compiled from one
// measurement to the next.

import { addAbortListener } from "node:events";
import type { WorkloadResult } from "@odradek/cli/perf/workload/result";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";
import type { Subject } from "../subjects.ts";

/** The bench reports a missed rate itself, and expects one during the warm-up. */
const RATE_WARNING = /could not keep up|the cluster \w+ only/;

export interface Target extends Subject {
  /** The flags with which the clients connect. */
  readonly clientFlags: readonly string[];
}

/** Returns the command's output. An abort skips its cleanup, as the brokers' data is deleted. */
export async function odradek(args: readonly string[], signal: AbortSignal): Promise<string> {
  signal.throwIfAborted();
  const terminal = new MemoryTerminal();
  const aborted = Promise.withResolvers<never>();
  using _listener = addAbortListener(signal, () => aborted.reject(signal.reason));
  const code = await Promise.race([run([...args], terminal), aborted.promise]);
  if (code !== 0) throw new Error(terminal.remarks.join("\n"));
  for (const remark of terminal.remarks) {
    if (!RATE_WARNING.test(remark)) console.error(`  ${remark}`);
  }
  return terminal.output;
}

export async function runWorkload(
  { clientFlags, pids, folder }: Target,
  flags: readonly string[],
  signal: AbortSignal,
): Promise<WorkloadResult> {
  const args = [
    ...["perf", "workload", "--json", ...clientFlags],
    ...["--replication-factor", `${pids.length}`, "--broker-pid", pids.join()],
    ...(folder === undefined ? [] : ["--log-dir", folder]),
  ];
  return JSON.parse(await odradek([...args, ...flags], signal)).workloads[0];
}
