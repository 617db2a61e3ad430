// The assignment of both sticky assignors. It does not depend on the order of the members.
//
// 1. Each member keeps the partitions that it alone claims.
// 2. Unclaimed partitions go to their least loaded subscribers.
// 3. Partitions move until no member has two more than another that could take one of them.
// 4. Members swap partitions until each topic is spread too.

import { keyOf, type TopicPartition } from "@odradek/base";
import { spread, surplusCounter } from "@odradek/base/assignment/spread";
import { runSteps } from "@odradek/base/steps";
import {
  type Assignment,
  type GroupMember,
  inOrder,
  wantedPartitions,
} from "./assignor.ts";
import type { LastAssignment } from "./user_data.ts";

export interface Claimant extends LastAssignment {
  readonly memberId: string;
}

/** Member ids, by `keyOf` a partition. */
export type Claims = ReadonlyMap<string, string>;

export interface Sharing {
  readonly members: readonly GroupMember[];
  readonly partitionCounts: ReadonlyMap<string, number>;
  readonly claims: Claims;
  readonly isCooperative?: boolean;
}

/**
 * The last owner of each partition. Of two claims, that of the later generation counts; two of the
 * same generation cancel each other.
 */
export function claimsOf(claimants: readonly Claimant[]): Claims {
  const claims = new Map<string, { memberId: string | undefined; generation: number }>();
  for (const { memberId, partitions, generation } of claimants) {
    for (const key of new Set(partitions.map(keyOf))) {
      const other = claims.get(key);
      if (other !== undefined && other.generation > generation) continue;
      const isTie = other !== undefined && other.generation === generation;
      claims.set(key, { memberId: isTie ? undefined : memberId, generation });
    }
  }
  return new Map(
    [...claims].flatMap(([key, { memberId }]): [string, string][] =>
      memberId === undefined ? [] : [[key, memberId]]
    ),
  );
}

export function stickyShares(sharing: Sharing): Assignment {
  const { members, partitionCounts, claims, isCooperative = false } = sharing;
  const shares = new Shares(inOrder(members));
  const free: TopicPartition[] = [];
  for (const which of wantedPartitions(members, partitionCounts)) {
    const owner = claims.get(keyOf(which));
    if (owner !== undefined && shares.reads(owner, which)) shares.give(owner, which);
    else free.push(which);
  }
  shares.orderBySurplus(partitionCounts);
  // Partitions with few readers come first, since the others can then balance the loads.
  const byReaders = free.map((which) => ({ which, readers: shares.readersOf(which) }))
    .sort((a, b) => a.readers - b.readers);
  for (const { which } of byReaders) shares.give(shares.leastLoaded(which), which);
  shares.balance();
  // The second round of a cooperative rebalance must not cause a third.
  shares.spreadTopics(claims, !isCooperative || free.length === 0);
  return shares.all;
}

class Shares {
  readonly #shares: ReadonlyMap<string, TopicPartition[]>;
  /** The members that read a topic, in order. */
  readonly #readers: ReadonlyMap<string, readonly string[]>;
  readonly #topics: ReadonlyMap<string, ReadonlySet<string>>;
  /** See `surplusCounter`. Only claimed partitions have one. */
  readonly #surpluses = new Map<TopicPartition | undefined, number>();

  constructor(members: readonly GroupMember[]) {
    this.#shares = new Map(members.map(({ memberId }) => [memberId, []]));
    this.#topics = new Map(
      members.map(({ memberId, subscription }) => [memberId, new Set(subscription.topics)]),
    );
    const readers = new Map<string, string[]>();
    for (const [memberId, topics] of this.#topics) {
      for (const topic of topics) readers.getOrInsert(topic, []).push(memberId);
    }
    this.#readers = readers;
  }

  get all(): Assignment {
    return this.#shares;
  }

  reads(memberId: string, { topic }: TopicPartition): boolean {
    return this.#topics.get(memberId)?.has(topic) === true;
  }

  readersOf({ topic }: TopicPartition): number {
    return this.#readers.get(topic)?.length ?? 0;
  }

  give(memberId: string, which: TopicPartition): void {
    this.#shares.get(memberId)?.push(which);
  }

  /** The reader of a partition's topic with the fewest partitions; the first of several. */
  leastLoaded({ topic }: TopicPartition): string {
    let [least, load] = ["", Number.POSITIVE_INFINITY];
    for (const memberId of this.#readers.get(topic) ?? []) {
      const mine = this.#load(memberId);
      if (mine < load) [least, load] = [memberId, mine];
    }
    return least;
  }

  /** Puts the partitions that a member should give up first at the end of its share. */
  orderBySurplus(partitionCounts: ReadonlyMap<string, number>): void {
    const counters = new Map([...this.#readers].map(([topic, { length }]) => [
      topic,
      surplusCounter(partitionCounts.get(topic) ?? 0, length),
    ]));
    for (const [memberId, share] of this.#shares) {
      for (const one of share) this.#surpluses.set(one, counters.get(one.topic)?.(memberId) ?? 0);
      share.sort((a, b) => this.#surplus(a) - this.#surplus(b));
    }
  }

  #surplus(which: TopicPartition | undefined): number {
    return this.#surpluses.get(which) ?? 0;
  }

  /** Moves single partitions while that balances the loads. Each move does, so that it ends. */
  balance(): void {
    const byLoad = [...this.#shares];
    for (let hasMoved = true; hasMoved;) {
      const most = byLoad.reduce((max, [, { length }]) => Math.max(max, length), 0);
      // Nearly sorted from the last move, so this takes linear time.
      byLoad.sort(([, a], [, b]) =>
        b.length - a.length ||
        (a.length < most ? 0 : this.#surplus(b.at(-1)) - this.#surplus(a.at(-1)))
      );
      const least = byLoad.at(-1)?.[1].length ?? 0;
      hasMoved = byLoad.some(([memberId, { length }]) =>
        length > least + 1 && this.#moveOne(memberId)
      );
    }
  }

  /** `mayAddCost`: whether more partitions may leave their owners than the balance requires. */
  spreadTopics(claims: Claims, mayAddCost: boolean): void {
    const all = [...this.#shares].flatMap(([owner, share]) =>
      share.map((which) => ({ which, owner, previous: claims.get(keyOf(which)) }))
    );
    const loadsMax = new Map<string, number>();
    const groups = [...Map.groupBy(all, ({ which }) => which.topic)].map(([topic, items]) => {
      loadsMax.set(topic, this.#load(this.leastLoaded({ topic, partition: 0 })) + 1);
      return { items, members: this.#readers.get(topic) ?? [] };
    });
    const cost = ({ which, previous }: (typeof all)[number], memberId: string): number =>
      this.reads(memberId, which) && this.#load(memberId) <= (loadsMax.get(which.topic) ?? 0)
        ? Number(memberId !== previous)
        : Infinity;
    runSteps(spread(groups, { cost, mayAddCost }));
    for (const share of this.#shares.values()) share.length = 0;
    for (const { which, owner } of all) this.give(owner, which);
  }

  /** Moves the last partition that another member can take. Those that it had before come first. */
  #moveOne(from: string): boolean {
    const share = this.#shares.get(from) as TopicPartition[];
    const tried = new Set<string>();
    for (let i = share.length - 1; i >= 0; i--) {
      const which = share[i] as TopicPartition;
      if (tried.has(which.topic)) continue;
      tried.add(which.topic);
      const to = this.leastLoaded(which);
      if (this.#load(to) + 1 >= share.length) continue;
      share.splice(i, 1);
      this.give(to, which);
      return true;
    }
    return false;
  }

  #load(memberId: string): number {
    return this.#shares.get(memberId)?.length ?? 0;
  }
}
