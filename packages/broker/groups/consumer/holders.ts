// Counts the members of a group that hold each partition, assigned or pending revocation.
//
// Decisions never give a partition to two members. A compacted log does so for a while during
// replay, since it has only the last record of each member. Counts do not depend on that order.

import type { Uuid } from "@odradek/base";
import { Edit, PersistentMap } from "@odradek/metadata";
import type { KeyedPartitions } from "../assignments/assignment.ts";

/** By topic id and partition, the member epoch at which the partition was assigned (KIP-1251). */
export type PartitionEpochs = KeyedPartitions<Uuid>;

/**
 * Counts in chunks of consecutive partitions, so that a change copies little. A chunk ends with
 * its last count above zero.
 */
export type PartitionHolders = PersistentMap<readonly number[]>;

export const NO_HOLDERS: PartitionHolders = PersistentMap.empty();

const CHUNK_BITS = 9;
const CHUNK_MASK = (1 << CHUNK_BITS) - 1;

/** The number of holders of each partition of a topic. It is fastest in ascending order. */
export function holderCounts(
  holders: PartitionHolders,
  topicId: Uuid,
): (partition: number) => number {
  let chunk: readonly number[] = [];
  let chunkIndex: number | undefined;
  return (partition) => {
    if (partition >> CHUNK_BITS !== chunkIndex) {
      chunkIndex = partition >> CHUNK_BITS;
      chunk = holders.get(keyOf(topicId, chunkIndex)) ?? [];
    }
    const at = partition & CHUNK_MASK;
    return at < chunk.length ? (chunk[at] as number) : 0;
  };
}

/** The counts after one member has replaced the partitions `before` with those `after`. */
export function withHeld(
  holders: PartitionHolders,
  before: readonly PartitionEpochs[],
  after: readonly PartitionEpochs[],
): PartitionHolders {
  const changed = new Map<string, number[]>();
  const count = (topicId: Uuid, partitions: readonly number[], change: number): void => {
    for (let i = 0; i < partitions.length;) {
      const chunkIndex = (partitions[i] as number) >> CHUNK_BITS;
      const key = keyOf(topicId, chunkIndex);
      const chunk = changed.getOrInsertComputed(key, () => holders.get(key)?.slice() ?? []);
      for (; i < partitions.length && (partitions[i] as number) >> CHUNK_BITS === chunkIndex; i++) {
        const at = (partitions[i] as number) & CHUNK_MASK;
        while (chunk.length <= at) chunk.push(0);
        chunk[at] = (chunk[at] as number) + change;
      }
    }
  };
  const countChanged = (own: typeof before, others: typeof after, change: number): void => {
    for (const [i, held] of own.entries()) {
      for (const [topicId, { partitions }] of held) {
        if (partitions !== others[i]?.get(topicId)?.partitions) count(topicId, partitions, change);
      }
    }
  };
  countChanged(before, after, -1);
  countChanged(after, before, 1);
  const edit = new Edit();
  let result = holders;
  for (const [key, chunk] of changed) {
    chunk.length = chunk.findLastIndex((one) => one > 0) + 1;
    result = chunk.length > 0 ? result.with(key, chunk, edit) : result.without(key);
  }
  return result;
}

function keyOf(topicId: Uuid, chunkIndex: number): string {
  return chunkIndex === 0 ? topicId : `${topicId}${chunkIndex}`;
}
