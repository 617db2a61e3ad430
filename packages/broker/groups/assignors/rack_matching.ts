// A maximum matching of partitions to racks. A rack has one slot for each partition that its
// members are to get. If all racks of a partition are full, a breadth-first search looks for a
// chain of partitions that can each move to another of their racks (an augmenting path).

import type { Steps, WorkMeter } from "@odradek/base/steps";

export interface RackPartition {
  /** The racks of its replicas. */
  readonly racks: readonly string[];
  /** The member that had it before this assignment; negative if none had it. */
  readonly previous: number;
  /** The rack that it is matched to. */
  rack: string | undefined;
}

/** Partitions that can move from one rack to another. Entries that have moved are skipped. */
interface Movable {
  readonly all: RackPartition[];
  readonly byPreviousOwner: Map<number, RackPartition[]>;
}

export class RackMatching {
  readonly #meter: WorkMeter;
  /** Free slots of the racks that have any. The key undefined is for members without a rack. */
  readonly #free = new Map<string | undefined, number>();
  /** By current rack, then by alternative rack. */
  readonly #movable = new Map<string, Map<string, Movable>>();
  /** Racks from which no free slot is reachable. Later augmentations cannot change that. */
  readonly #exhausted = new Set<string>();

  constructor(meter: WorkMeter) {
    this.#meter = meter;
  }

  addSlot(rack: string | undefined): void {
    this.#free.set(rack, (this.#free.get(rack) ?? 0) + 1);
  }

  /** Returns false if the rack is full. */
  takeSlot(rack: string | undefined): boolean {
    const free = this.#free.get(rack);
    if (free === undefined) return false;
    if (free === 1) this.#free.delete(rack);
    else this.#free.set(rack, free - 1);
    return true;
  }

  /** A rack with a free slot, of which there must be one. */
  rackWithSlot(): string | undefined {
    return this.#free.keys().next().value;
  }

  /** Matches a partition to a rack that has a free slot. */
  place(partition: RackPartition, rack: string): void {
    if (partition.rack !== undefined) this.addSlot(partition.rack);
    this.takeSlot(rack);
    partition.rack = rack;
    const byTarget = this.#movable.getOrInsertComputed(rack, () => new Map());
    for (const target of partition.racks) {
      if (target === rack) continue;
      const movable: Movable = byTarget.get(target) ?? { all: [], byPreviousOwner: new Map() };
      byTarget.set(target, movable);
      movable.all.push(partition);
      movable.byPreviousOwner.getOrInsert(partition.previous, []).push(partition);
    }
  }

  /** Matches a partition if that is possible without unmatching another. */
  *augment(partition: RackPartition): Steps<void> {
    /** For each rack reached, the partition that would move into it. */
    const entering = new Map<string, RackPartition>();
    for (const rack of partition.racks) {
      if (!this.#exhausted.has(rack)) entering.set(rack, partition);
    }
    for (const [rack, entrant] of entering) {
      if (this.#meter.isDue(6)) yield;
      if (this.#free.has(rack)) return this.#shift(rack, entering);
      for (const [target, { all, byPreviousOwner }] of this.#movable.get(rack) ?? []) {
        if (this.#meter.isDue(2)) yield;
        if (entering.has(target) || this.#exhausted.has(target)) continue;
        // If the entrant's previous owner gives up a partition, it can keep the entrant.
        const leaving = lastIn(rack, byPreviousOwner.get(entrant.previous)) ?? lastIn(rack, all);
        if (leaving !== undefined) entering.set(target, leaving);
      }
    }
    for (const rack of entering.keys()) this.#exhausted.add(rack);
  }

  /** Moves the partitions of a path, beginning at its free end. */
  #shift(end: string, entering: ReadonlyMap<string, RackPartition>): void {
    for (let rack: string | undefined = end; rack !== undefined;) {
      const partition = entering.get(rack) as RackPartition;
      const vacated: string | undefined = partition.rack;
      this.place(partition, rack);
      rack = vacated;
    }
  }
}

function lastIn(rack: string, partitions: RackPartition[] = []): RackPartition | undefined {
  while (partitions.length > 0 && partitions.at(-1)?.rack !== rack) partitions.pop();
  return partitions.at(-1);
}
