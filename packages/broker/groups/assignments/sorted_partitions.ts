// The partitions of one topic or subtopology that a member holds, with the member epoch at which it
// got each (KIP-1251).
//
// A member can hold tens of thousands, and a heartbeat must not block its reactor. The arrays are
// therefore those of records and responses, and an operation without effect returns its operand.

export class SortedPartitions {
  /** Ascending and distinct. */
  readonly partitions: readonly number[];
  readonly epochs: readonly number[];

  private constructor(partitions: readonly number[], epochs: readonly number[]) {
    this.partitions = partitions;
    this.epochs = epochs;
  }

  /** Accepts any order and duplicates. The arrays must not change afterwards. */
  static of(
    partitions: readonly number[],
    epochs: readonly number[] | number = 0,
  ): SortedPartitions {
    const sorted = ascending(partitions);
    if (typeof epochs === "number") {
      return new SortedPartitions(sorted, new Array<number>(sorted.length).fill(epochs));
    }
    if (sorted === partitions) return new SortedPartitions(sorted, epochs);
    const reordered = new Array<number>(sorted.length).fill(0);
    for (const [i, one] of partitions.entries()) reordered[indexOf(sorted, one)] = epochs[i] ?? 0;
    return new SortedPartitions(sorted, reordered);
  }

  get size(): number {
    return this.partitions.length;
  }

  keys(): ArrayIterator<number> {
    return this.partitions.values();
  }

  has(partition: number): boolean {
    return indexOf(this.partitions, partition) >= 0;
  }

  /** The assignment epoch of a partition. */
  get(partition: number): number | undefined {
    const index = indexOf(this.partitions, partition);
    return index < 0 ? undefined : this.epochs[index];
  }

  /** Calls `isKept` once for each partition, in ascending order. */
  filter(isKept: (partition: number) => boolean): SortedPartitions {
    const { partitions, epochs, size } = this;
    let first = 0;
    while (first < size && isKept(partitions[first] as number)) first++;
    if (first === size) return this;
    const kept = partitions.slice(0, first);
    const keptEpochs = epochs.slice(0, first);
    for (let i = first + 1; i < size; i++) {
      if (!isKept(partitions[i] as number)) continue;
      kept.push(partitions[i] as number);
      keptEpochs.push(epochs[i] as number);
    }
    return new SortedPartitions(kept, keptEpochs);
  }

  intersection(other: SortedPartitions): SortedPartitions {
    return this.filter(membership(other.partitions, true));
  }

  difference(other: SortedPartitions): SortedPartitions {
    return this.overlaps(other) ? this.filter(membership(other.partitions, false)) : this;
  }

  /** A partition of both sets keeps its epoch in this one. */
  union(other: SortedPartitions): SortedPartitions {
    const added = other.difference(this);
    if (added.size === 0) return this;
    const partitions = new Array<number>(this.size + added.size).fill(0);
    const epochs = partitions.slice();
    for (let at = 0, own = 0; at < partitions.length; at++) {
      const isOwn =
        at - own === added.size ||
        (own < this.size &&
          (this.partitions[own] as number) < (added.partitions[at - own] as number));
      const from = isOwn ? this : added;
      const index = isOwn ? own++ : at - own;
      partitions[at] = from.partitions[index] as number;
      epochs[at] = from.epochs[index] as number;
    }
    return new SortedPartitions(partitions, epochs);
  }

  overlaps(other: SortedPartitions): boolean {
    if (other.size < this.size) return other.overlaps(this);
    // A binary search pays off only in a much larger set.
    if (16 * this.size < other.size) return this.partitions.some((one) => other.has(one));
    return this.partitions.some(membership(other.partitions, true));
  }

  /** Ignores epochs. */
  isSubsetOf(other: SortedPartitions): boolean {
    if (this.partitions === other.partitions) return true;
    return this.size <= other.size && this.partitions.every(membership(other.partitions, true));
  }
}

/** A test of whether `sorted` has, or lacks, each partition of an ascending sequence. */
function membership(sorted: readonly number[], isPresent: boolean): (partition: number) => boolean {
  let at = 0;
  return (partition) => {
    while (at < sorted.length && (sorted[at] as number) < partition) at++;
    return (at < sorted.length && sorted[at] === partition) === isPresent;
  };
}

/** -1: absent. */
function indexOf(sorted: readonly number[], partition: number): number {
  for (let low = 0, high = sorted.length - 1; low <= high;) {
    const middle = (low + high) >> 1;
    const found = sorted[middle] as number;
    if (found === partition) return middle;
    if (found < partition) low = middle + 1;
    else high = middle - 1;
  }
  return -1;
}

function isAscending(partitions: readonly number[]): boolean {
  for (let i = 1; i < partitions.length; i++) {
    if ((partitions[i - 1] as number) >= (partitions[i] as number)) return false;
  }
  return true;
}

/** Sorted and distinct; the argument itself if it already is. */
export function ascending(partitions: readonly number[]): readonly number[] {
  if (isAscending(partitions)) return partitions;
  const sorted = new Int32Array(partitions).sort();
  const distinct: number[] = [];
  for (let i = 0; i < sorted.length; i++) {
    if (i === 0 || sorted[i] !== sorted[i - 1]) distinct.push(sorted[i] as number);
  }
  return distinct;
}
