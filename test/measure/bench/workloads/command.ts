// Runs commands of `odradek` in this process, so that the clients' code stays compiled from one
// measurement to the next.

import { addAbortListener } from "node:events";
import { run } from "@odradek/cli/program";
import { MemoryTerminal } from "@odradek/cli/testing/memory_terminal";

/** A missed rate is expected during a warm-up. */
const RATE_WARNING = /could not keep up|the cluster \w+ only/;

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
