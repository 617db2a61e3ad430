// Counts of members by key, such as the subscribers of each topic name. No count is 0.

import type { PersistentMap } from "@odradek/metadata";

export type MemberCounts = PersistentMap<number>;

export function counted(counts: MemberCounts, key: string, change: number): MemberCounts {
  const count = (counts.get(key) ?? 0) + change;
  return count > 0 ? counts.with(key, count) : counts.without(key);
}

/** The counts after one member has changed its keys. */
export function recounted(
  counts: MemberCounts,
  before: ReadonlySet<string>,
  after: ReadonlySet<string>,
): MemberCounts {
  let result = counts;
  for (const key of before.difference(after)) result = counted(result, key, -1);
  for (const key of after.difference(before)) result = counted(result, key, 1);
  return result;
}

export function isSameSet(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  return a === b || (a.size === b.size && a.isSubsetOf(b));
}
