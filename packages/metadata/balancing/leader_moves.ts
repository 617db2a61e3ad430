// Moves replicas where reordering cannot even out the leaders. That happens when a broker has more
// than its share of the partitions with one replica, or of any group that others cannot lead.

import { forEachInSteps, sortSteps, type Steps, WorkMeter } from "@odradek/base/steps";
import {
  bySize,
  isMovable,
  keepsRackSpread,
  type PlanHost,
  type PlanSlot,
  type ReplicaLayout,
  slotsWhere,
} from "./layout.ts";
import { type Measure, MEASURES } from "./measure.ts";

/** Limits of the search for one move: the brokers with the fewest leaders, and the partitions. */
const SEARCH = { destinations: 8, partitions: 16 };

type ReplicaRole = "led" | "followed";

/** The movable replicas that a broker had when they were first needed, the smallest first. */
interface SortedSlots {
  readonly all: readonly PlanSlot[];
  /** By role and destination rack: those whose move would keep their spread over racks. */
  readonly byRack: Record<ReplicaRole, Map<string | null, PlanSlot[]>>;
}

interface Transfer {
  readonly from: PlanHost;
  readonly to: PlanHost;
}

export class LeaderMoves {
  readonly #layout: ReplicaLayout;
  readonly #earlier: readonly Measure[];
  readonly #sorted = new Map<PlanHost, SortedSlots>();
  readonly #meter = new WorkMeter();

  /** `earlier` are the goals that take priority. */
  constructor(layout: ReplicaLayout, earlier: readonly Measure[]) {
    this.#layout = layout;
    this.#earlier = earlier;
  }

  /** Each move narrows the gap between two brokers, of which one is outside the band. */
  *run(): Steps {
    const layout = this.#layout;
    const counts = yield* leaderCounts(layout);
    const count = (host: PlanHost): number => counts.get(host) as number;
    const { mean, band } = leaderBand([...counts.values()], layout);
    const isOutside = (host: PlanHost): boolean => Math.abs(count(host) - mean) > band;
    const sources = new Set(layout.open);
    while (sources.size > 0 && !layout.isExhausted) {
      const ascending = layout.open.toSorted((a, b) => count(a) - count(b));
      const from = ascending.findLast((host) => sources.has(host)) as PlanHost;
      const destinations = ascending.filter(
        (to) => count(from) - count(to) >= 2 && (isOutside(from) || isOutside(to)),
      );
      const to = yield* this.#moveOne(from, destinations);
      if (to === undefined) sources.delete(from);
      else counts.set(from, count(from) - 1).set(to, count(to) + 1);
      yield;
    }
  }

  /** Moves the smallest led partition that the earlier goals permit. Returns its destination. */
  *#moveOne(from: PlanHost, destinations: readonly PlanHost[]): Steps<PlanHost | undefined> {
    for (const to of destinations.slice(0, SEARCH.destinations)) {
      let attempts = 0;
      for (const given of yield* this.#candidates("led", { from, to })) {
        if (this.#meter.isDue()) yield;
        if (!this.#mayMove(given, from, to)) continue;
        const taken = yield* this.#exchangeFor(given, { from, to });
        if (taken !== undefined) {
          this.#move(given, from, to);
          if (taken !== null) this.#move(taken, to, from);
          return to;
        }
        if (++attempts === SEARCH.partitions) break;
      }
    }
    return undefined;
  }

  /**
   * A follower that moves the other way, to keep the bytes and the replica counts even. Null if
   * none is needed; undefined if none fits.
   */
  *#exchangeFor(given: PlanSlot, { from, to }: Transfer): Steps<PlanSlot | null | undefined> {
    const isTolerated = (taken?: PlanSlot): boolean =>
      this.#earlier.every((one) =>
        one.tolerates(one.weight(given) - (taken ? one.weight(taken) : 0), from, to),
      );
    if (isTolerated()) return null;
    const followed = yield* this.#candidates("followed", { from: to, to: from });
    // The sizes that the goal `bytes` tolerates are one range of the sorted list.
    const bytes = this.#earlier.find(({ kind }) => kind === MEASURES.bytes);
    const misfitOf = (slot: PlanSlot): number => {
      const weight = bytes ? bytes.weight(given) - bytes.weight(slot) : 0;
      return bytes?.tolerates(weight, from, to) === false ? -weight : 0;
    };
    for (let i = firstIndex(followed, (slot) => misfitOf(slot) >= 0); i < followed.length; i++) {
      const slot = followed[i] as PlanSlot;
      if (misfitOf(slot) > 0) break;
      if (isTolerated(slot) && this.#mayMove(slot, to, from)) return slot;
      if (this.#meter.isDue()) yield;
    }
    return undefined;
  }

  /** Replicas that a broker receives are missing. The next round of planning considers them. */
  *#candidates(role: ReplicaRole, { from, to }: Transfer): Steps<readonly PlanSlot[]> {
    let sorted = this.#sorted.get(from);
    if (sorted === undefined) {
      const all = yield* sortSteps(yield* slotsWhere(from, isMovable), smallestFirst);
      this.#sorted.set(from, (sorted = { all, byRack: { led: new Map(), followed: new Map() } }));
    }
    const known = sorted.byRack[role].get(to.rack);
    if (known !== undefined) return known;
    const slots: PlanSlot[] = [];
    yield* forEachInSteps(sorted.all, (slot) => {
      const hasRole = from.slots.has(slot) && roleOf(slot, from) === role;
      if (hasRole && keepsRackSpread(slot, from, to)) slots.push(slot);
    });
    sorted.byRack[role].set(to.rack, slots);
    return slots;
  }

  #mayMove(slot: PlanSlot, from: PlanHost, to: PlanHost): boolean {
    return this.#layout.permits(slot, from, to) && isMovable(slot);
  }

  #move(slot: PlanSlot, from: PlanHost, to: PlanHost): void {
    for (const slots of this.#sorted.get(from)?.byRack[roleOf(slot, from)].values() ?? []) {
      const index = firstIndex(slots, (one) => smallestFirst(one, slot) >= 0);
      if (slots[index] === slot) slots.splice(index, 1);
    }
    this.#layout.move(slot, from, to);
    for (const measure of this.#earlier) measure.transfer(slot, from, to);
  }
}

/** Whether the leader count of a broker is outside the tolerated band. */
export function* hasUnevenLeaders(layout: ReplicaLayout): Steps<boolean> {
  const counts = [...(yield* leaderCounts(layout)).values()];
  const { mean, band } = leaderBand(counts, layout);
  return counts.some((count) => Math.abs(count - mean) > band);
}

function leaderBand(
  counts: readonly number[],
  { tolerance }: ReplicaLayout,
): { readonly mean: number; readonly band: number } {
  const mean = counts.reduce((sum, count) => sum + count, 0) / Math.max(1, counts.length);
  return { mean, band: Math.max(MEASURES.replicas.minBand, tolerance * mean) };
}

/** The number of selected partitions that prefer each open broker. */
function* leaderCounts({ open, slots }: ReplicaLayout): Steps<Map<PlanHost, number>> {
  const counts = new Map(open.map((host) => [host, 0]));
  yield* forEachInSteps(slots, ({ hosts, isSelected }) => {
    const count = counts.get(hosts[0] as PlanHost);
    if (isSelected && count !== undefined) counts.set(hosts[0] as PlanHost, count + 1);
  });
  return counts;
}

function roleOf({ hosts }: PlanSlot, host: PlanHost): ReplicaRole {
  return hosts[0] === host ? "led" : "followed";
}

function smallestFirst(a: PlanSlot, b: PlanSlot): number {
  return bySize(b, a);
}

/** A binary search: all replicas that pass the test must follow all that fail it. */
function firstIndex(sorted: readonly PlanSlot[], test: (slot: PlanSlot) => boolean): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (test(sorted[middle] as PlanSlot)) high = middle;
    else low = middle + 1;
  }
  return low;
}
