// The partitions of a transaction, as sets in the state and as lists in records and messages.

import type { EnlistedPartitions } from "./commands.ts";
import { NO_PARTITIONS, type PartitionSet } from "./state.ts";

/** The set with more partitions; the same object if it has them all. */
export function withPartitions(
  known: PartitionSet,
  added: readonly EnlistedPartitions[],
): PartitionSet {
  const isKnown = added.every(({ topic, partitions }) => {
    const numbers = known.get(topic);
    return numbers !== undefined && partitions.every((number) => numbers.has(number));
  });
  if (isKnown) return known;
  const next = new Map<string, ReadonlySet<number>>();
  known.forEach((numbers, topic) => next.set(topic, numbers));
  for (const { topic, partitions } of added) {
    // A request may name a topic very often, so each topic's set is copied only once.
    const before = known.get(topic);
    if (next.get(topic) === before) next.set(topic, new Set(before));
    const numbers = next.get(topic) as Set<number>;
    for (const number of partitions) numbers.add(number);
  }
  return next;
}

export function partitionSet(lists: readonly EnlistedPartitions[]): PartitionSet {
  return withPartitions(NO_PARTITIONS, lists);
}

export function partitionLists(set: PartitionSet): { topic: string; partitions: number[] }[] {
  return [...set].map(([topic, partitions]) => ({ topic, partitions: [...partitions] }));
}
