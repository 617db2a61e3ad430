// Evens out one load by moving replicas from brokers above their share to brokers below it.
//
// Only a broker outside the tolerated band causes moves. It is then brought within half of the
// band, so that normal growth does not cause the next move. Every move narrows the gap between two
// brokers and respects the earlier goals, which is why repeated planning ends.

import { sortSteps, type Steps, WorkMeter } from "@odradek/base/steps";
import {
  bySize,
  countOfTopic,
  type PlanHost,
  isMovable,
  slotsWhere,
  type ReplicaLayout,
  lowest,
  type PlanSlot,
} from "./layout.ts";
import type { Measure } from "./measure.ts";

interface Pass {
  /** How many more replicas of the topic the source must have than the destination. */
  readonly topicLead: number;
  /**
   * The largest weight to move, as a fraction of the gap between the brokers. Undefined: neither
   * broker may end beyond its share by more than half of the band.
   */
  readonly gapFraction?: number;
}

/** Moves that also spread a topic come first. Moves that overshoot are the last resort. */
const PASSES: readonly Pass[] = [
  { topicLead: 2 },
  { topicLead: 1 },
  { topicLead: -Infinity },
  { topicLead: -Infinity, gapFraction: 0.5 },
  { topicLead: -Infinity, gapFraction: 0.75 },
];

/** Limits of the search for two replicas to exchange, and the least gain in parts of the band. */
const SWAP = { partners: 4, candidates: 16, gapFraction: 0.75, minGain: 0.25 };

export interface Measures {
  readonly measure: Measure;
  /** The goals that take priority over `measure`. */
  readonly earlier: readonly Measure[];
}

export class EvenOut {
  readonly #layout: ReplicaLayout;
  readonly #measure: Measure;
  readonly #earlier: readonly Measure[];
  /** The brokers that were outside the band at the start. */
  readonly #triggers: ReadonlySet<PlanHost>;
  readonly #meter = new WorkMeter();

  constructor(layout: ReplicaLayout, { measure, earlier }: Measures) {
    this.#layout = layout;
    this.#measure = measure;
    this.#earlier = earlier;
    this.#triggers = new Set(layout.open.filter((host) => measure.isOutside(host)));
  }

  *run(): Steps {
    for (const pass of PASSES) yield* this.#runPass(pass);
    for (const host of this.#triggers) {
      while (
        !this.#layout.isExhausted &&
        this.#measure.isOutside(host) &&
        ((yield* this.#swapWithPartner(host)) || (yield* this.#tradeBack(host)))
      ) {
        yield;
      }
      yield;
    }
  }

  *#runPass(pass: Pass): Steps {
    const { open } = this.#layout;
    const sources = new Set(open);
    const queues = new Map<PlanHost, PlanSlot[]>();
    for (;;) {
      const uneven = open.filter((host) => this.#isUneven(host, pass));
      const from = lowest(sources, (host) => -this.#measure.deviation(host));
      if (from === undefined || uneven.length === 0 || this.#layout.isExhausted) return;
      const partners = uneven.includes(from) ? open : uneven;
      const destinations = partners.filter((to) => this.#maxWeight(from, to, pass) > 0);
      if (destinations.length > 0 && !queues.has(from)) {
        queues.set(from, (yield* this.#candidates(from)).reverse());
      }
      const queue = destinations.length > 0 ? (queues.get(from) as PlanSlot[]) : [];
      if (!(yield* this.#moveNext(queue, { from, destinations }, pass))) sources.delete(from);
      yield;
    }
  }

  #isUneven(host: PlanHost, { gapFraction }: Pass): boolean {
    const measure = this.#measure;
    if (gapFraction !== undefined) return measure.isOutside(host);
    return Math.abs(measure.deviation(host)) > measure.band / 2 && this.#triggers.has(host);
  }

  #maxWeight(from: PlanHost, to: PlanHost, { gapFraction }: Pass): number {
    const { band } = this.#measure;
    const surplus = this.#measure.deviation(from);
    const deficit = -this.#measure.deviation(to);
    const gap = surplus + deficit;
    if (gapFraction !== undefined) return gap > band ? gap * gapFraction : 0;
    if (surplus <= 0 || deficit <= 0) return 0;
    return Math.min(gap * SWAP.gapFraction, Math.min(surplus, deficit) + band / 2);
  }

  /** The replicas that can reduce a broker's load: the heaviest first, then the cheapest. */
  *#candidates(host: PlanHost, to?: PlanHost): Steps<PlanSlot[]> {
    const measure = this.#measure;
    const isCandidate = (slot: PlanSlot): boolean =>
      measure.weight(slot) > 0 && isMovable(slot) && (!to || this.#layout.permits(slot, host, to));
    return yield* sortSteps(
      yield* slotsWhere(host, isCandidate),
      (a, b) =>
        measure.weight(b) - measure.weight(a) ||
        a.source.sizeBytes - b.source.sizeBytes ||
        a.index - b.index,
    );
  }

  /** Takes replicas from the end of the queue until one has moved. Returns false if none has. */
  *#moveNext(
    queue: PlanSlot[],
    { from, destinations }: { readonly from: PlanHost; readonly destinations: readonly PlanHost[] },
    pass: Pass,
  ): Steps<boolean> {
    const measure = this.#measure;
    for (let slot = queue.pop(); slot !== undefined; slot = queue.pop()) {
      if (this.#meter.isDue(destinations.length)) yield;
      const maxOfTopic = countOfTopic(slot, from) - pass.topicLead;
      if (maxOfTopic < 0) continue;
      let best: PlanHost | undefined;
      for (const to of destinations) {
        if (best !== undefined && measure.deviation(to) >= measure.deviation(best)) continue;
        if (measure.weight(slot) > this.#maxWeight(from, to, pass)) continue;
        if (countOfTopic(slot, to) <= maxOfTopic && this.#permits(slot, from, to)) best = to;
      }
      if (best === undefined) continue;
      this.#move(slot, from, best);
      return true;
    }
    return false;
  }

  #permits(slot: PlanSlot, from: PlanHost, to: PlanHost): boolean {
    if (!this.#layout.permits(slot, from, to)) return false;
    return this.#earlier.every((other) => other.tolerates(other.weight(slot), from, to));
  }

  *#swapWithPartner(host: PlanHost): Steps<boolean> {
    const measure = this.#measure;
    const sign = Math.sign(measure.deviation(host));
    const gapTo = (other: PlanHost): number =>
      sign * (measure.deviation(host) - measure.deviation(other));
    const partners = this.#layout.open
      .filter((other) => gapTo(other) > measure.band)
      .sort((a, b) => gapTo(b) - gapTo(a))
      .slice(0, SWAP.partners);
    for (const other of partners) {
      if (yield* sign > 0 ? this.#swap(host, other) : this.#swap(other, host)) return true;
    }
    return false;
  }

  /** Exchanges a heavy replica for a lighter one, where no single move is possible. */
  *#swap(high: PlanHost, low: PlanHost): Steps<boolean> {
    const [layout, measure] = [this.#layout, this.#measure];
    const gap = measure.deviation(high) - measure.deviation(low);
    const heavy = yield* this.#candidates(high, low);
    const light = yield* slotsWhere(low, (one) => isMovable(one) && layout.permits(one, low, high));
    for (const given of heavy.slice(0, SWAP.candidates)) {
      yield;
      const taken = lowest(light, (slot) => {
        const gain = measure.weight(given) - measure.weight(slot);
        if (gain < SWAP.minGain * measure.band || gain > SWAP.gapFraction * gap) return Infinity;
        const isTolerated = this.#earlier.every((other) =>
          other.tolerates(other.weight(given) - other.weight(slot), high, low),
        );
        return isTolerated ? Math.abs(gain - gap / 2) : Infinity;
      });
      if (taken === undefined) continue;
      this.#move(given, high, low);
      this.#move(taken, low, high);
      return true;
    }
    return false;
  }

  /**
   * An earlier goal may have filled a broker with a few large replicas. This cancels the move of
   * one of them in favour of several small ones, which copies about as much.
   */
  *#tradeBack(low: PlanHost): Steps<boolean> {
    if (this.#earlier.length === 0 || this.#measure.deviation(low) > 0) return false;
    const layout = this.#layout;
    const incoming = yield* slotsWhere(
      low,
      (slot) => !slot.source.replicas.includes(low.id) && isMovable(slot),
    );
    const offers = new Map<PlanHost, PlanSlot[]>();
    for (const taken of yield* sortSteps(incoming, bySize)) {
      yield;
      for (const high of layout.open.filter(({ id }) => taken.source.replicas.includes(id))) {
        if (this.#measure.deviation(high) <= 0 || !layout.permits(taken, low, high)) continue;
        const offered = offers.get(high) ?? (yield* this.#candidates(high, low));
        offers.set(high, offered);
        const given = this.#tradeFor(taken, offered, { high, low });
        if (given.length === 0) continue;
        this.#move(taken, low, high);
        for (const slot of given) this.#move(slot, high, low);
        return true;
      }
    }
    return false;
  }

  /** The most of the offered replicas that `low` can get in return for `taken`. */
  #tradeFor(
    taken: PlanSlot,
    offered: readonly PlanSlot[],
    { high, low }: { readonly high: PlanHost; readonly low: PlanHost },
  ): PlanSlot[] {
    const measure = this.#measure;
    const maxGain = this.#maxWeight(high, low, { topicLead: 0 });
    const changes = this.#earlier.map((other) => ({ other, weight: -other.weight(taken) }));
    let [gain, bytes, count] = [-measure.weight(taken), -taken.source.sizeBytes, 0];
    for (const [i, slot] of offered.entries()) {
      gain += measure.weight(slot);
      bytes += slot.source.sizeBytes;
      if (gain > maxGain || bytes > 0) break;
      for (const change of changes) change.weight += change.other.weight(slot);
      const isTolerated = changes.every(({ other, weight }) => other.tolerates(weight, high, low));
      if (gain > 0 && isTolerated) count = i + 1;
    }
    return offered.slice(0, count);
  }

  #move(slot: PlanSlot, from: PlanHost, to: PlanHost): void {
    this.#layout.move(slot, from, to);
    this.#measure.transfer(slot, from, to);
    for (const other of this.#earlier) other.transfer(slot, from, to);
  }
}
