// The last step of every sticky assignor. Members with equal totals can still have very different
// shares of a topic, and so of the load. Pairs of members therefore swap partitions of different
// topics, which keeps their totals.
//
// Moving a partition to a member that has d fewer of its topic has a gain of d - 1. A swap is made
// if it has any gain and adds no cost, as when it only changes which partitions go to a new member.
// After those, a swap that adds cost needs `COSTLY_GAIN_MIN`. If all members may have all
// partitions, their shares of a topic then differ by at most 2, and usually by at most 1.

import { type Steps, sortSteps, WorkMeter } from "../steps.ts";

/** A partition or a task. */
export interface SpreadItem<Member> {
  owner: Member;
}

/** Items that should be spread evenly, such as the partitions of a topic. */
export interface SpreadGroup<Member, Item> {
  /** An owner gives up its last items first. */
  readonly items: readonly Item[];
  readonly members: readonly Member[];
}

export interface SpreadOptions<Member, Item> {
  /** One of a few values: the lowest for the previous owner, Infinity if it must not go there. */
  readonly cost: (item: Item, member: Member) => number;
  /** Whether swaps may add cost. Default: true. */
  readonly mayAddCost?: boolean;
}

const COSTLY_GAIN_MIN = 2;
/** Limits the search where constraints prevent an even spread. */
const WORK_PER_ITEM_MAX = 200;

/** An item that a member could give to another. */
interface Offer<Item> {
  readonly item: Item;
  readonly group: number;
  readonly gain: number;
  readonly cost: number;
}

/** A list for each cost, in ascending order of gain. */
type Offers<Item> = readonly Offer<Item>[][];

/**
 * Returns a function that counts one more item of a group for a member, and returns how far the
 * member then is above an even share. Giving up the highest surplus first leaves little to swap.
 */
export function surplusCounter<Member>(items: number, members: number): (member: Member) => number {
  const counts = new Map<Member, number>();
  return (member) => {
    const count = (counts.get(member) ?? 0) + 1;
    counts.set(member, count);
    return count - items / members;
  };
}

/** Changes the owners of items. */
export function* spread<Member, Item extends SpreadItem<Member>>(
  groups: readonly SpreadGroup<Member, Item>[],
  { cost, mayAddCost = true }: SpreadOptions<Member, Item>,
): Steps {
  if (groups.length < 2) return;
  const swaps = new Swaps(groups, cost);
  const items = yield* swaps.index();
  yield* swaps.run(Infinity, items * WORK_PER_ITEM_MAX);
  if (mayAddCost) yield* swaps.run(COSTLY_GAIN_MIN, items * WORK_PER_ITEM_MAX);
}

class Swaps<Member, Item extends SpreadItem<Member>> {
  readonly #groups: readonly SpreadGroup<Member, Item>[];
  readonly #cost: SpreadOptions<Member, Item>["cost"];
  readonly #meter = new WorkMeter();
  /** Each member's items by group. */
  readonly #owned = new Map<Member, Map<number, Set<Item>>>();
  /** The pairs that have nothing left to swap in this round. */
  readonly #compared = new Map<Member, Set<Member>>();
  #costlyGainMin = Infinity;
  #workLeft = 0;
  #hasSwapped = false;

  constructor(
    groups: readonly SpreadGroup<Member, Item>[],
    cost: SpreadOptions<Member, Item>["cost"],
  ) {
    this.#groups = groups;
    this.#cost = cost;
  }

  /** Returns the number of items. */
  *index(): Steps<number> {
    let count = 0;
    for (const [group, { items }] of this.#groups.entries()) {
      for (const item of items) {
        this.#itemsOf(item.owner, group).add(item);
        if (this.#isDue(2)) yield;
      }
      count += items.length;
    }
    return count;
  }

  *run(costlyGainMin: number, workMax: number): Steps {
    this.#costlyGainMin = costlyGainMin;
    this.#workLeft = workMax;
    do {
      this.#hasSwapped = false;
      this.#compared.clear();
      for (const group of this.#groups.keys()) if (this.#workLeft > 0) yield* this.#level(group);
    } while (this.#hasSwapped);
  }

  /** Pairs the members that have most of a group with those that have least. */
  *#level(group: number): Steps {
    const { items, members } = this.#groups[group] as SpreadGroup<Member, Item>;
    const count = (member: Member): number => this.#count(member, group);
    const donors = new Set<Member>();
    let most = 0;
    for (const { owner } of items) {
      if (count(owner) > 1) donors.add(owner);
      most = Math.max(most, count(owner));
      if (this.#isDue(1)) yield;
    }
    const receivers = new Set<Member>();
    for (const member of most > 1 ? members : []) {
      if (count(member) + 2 <= most) receivers.add(member);
      if (this.#isDue(1)) yield;
    }
    if (receivers.size === 0) return;
    const queue = yield* sortSteps([...receivers], (a, b) => count(a) - count(b));
    const least = count(queue[0] as Member);
    let next = 0;
    for (const donor of yield* sortSteps([...donors], (a, b) => count(b) - count(a))) {
      for (let i = 0; i < queue.length && count(donor) >= least + 2 && this.#workLeft > 0; i++) {
        const receiver = queue[next++ % queue.length] as Member;
        if (count(receiver) + 2 <= count(donor)) yield* this.#exchange(donor, receiver);
        if (this.#isDue(1)) yield;
      }
    }
  }

  /** Makes all worthwhile swaps between two members. */
  *#exchange(a: Member, b: Member): Steps {
    const compared = this.#compared.get(a) ?? new Set();
    if (compared.has(b)) return;
    this.#compared.set(a, compared.add(b));
    const [given, taken] = [yield* this.#offers(a, b), yield* this.#offers(b, a)];
    for (let swap = this.#best(given, taken); swap; swap = this.#best(given, taken)) {
      this.#move(swap[0].pop() as Offer<Item>, b);
      this.#move(swap[1].pop() as Offer<Item>, a);
      this.#hasSwapped = true;
      if (this.#isDue(8)) yield;
    }
  }

  *#offers(from: Member, to: Member): Steps<Offers<Item>> {
    const offers: Offer<Item>[] = [];
    for (const [group, items] of this.#owned.get(from) ?? []) {
      if (this.#isDue(1)) yield;
      let gain = items.size - this.#count(to, group) - 1;
      if (gain < -1) continue;
      const movable: { item: Item; cost: number }[] = [];
      for (const item of items) {
        const cost = this.#cost(item, to) - this.#cost(item, from);
        if (Number.isFinite(cost)) movable.push({ item, cost });
        if (this.#isDue(2)) yield;
      }
      for (const { item, cost } of yield* sortSteps(movable.reverse(), (x, y) => x.cost - y.cost)) {
        if (gain < -1) break;
        offers.push({ item, group, gain, cost });
        gain -= 2;
      }
    }
    const sorted = yield* sortSteps(offers, (x, y) => x.gain - y.gain);
    return [...Map.groupBy(sorted, ({ cost }) => cost).values()];
  }

  /** The two lists whose last offers are the cheapest worthwhile swap. */
  #best(given: Offers<Item>, taken: Offers<Item>): [Offer<Item>[], Offer<Item>[]] | undefined {
    let best: [Offer<Item>[], Offer<Item>[]] | undefined;
    let bestCost = Infinity;
    for (const ours of given) {
      for (const theirs of taken) {
        const [x, y] = [ours.at(-1), theirs.at(-1)];
        if (x === undefined || y === undefined) continue;
        const cost = x.cost + y.cost;
        if (cost >= bestCost || x.gain + y.gain < (cost > 0 ? this.#costlyGainMin : 1)) continue;
        best = [ours, theirs];
        bestCost = cost;
      }
    }
    return best;
  }

  #move({ item, group }: Offer<Item>, to: Member): void {
    this.#itemsOf(item.owner, group).delete(item);
    this.#itemsOf(to, group).add(item);
    item.owner = to;
  }

  #count(member: Member, group: number): number {
    return this.#owned.get(member)?.get(group)?.size ?? 0;
  }

  #itemsOf(member: Member, group: number): Set<Item> {
    const groups = this.#owned.getOrInsertComputed(member, () => new Map());
    return groups.getOrInsertComputed(group, () => new Set());
  }

  #isDue(units: number): boolean {
    this.#workLeft -= units;
    return this.#meter.isDue(units);
  }
}
