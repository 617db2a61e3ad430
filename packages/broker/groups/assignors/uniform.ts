// The `uniform` assignor balances the number of partitions per member and moves as few as it can.
//
// 1. Members keep their current targets.
// 2. Each unassigned partition goes to its least loaded subscriber.
// 3. The most loaded member gives a partition to a subscriber that has at least two fewer, until no
//    such move is left.
// 4. Members swap partitions until each topic is spread too.

import { surplusCounter } from "@odradek/base/assignment/spread";
import { type Steps, sortSteps } from "@odradek/base/steps";
import type { TopicAssignment, AssignorInput } from "./assignor.ts";
import { BinaryHeap } from "./heap.ts";
import { keepTargets, type Layout, layoutOf, NO_OWNER, targetsOf } from "./layout.ts";
import { type Pool, poolsOf } from "./pools.ts";
import { spreadTopics } from "./topic_spread.ts";

/**
 * Limits step 3. Equal subscriptions need one round; only long chains of overlapping subscriptions
 * need many, and the next assignment continues where this one stopped.
 */
const ROUNDS_MAX = 32;

interface Partition {
  readonly owners: Int32Array;
  readonly index: number;
  /** See `surplusCounter`; 0 if it had no owner. */
  readonly surplus: number;
}

/** A member with its load at the time when it entered a heap. */
interface Ranked {
  readonly member: number;
  readonly load: number;
}

interface Donor extends Ranked {
  /** The highest surplus among the partitions that it would give up next. */
  readonly surplus: number;
}

const leastLoadedFirst = (a: Ranked, b: Ranked): number => a.load - b.load || a.member - b.member;

export function* assignUniform(input: AssignorInput): Steps<Map<string, TopicAssignment>> {
  const layout = yield* layoutOf(input);
  yield* keepTargets(layout);
  const pools = yield* poolsOf(layout);
  yield* balance(layout, pools);
  yield* spreadTopics(layout, pools);
  return yield* targetsOf(layout);
}

/** Performs steps 2 and 3 on the owners of a layout. */
export function* balance(layout: Layout, pools: readonly Pool[]): Steps<void> {
  const balancer = new Balancer(layout);
  for (const pool of pools) yield* balancer.countOwned(pool);
  for (const pool of pools) yield* balancer.assignUnowned(pool);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    if (!(yield* balancer.movePartitions(pools)) || pools.length === 1) return;
  }
}

class Balancer {
  readonly #layout: Layout;
  readonly #loads: Int32Array;
  /** Each member's partitions by pool. It gives up the last of a list first. */
  readonly #owned: (Map<Pool, Partition[]> | undefined)[];
  readonly #receivers = new Map<Pool, BinaryHeap<Ranked>>();

  constructor(layout: Layout) {
    this.#layout = layout;
    this.#loads = new Int32Array(layout.members.length);
    this.#owned = new Array(layout.members.length);
  }

  /** Orders each member's partitions by ascending surplus. */
  *countOwned(pool: Pool): Steps<void> {
    for (const { owners } of pool.topics) {
      const surplusOf = surplusCounter(owners.length, pool.members.length);
      for (const [index, owner] of owners.entries()) {
        if (owner !== NO_OWNER)
          this.#give(owner, pool, { owners, index, surplus: surplusOf(owner) });
        if (this.#layout.meter.isDue(2)) yield;
      }
    }
    for (const member of pool.topics.length > 1 ? pool.members : []) {
      const owned = this.#owned[member];
      owned?.set(pool, yield* sortSteps(owned.get(pool) ?? [], (a, b) => a.surplus - b.surplus));
      if (this.#layout.meter.isDue(2)) yield;
    }
  }

  *assignUnowned(pool: Pool): Steps<void> {
    yield* this.#rankReceivers(pool);
    for (const { owners } of pool.topics) {
      for (let index = 0; index < owners.length; index++) {
        const isUnowned = owners[index] === NO_OWNER;
        if (isUnowned)
          this.#give(this.#leastLoaded(pool).member, pool, { owners, index, surplus: 0 });
        if (this.#layout.meter.isDue(isUnowned ? 4 : 1)) yield;
      }
    }
  }

  /** One round of step 3. Returns whether a partition moved. */
  *movePartitions(pools: readonly Pool[]): Steps<boolean> {
    const { meter } = this.#layout;
    for (const pool of pools) yield* this.#rankReceivers(pool);
    const donors = new BinaryHeap<Donor>(
      (a, b) => b.load - a.load || b.surplus - a.surplus || b.member - a.member,
    );
    for (const member of this.#loads.keys()) {
      donors.push(this.#donor(member));
      if (meter.isDue()) yield;
    }
    let hasMoved = false;
    for (let donor = donors.pop(); donor !== undefined; donor = donors.pop()) {
      const { member } = donor;
      let best: (Ranked & { readonly pool: Pool }) | undefined;
      for (const [pool, partitions] of this.#owned[member] ?? []) {
        if (meter.isDue(4)) yield;
        if (partitions.length === 0) continue;
        const receiver = this.#leastLoaded(pool);
        if (best === undefined || receiver.load < best.load) best = { ...receiver, pool };
      }
      if (meter.isDue(4)) yield;
      if (best === undefined || best.load + 2 > (this.#loads[member] as number)) continue;
      this.#give(best.member, best.pool, this.#take(member, best.pool));
      donors.push(this.#donor(member));
      hasMoved = true;
    }
    return hasMoved;
  }

  *#rankReceivers(pool: Pool): Steps<void> {
    const heap = new BinaryHeap(leastLoadedFirst);
    for (const member of pool.members) {
      heap.push(this.#ranked(member));
      if (this.#layout.meter.isDue()) yield;
    }
    this.#receivers.set(pool, heap);
  }

  /** A member whose load has dropped since `#rankReceivers` may be missed until the next round. */
  #leastLoaded(pool: Pool): Ranked {
    const heap = this.#receivers.get(pool) as BinaryHeap<Ranked>;
    for (;;) {
      const first = heap.first as Ranked;
      if (first.load === this.#loads[first.member]) return first;
      heap.pop();
      heap.push(this.#ranked(first.member));
    }
  }

  #ranked(member: number): Ranked {
    return { member, load: this.#loads[member] as number };
  }

  #donor(member: number): Donor {
    let surplus = 0;
    for (const partitions of this.#owned[member]?.values() ?? []) {
      surplus = Math.max(surplus, partitions.at(-1)?.surplus ?? 0);
    }
    return { ...this.#ranked(member), surplus };
  }

  #give(member: number, pool: Pool, partition: Partition): void {
    partition.owners[partition.index] = member;
    this.#loads[member] = (this.#loads[member] as number) + 1;
    const owned = this.#owned[member] ?? new Map<Pool, Partition[]>();
    this.#owned[member] = owned;
    owned.getOrInsert(pool, []).push(partition);
  }

  #take(member: number, pool: Pool): Partition {
    this.#loads[member] = (this.#loads[member] as number) - 1;
    return this.#owned[member]?.get(pool)?.pop() as Partition;
  }
}
