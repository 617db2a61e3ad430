// The frame of a benchmark that compares Odradek with the Kafka in KAFKA_HOME: it starts one node
// of each, prints the results, and stops the nodes, also after an error or a signal.

import { availableParallelism } from "node:os";
import { reason } from "@odradek/base";
import { IS_KAFKA_SELECTED } from "../../harness/java/kafka.ts";
import type { Collected } from "../bench/results.ts";
import { kafkaSubject, ownSubject, type Subject } from "../bench/subjects.ts";
import { tableOf } from "../bench/table.ts";

export interface Comparison {
  readonly rounds: number;
  readonly reactors: number;
  /** Further nodes of Odradek: the config overrides of each, by name. */
  readonly variants?: Readonly<Record<string, readonly string[]>>;
  /** Where `measure` adds its results. */
  readonly collected: Collected;
  /** `subjects`: Odradek with default settings, its variants, and Kafka if KAFKA_HOME is set. */
  readonly measure: (subjects: readonly Subject[]) => Promise<void>;
}

/** Runs the comparison and exits the process. */
export async function runComparison(comparison: Comparison): Promise<never> {
  try {
    await compare(comparison);
    process.exit(0);
  } catch (error) {
    console.error(`beside_kafka: ${reason(error)}`);
    process.exit(1);
  }
}

async function compare(comparison: Comparison): Promise<void> {
  const { rounds, reactors, variants, collected, measure } = comparison;
  await using started = new AsyncDisposableStack();
  const subjects: Subject[] = [];
  const add = (subject: Subject): void => {
    subjects.push(started.adopt(subject, () => subject.end()));
  };
  for (const [name, overrides] of Object.entries({ Odradek: [], ...variants })) {
    add({ ...(await ownSubject(reactors, { nodes: 1, isTls: false, overrides })), name });
  }
  if (IS_KAFKA_SELECTED) add(await kafkaSubject(1));
  else console.error("Measuring Odradek alone: set KAFKA_VERSION or KAFKA_HOME to compare");
  // Kafka runs in the background, and would outlive a script that a signal kills.
  const interrupted = new Promise<never>((_, reject) => {
    for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => reject(name));
  });
  await Promise.race([measure(subjects), interrupted]);
  const machine = { node: process.version, processors: availableParallelism() };
  const run = { when: new Date().toISOString(), rounds, subjects: subjects.map((one) => one.name) };
  console.log(tableOf({ ...machine, ...run, rows: collected.rows }));
}
