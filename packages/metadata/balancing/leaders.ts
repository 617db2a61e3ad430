// Evens out preferred leaders. This only reorders the replicas of partitions, and copies nothing.

import { forEachInSteps, type Steps } from "@odradek/base/steps";
import { type PlanHost, isChanged, type ReplicaLayout, lowest, type PlanSlot } from "./layout.ts";
import { MEASURES } from "./measure.ts";

interface Leader {
  readonly host: PlanHost;
  count: number;
  bytesPerSecond: number;
  readonly countByTopic: Map<string, number>;
  /** The partitions whose leadership it can hand over, by the follower that would take it. */
  readonly handovers: Map<Leader, Set<PlanSlot>>;
}

/** The number of partitions compared for one handover. */
const SAMPLE = 48;
/** Knuth's multiplicative hash, which mixes the topics within a sample. */
const SCATTER = 0x9e3779b1;
/** Its inverse modulo 2 ** 32. */
const SCATTER_INVERSE = 0x0e8b2f51;

export class Leaders {
  readonly #tolerance: number;
  readonly #leaders = new Map<PlanHost, Leader>();

  private constructor(layout: ReplicaLayout) {
    this.#tolerance = layout.tolerance;
    for (const host of layout.open) {
      const [countByTopic, handovers] = [new Map(), new Map()];
      this.#leaders.set(host, { host, count: 0, bytesPerSecond: 0, countByTopic, handovers });
    }
  }

  /** `mayReorder` must accept only partitions whose replicas are all on open brokers. */
  static *of(layout: ReplicaLayout, mayReorder: (slot: PlanSlot) => boolean): Steps<Leaders> {
    const leaders = new Leaders(layout);
    yield* forEachInSteps(yield* scatteredKeys(layout.slots.length), (key) => {
      const slot = layout.slots[Math.imul(key, SCATTER_INVERSE)] as PlanSlot;
      if (!slot.isSelected) return;
      leaders.#account(slot, 1);
      if (mayReorder(slot)) leaders.#offer(slot, true);
    });
    return leaders;
  }

  /** Makes the counts as equal as the placement of the replicas allows. */
  *evenCounts(): Steps {
    const sources = new Set(this.#leaders.values());
    for (;;) {
      const from = lowest(sources, ({ count }) => -count);
      if (from === undefined) return;
      const path = pathFrom(from);
      if (path.length === 0) sources.delete(from);
      for (let i = path.length - 1; i > 0; i--) {
        const [giver, taker] = [path[i - 1] as Leader, path[i] as Leader];
        this.#handOver(bestHandover(giver, taker), taker);
      }
      yield;
    }
  }

  /** Exchanges the leadership of busy and quiet partitions, which keeps the counts. */
  *evenTraffic(): Steps {
    const mean = this.#mean(({ bytesPerSecond }) => bytesPerSecond);
    const { slack, minBand } = MEASURES.traffic;
    const band = Math.max(minBand, slack * this.#tolerance * mean);
    const minGain = Math.max(
      1,
      mean /
        Math.max(
          1,
          this.#mean(({ count }) => count),
        ) /
        2,
    );
    const isOutside = (one: Leader): boolean => Math.abs(one.bytesPerSecond - mean) > band;
    for (let hasSwapped = true; hasSwapped;) {
      hasSwapped = false;
      for (const high of this.#leaders.values()) {
        for (const low of high.handovers.keys()) {
          const gap = high.bytesPerSecond - low.bytesPerSecond;
          if (gap <= band || !(isOutside(high) || isOutside(low))) continue;
          if (this.#swap(high, low, { min: minGain, max: 0.75 * gap })) hasSwapped = true;
          yield;
        }
      }
    }
  }

  #swap(high: Leader, low: Leader, gain: { readonly min: number; readonly max: number }): boolean {
    const rateOf = MEASURES.traffic.weightOf;
    const quiet = lowest(low.handovers.get(high) ?? [], rateOf);
    if (quiet === undefined) return false;
    const busy = lowest(high.handovers.get(low) ?? [], (slot) => {
      const difference = rateOf(slot) - rateOf(quiet);
      return difference < gain.min || difference > gain.max ? Infinity : -difference;
    });
    if (busy === undefined) return false;
    this.#handOver(busy, low);
    this.#handOver(quiet, high);
    return true;
  }

  #handOver(slot: PlanSlot, { host }: Leader): void {
    const { hosts } = slot;
    this.#account(slot, -1);
    this.#offer(slot, false);
    hosts[hosts.indexOf(host)] = hosts[0] as PlanHost;
    hosts[0] = host;
    this.#account(slot, 1);
    this.#offer(slot, true);
  }

  #account(slot: PlanSlot, sign: 1 | -1): void {
    const leader = this.#leaders.get(slot.hosts[0] as PlanHost);
    if (leader === undefined) return;
    leader.count += sign;
    leader.bytesPerSecond += sign * MEASURES.traffic.weightOf(slot);
    leader.countByTopic.set(slot.source.topic, ledOfTopic(slot, leader) + sign);
  }

  #offer(slot: PlanSlot, isOffered: boolean): void {
    const { hosts } = slot;
    const { handovers } = this.#leaders.get(hosts[0] as PlanHost) as Leader;
    for (let i = 1; i < hosts.length; i++) {
      const follower = this.#leaders.get(hosts[i] as PlanHost) as Leader;
      const slots = handovers.getOrInsertComputed(follower, () => new Set());
      if (isOffered) slots.add(slot);
      else slots.delete(slot);
    }
  }

  #mean(amountOf: (leader: Leader) => number): number {
    const all = [...this.#leaders.values()];
    return all.reduce((sum, leader) => sum + amountOf(leader), 0) / Math.max(1, all.length);
  }
}

/** The hashes of the indexes below `count`, in ascending order. */
function* scatteredKeys(count: number): Steps<Int32Array> {
  // The hashes are evenly spread, so each bucket is a small part of them.
  const buckets = Array.from({ length: 256 }, (): number[] => []);
  for (let index = 0; index < count; index++) {
    const key = Math.imul(index, SCATTER);
    buckets[(key >> 24) + 128]?.push(key);
    if (index % 1024 === 1023) yield;
  }
  const keys = new Int32Array(count);
  let length = 0;
  for (const bucket of buckets.filter((one) => one.length > 0)) {
    keys.set(bucket, length);
    keys.subarray(length, (length += bucket.length)).sort();
    yield;
  }
  return keys;
}

/**
 * The shortest chain of handovers to a broker that leads at least two partitions fewer; empty if
 * there is none. The brokers in between keep their counts.
 */
function pathFrom(first: Leader): Leader[] {
  const previous = new Map<Leader, Leader | undefined>([[first, undefined]]);
  for (const from of previous.keys()) {
    let last: Leader | undefined;
    for (const [to, slots] of from.handovers) {
      if (slots.size === 0 || previous.has(to)) continue;
      previous.set(to, from);
      if (to.count < (last?.count ?? first.count - 1)) last = to;
    }
    const path: Leader[] = [];
    for (let at = last; at !== undefined; at = previous.get(at)) path.unshift(at);
    if (path.length > 0) return path;
  }
  return [];
}

/** Prefers a handover that evens out its topic, then a partition that the plan changes anyway. */
function bestHandover(from: Leader, to: Leader): PlanSlot {
  const sample = (from.handovers.get(to) as Set<PlanSlot>).values().take(SAMPLE);
  const scoreOf = (slot: PlanSlot): number =>
    2 * (ledOfTopic(slot, to) - ledOfTopic(slot, from)) - (isChanged(slot) ? 1 : 0);
  return lowest(sample, scoreOf) as PlanSlot;
}

function ledOfTopic({ source }: PlanSlot, { countByTopic }: Leader): number {
  return countByTopic.get(source.topic) ?? 0;
}
