// Measures how far each open broker is from its share of a load: bytes, traffic or replicas.

import { forEachInSteps, type Steps } from "@odradek/base/steps";
import type { PlanHost, ReplicaLayout, PlanSlot } from "./layout.ts";

export interface MeasureKind {
  readonly weightOf: (slot: PlanSlot) => number;
  /** Multiplies the tolerance. */
  readonly slack: number;
  /** A deviation up to this is always tolerated. */
  readonly minBand: number;
}

const MIB = 1024 * 1024;

export const MEASURES = {
  bytes: { weightOf: ({ source }) => source.sizeBytes, slack: 1, minBand: MIB },
  // A rate is sampled over a short time, so it is less exact than a size.
  traffic: { weightOf: ({ source }) => Math.round(source.bytesPerSecond), slack: 2, minBand: MIB },
  replicas: { weightOf: () => 1, slack: 1, minBand: 0.99 },
} as const satisfies Record<string, MeasureKind>;

/**
 * A replica below this fraction of the mean weighs nothing. Otherwise a broker with one huge
 * partition would give away all of its small ones, to no effect.
 */
const NEGLIGIBLE = 0.01;
/** The part of the band that later goals may use. The rest absorbs growth until the next run. */
const GUARDED = 0.75;

export class Measure {
  /** The deviation from its share that a broker may have. */
  band = 0;
  readonly kind: MeasureKind;
  readonly #weights: Float64Array;
  readonly #loads: Float64Array;
  #shares: Float64Array = new Float64Array(0);

  private constructor({ slots, hosts }: ReplicaLayout, kind: MeasureKind) {
    this.kind = kind;
    this.#weights = new Float64Array(slots.length);
    this.#loads = new Float64Array(hosts.length);
  }

  static *of(layout: ReplicaLayout, kind: MeasureKind): Steps<Measure> {
    const { weightOf, slack, minBand } = kind;
    const measure = new Measure(layout, kind);
    let [sum, count] = [0, 0];
    yield* forEachInSteps(layout.slots, (slot) => {
      if (!slot.isSelected) return;
      sum += weightOf(slot) * slot.hosts.length;
      count += slot.hosts.length;
    });
    const weightByCount = new Map<number, number>();
    let total = 0;
    yield* forEachInSteps(layout.slots, (slot) => {
      const counts = slot.isSelected && weightOf(slot) * count >= NEGLIGIBLE * sum;
      const weight = counts ? weightOf(slot) : 0;
      measure.#weights[slot.index] = weight;
      let open = 0;
      for (const host of slot.hosts) {
        if (!host.isOpen) continue;
        measure.#add(host, weight);
        open++;
      }
      weightByCount.set(open, (weightByCount.get(open) ?? 0) + weight);
      total += weight * open;
    });
    measure.#shares = sharesOf(layout, weightByCount);
    const mean = total / Math.max(1, layout.open.length);
    measure.band = Math.max(minBand, slack * layout.tolerance * mean);
    return measure;
  }

  weight({ index }: PlanSlot): number {
    return this.#weights[index] as number;
  }

  /** Positive if the broker has more than its share. */
  deviation({ index }: PlanHost): number {
    return (this.#loads[index] as number) - (this.#shares[index] as number);
  }

  isOutside(host: PlanHost): boolean {
    return Math.abs(this.deviation(host)) > this.band;
  }

  /** Whether a later goal may transfer this weight, which is negative for the other direction. */
  tolerates(weight: number, from: PlanHost, to: PlanHost): boolean {
    return this.#tolerates(from, -weight) && this.#tolerates(to, weight);
  }

  transfer(slot: PlanSlot, from: PlanHost, to: PlanHost): void {
    this.#add(from, -this.weight(slot));
    this.#add(to, this.weight(slot));
  }

  #tolerates(host: PlanHost, change: number): boolean {
    const before = this.deviation(host);
    return Math.abs(before + change) <= Math.max(GUARDED * this.band, Math.abs(before));
  }

  #add({ index }: PlanHost, weight: number): void {
    this.#loads[index] = (this.#loads[index] as number) + weight;
  }
}

interface Rack {
  readonly hosts: readonly PlanHost[];
  readonly capacity: number;
  /** The least and the most load that the rack can have if all partitions are spread over racks. */
  min: number;
  max: number;
}

const BISECTIONS = 60;

/**
 * The load that each broker should have. Racks can make shares unequal: with three racks and three
 * replicas, each rack holds one copy of everything, however many brokers it has.
 */
function sharesOf(layout: ReplicaLayout, weightByCount: ReadonlyMap<number, number>): Float64Array {
  const racks = [...Map.groupBy(layout.open, ({ rack }) => rack).values()].map((hosts): Rack => {
    const capacity = hosts.reduce((sum, host) => sum + host.capacity, 0);
    return { hosts, capacity, min: 0, max: 0 };
  });
  const replicasUpTo = (level: number): number =>
    racks.reduce((sum, { hosts }) => sum + Math.min(hosts.length, level), 0);
  let total = 0;
  for (const [count, weight] of weightByCount) {
    let level = 0;
    while (replicasUpTo(level) < count) level++;
    const minLevel = replicasUpTo(level) === count ? level : level - 1;
    for (const rack of racks) {
      rack.min += weight * Math.min(rack.hosts.length, minLevel);
      rack.max += weight * Math.min(rack.hosts.length, level);
    }
    total += weight * count;
  }
  const loadOf = ({ capacity, min, max }: Rack, perCapacity: number): number =>
    Math.min(max, Math.max(min, capacity * perCapacity));
  let [low, high] = [0, total / Math.min(...racks.map(({ capacity }) => capacity))];
  for (let i = 0; i < BISECTIONS; i++) {
    const middle = (low + high) / 2;
    if (racks.reduce((sum, rack) => sum + loadOf(rack, middle), 0) < total) low = middle;
    else high = middle;
  }
  const shares = new Float64Array(layout.hosts.length);
  for (const rack of racks) {
    for (const { index, capacity } of rack.hosts) {
      shares[index] = (loadOf(rack, high) * capacity) / rack.capacity;
    }
  }
  return shares;
}
