// Finds the inputs whose output has failed a transaction. Pure.

import type { ClusterView } from "../cluster/view.ts";
import { BrokerRefused } from "../refused.ts";
import type { StagedOutput } from "./outputs.ts";
import { type Processed, sizeOf } from "./backlog.ts";

/** A dead letter replaces the output. */
export function outputsOf({ letter, outputs }: Processed): readonly StagedOutput[] {
  return letter === undefined ? outputs : [];
}

/**
 * The likely cause of MESSAGE_TOO_LARGE. The error does not prove it: all unsent records of a
 * transaction fail with the same one.
 */
export function largestEntry(entries: readonly Processed[]): Processed | undefined {
  let largest: Processed | undefined;
  let largestBytes = 0;
  for (const entry of entries) {
    for (const record of entry.letter === undefined ? entry.outputs : [entry.record]) {
      if (sizeOf(record) > largestBytes) [largest, largestBytes] = [entry, sizeOf(record)];
    }
  }
  return largest;
}

/** The entries with an output whose topic or partition does not exist, each with its error. */
export function unroutableEntries(
  entries: readonly Processed[],
  view: ClusterView,
): Map<Processed, unknown> {
  const unroutable = new Map<Processed, unknown>();
  for (const entry of entries) {
    for (const { topic, partition = 0 } of outputsOf(entry)) {
      const partitions = view.topics.get(topic)?.partitions;
      const isUnknown = view.refusals.get(topic)?.error === "UNKNOWN_TOPIC_OR_PARTITION";
      if (partitions === undefined ? !isUnknown : partition < partitions.length) continue;
      const why = partitions === undefined ? "does not exist" : `has no partition ${partition}`;
      unroutable.set(
        entry,
        new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION", `topic ${topic} ${why}`),
      );
    }
  }
  return unroutable;
}
