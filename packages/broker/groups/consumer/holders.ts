// Counts the members of a group that hold each partition, assigned or pending revocation.
//
// Decisions never give a partition to two members. A compacted log does so for a while during
// replay, since it has only the last record of each member. Counts do not depend on that order.

import type { Uuid } from "@odradek/base";
import { PersistentMap } from "@odradek/metadata";

/** By topic id and partition, the member epoch at which the partition was assigned (KIP-1251). */
export type PartitionEpochs = ReadonlyMap<Uuid, ReadonlyMap<number, number>>;

/** Counts in chunks of consecutive partitions, so that a change copies little. */
export type PartitionHolders = PersistentMap<readonly number[]>;

export const NO_HOLDERS: PartitionHolders = PersistentMap.empty();

const CHUNK_BITS = 6;
const CHUNK_SIZE = 1 << CHUNK_BITS;

export function holderCount(holders: PartitionHolders, topicId: Uuid, partition: number): number {
  return holders.get(keyOf(topicId, partition))?.[partition & (CHUNK_SIZE - 1)] ?? 0;
}

/** The counts after one member has replaced the partitions `before` with those `after`. */
export function withHeld(
  holders: PartitionHolders,
  before: readonly PartitionEpochs[],
  after: readonly PartitionEpochs[],
): PartitionHolders {
  const changed = new Map<string, number[]>();
  const count = (held: PartitionEpochs, change: number): void => {
    for (const [topicId, partitions] of held) {
      let chunk: number[] = [];
      let chunkIndex: number | undefined;
      for (const partition of partitions.keys()) {
        if (partition >> CHUNK_BITS !== chunkIndex) {
          chunkIndex = partition >> CHUNK_BITS;
          const key = keyOf(topicId, partition);
          chunk = changed.get(key) ?? holders.get(key)?.slice() ?? new Array(CHUNK_SIZE).fill(0);
          changed.set(key, chunk);
        }
        const at = partition & (CHUNK_SIZE - 1);
        chunk[at] = (chunk[at] ?? 0) + change;
      }
    }
  };
  for (const held of before) count(held, -1);
  for (const held of after) count(held, 1);
  let result = holders;
  for (const [key, chunk] of changed) {
    result = chunk.some((one) => one > 0) ? result.with(key, chunk) : result.without(key);
  }
  return result;
}

function keyOf(topicId: Uuid, partition: number): string {
  return `${topicId}${partition >> CHUNK_BITS}`;
}
