// Shares equal parts of the image. Each thread of a node holds all partitions and ACLs of the
// cluster, and most of them have the same replica lists, directories and principals as others.

import type { PartitionImage } from "../image.ts";

const NONE: readonly never[] = [];
/** Above the distinct replica lists of 100 brokers in three racks. A full table starts again. */
const SHARED_MAX = 2 ** 18;

/** By the hash of their content. Of two lists with one hash, only the newer is shared. */
const lists = new Map<number, readonly (number | string)[]>();
const strings = new Map<string, string>();

/** An equal list that other partitions may have too. `likely` saves the lookup if it is equal. */
export function sharedList<T extends number | string>(
  list: readonly T[],
  likely: readonly T[] = NONE,
): readonly T[] {
  if (list.length === 0) return NONE;
  if (isSameList(list, likely)) return likely;
  const hash = hashOf(list);
  const known = lists.get(hash) as readonly T[] | undefined;
  if (known !== undefined && isSameList(list, known)) return known;
  // A copy has no spare capacity.
  const copy = list.map((one) => (typeof one === "string" ? (sharedString(one) as T) : one));
  if (lists.size >= SHARED_MAX) lists.clear();
  lists.set(hash, copy);
  return copy;
}

/** An equal string that other parts of the image may have too. */
export function sharedString(text: string): string {
  const known = strings.get(text);
  if (known !== undefined) return known;
  if (strings.size >= SHARED_MAX) strings.clear();
  strings.set(text, text);
  return text;
}

/** A small integer, which a Map stores without an allocation. The strings are random UUIDs. */
function hashOf(list: readonly (number | string)[]): number {
  let hash = list.length;
  for (const one of list) {
    hash = Math.imul(hash ^ (typeof one === "string" ? prefixOf(one) : one), 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return hash >> 1;
}

function prefixOf(id: string): number {
  let prefix = 0;
  for (let i = 0; i < 4; i++) prefix = (prefix << 7) | id.charCodeAt(i);
  return prefix;
}

function isSameList<T>(list: readonly T[], other: readonly T[]): boolean {
  if (list === other) return true;
  if (list.length !== other.length) return false;
  for (let i = 0; i < list.length; i++) if (list[i] !== other[i]) return false;
  return true;
}

/** By partition number: the one that was created last, in any topic. */
const newest: PartitionImage[] = [];

/** The same partition of another topic, if they are equal. */
export function sharedPartition(image: PartitionImage): PartitionImage {
  const other = newest[image.partition];
  if (other !== undefined && isSame(image, other)) return other;
  newest[image.partition] = image;
  return image;
}

function isSame(a: PartitionImage, b: PartitionImage): boolean {
  return a.leader === b.leader && a.leaderEpoch === b.leaderEpoch &&
    a.partitionEpoch === b.partitionEpoch && a.isRecovering === b.isRecovering &&
    isSameList(a.replicas, b.replicas) && isSameList(a.isr, b.isr) &&
    isSameList(a.directories, b.directories) &&
    isSameList(a.adding, b.adding) && isSameList(a.removing, b.removing) &&
    isSameList(a.eligibleLeaderReplicas, b.eligibleLeaderReplicas) &&
    isSameList(a.lastKnownElr, b.lastKnownElr);
}
