// Set operations on assignments: the partitions of a consumer by topic id, or the tasks of a
// stream thread by subtopology id.

import { SortedPartitions } from "./sorted_partitions.ts";

/** No set is empty. */
export type KeyedPartitions<Key> = ReadonlyMap<Key, SortedPartitions>;

/** An entry of a request or record. */
export interface ListedPartitions {
  readonly partitions: readonly number[];
  readonly assignmentEpochs?: readonly number[] | null;
}

/** Merges entries with the same key. `epoch` applies to those without assignment epochs. */
export function parseAssignment<List extends ListedPartitions, Key>(
  lists: readonly List[],
  keyOf: (list: List) => Key,
  epoch = 0,
): KeyedPartitions<Key> {
  const epochsOf = ({ partitions, assignmentEpochs }: List): readonly number[] | undefined =>
    assignmentEpochs?.length === partitions.length ? assignmentEpochs : undefined;
  const parsed = new Map<Key, SortedPartitions>();
  for (const [key, same] of Map.groupBy(lists, keyOf)) {
    const only = same.length === 1 ? same[0] : undefined;
    const partitions = only?.partitions ?? same.flatMap((one) => one.partitions);
    const epochs = only
      ? (epochsOf(only) ?? epoch)
      : same.flatMap((one) => epochsOf(one) ?? one.partitions.map(() => epoch));
    if (partitions.length > 0) parsed.set(key, SortedPartitions.of(partitions, epochs));
  }
  return parsed;
}

/** Replaces each set, and drops the keys whose result is undefined or empty. */
export function mapAssignment<Key, Value>(
  from: ReadonlyMap<Key, Value>,
  replace: (value: Value, key: Key) => SortedPartitions | undefined,
): KeyedPartitions<Key> {
  const result = new Map<Key, SortedPartitions>();
  from.forEach((value, key) => {
    const set = replace(value, key);
    if (set !== undefined && set.size > 0) result.set(key, set);
  });
  return result;
}

/** The epochs are those of `a`. */
export function intersectionOf<Key>(
  a: KeyedPartitions<Key>,
  b: KeyedPartitions<Key>,
): KeyedPartitions<Key> {
  return mapAssignment(a, (set, key) => {
    const other = b.get(key);
    return other && set.intersection(other);
  });
}

export function differenceOf<Key>(
  a: KeyedPartitions<Key>,
  b: KeyedPartitions<Key>,
): KeyedPartitions<Key> {
  if (!overlaps(a, b)) return a;
  return mapAssignment(a, (set, key) => {
    const other = b.get(key);
    return other === undefined ? set : set.difference(other);
  });
}

/** A partition of both keeps its epoch in `a`. */
export function unionOf<Key>(
  a: KeyedPartitions<Key>,
  b: KeyedPartitions<Key>,
): KeyedPartitions<Key> {
  if (a.size === 0 || b.size === 0) return a.size === 0 ? b : a;
  const result = new Map(a);
  for (const [key, set] of b) result.set(key, a.get(key)?.union(set) ?? set);
  return result;
}

export function withEpoch<Key>(
  assignment: KeyedPartitions<Key>,
  epoch: number,
): KeyedPartitions<Key> {
  return mapAssignment(assignment, ({ partitions }) => SortedPartitions.of(partitions, epoch));
}

export function overlaps<Key>(a: KeyedPartitions<Key>, b: KeyedPartitions<Key>): boolean {
  if (b.size < a.size) return overlaps(b, a);
  for (const [key, set] of a) if (b.get(key)?.overlaps(set) === true) return true;
  return false;
}

/** Ignores epochs. */
export function isPartOf<Key>(inner: KeyedPartitions<Key>, outer: KeyedPartitions<Key>): boolean {
  for (const [key, set] of inner) {
    const other = outer.get(key);
    if (other === undefined || !set.isSubsetOf(other)) return false;
  }
  return true;
}

/** Ignores epochs. */
export function isSameAssignment<Key>(a: KeyedPartitions<Key>, b: KeyedPartitions<Key>): boolean {
  return a === b || (partitionCount(a) === partitionCount(b) && isPartOf(a, b));
}

export function partitionCount<Key>(assignment: KeyedPartitions<Key>): number {
  let count = 0;
  for (const { size } of assignment.values()) count += size;
  return count;
}
