// Runs `odradek perf workload` against Odradek and Kafka in turn, and prints the comparison.

import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";
import { reason } from "@odradek/base";
import {
  againInOwnNetwork,
  checkNamespaces,
  isInOwnNetwork,
} from "../../../harness/faults/hosts.ts";
import { IS_KAFKA_SELECTED, kafkaClasses } from "../../../harness/java/kafka.ts";
import type { Results } from "../results.ts";
import { tableOf } from "../table.ts";
import { markdownOf } from "./markdown.ts";
import { rowsOf, type Run } from "./metrics.ts";
import { readWorkloadOptions, USAGE, type WorkloadBenchOptions } from "./options.ts";
import { measure, warmUp } from "./rounds.ts";
import { startTargets } from "./targets.ts";

const interrupted = new AbortController();

async function main(args: readonly string[]): Promise<void> {
  if (args.includes("--help")) return console.log(USAGE);
  const options = readWorkloadOptions(args);
  if (!options.isVeth || isInOwnNetwork()) return await compare(options);
  await checkNamespaces();
  // The namespace has no route to a Maven repository.
  if (IS_KAFKA_SELECTED) await kafkaClasses();
  process.exitCode = await againInOwnNetwork({ forwardsSignals: true });
}

async function compare(options: WorkloadBenchOptions): Promise<void> {
  const { against, json, rounds } = options;
  const { signal } = interrupted;
  const before = against === undefined ? undefined : JSON.parse(readFileSync(against, "utf8"));
  // The brokers would outlive a bench that a signal kills.
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(name, () => interrupted.abort(new Error("Interrupted")));
  }
  await using cleanup = new AsyncDisposableStack();
  const targets = await startTargets(options, cleanup, signal);
  const subjects = targets.map(({ name }) => name);
  const runs: Run[] = [];
  const results = (): Results => ({
    when: new Date().toISOString(),
    node: process.version,
    processors: availableParallelism(),
    rounds,
    subjects,
    rows: rowsOf(runs, "valid"),
  });
  for (const target of targets) await warmUp(target, options, signal);
  try {
    for await (const run of measure(targets, options, signal)) {
      runs.push(run);
      if (run.result === null) process.exitCode = 1;
    }
  } finally {
    // The completed runs are reported after an interruption too.
    console.log(tableOf(results(), before));
    printComparisons(runs, subjects, options);
    if (json !== undefined) {
      writeFileSync(json, `${JSON.stringify({ ...results(), runs }, undefined, 1)}\n`);
    }
  }
}

function printComparisons(
  runs: readonly Run[],
  subjects: readonly string[],
  { nodes, isSecure, isVeth }: WorkloadBenchOptions,
): void {
  const baseline = subjects.at(-1) ?? "";
  const setup = [
    nodes === 1 ? "one node" : `${nodes} nodes`,
    isSecure ? "SASL_SSL with ACLs" : "plaintext",
    isVeth ? "veth" : "loopback",
    `${availableParallelism()} cores (${cpus()[0]?.model})`,
  ];
  for (const subject of subjects.slice(0, -1)) {
    console.log(`\nOdradek with ${subject} ÷ ${baseline}: ${setup.join(", ")}.`);
    console.log("Each ratio is followed by both absolute values.\n");
    console.log(markdownOf(runs, [subject, baseline]));
  }
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`bench: ${interrupted.signal.aborted ? "interrupted" : reason(error)}`);
  process.exit(1);
}
