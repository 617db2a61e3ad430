// The `simple` assignor of share groups (KIP-932).
//
// It fills pools: all partitions if all members have the same subscription, and otherwise each
// topic with its subscribers. In a pool of M members and P partitions, each partition goes to
// ceil(M / P) members, the members' counts differ by at most 1, and members keep what they can
// while each topic stays spread.

import type { Uuid } from "@odradek/base";
import { spread, surplusCounter } from "@odradek/base/assignment/spread";
import {
  compareStrings,
  forEachInSteps,
  type Steps,
  sortSteps,
  WorkMeter,
} from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import type { KeyedPartitions } from "../assignments/assignment.ts";
import type { TopicAssignment } from "../assignors/assignor.ts";

export interface ShareAssignorMember {
  readonly id: string;
  /** Subscribed topic names. */
  readonly topics: ReadonlySet<string>;
  /** The current target, if any. It may contain partitions that are no longer assignable. */
  readonly target: TopicAssignment | undefined;
}

export interface ShareAssignorInput {
  readonly members: readonly ShareAssignorMember[];
  /** The partitions that may be assigned. Those that `image` lacks are ignored. */
  readonly partitions: KeyedPartitions<Uuid>;
  readonly image: ClusterImage;
}

interface Assignee extends ShareAssignorMember {
  readonly assigned: Map<Uuid, number[]>;
}

/** A partition of a pool in a member's current target. */
interface Claim {
  readonly member: number;
  readonly partition: number;
  /** See `surplusCounter`. */
  readonly surplus: number;
}

interface PoolTopic {
  readonly id: Uuid;
  readonly name: string;
  /** Ascending. */
  readonly partitions: readonly number[];
}

/**
 * Computes the target of every member, by member id. An unchanged target is returned as the same
 * object. The result does not depend on the order of the members.
 */
export function* assignSimple(input: ShareAssignorInput): Steps<Map<string, TopicAssignment>> {
  const meter = new WorkMeter();
  const members = yield* sortSteps(
    input.members.map((member): Assignee => ({ ...member, assigned: new Map() })),
    (a, b) => compareStrings(a.id, b.id),
  );
  const subscribers = yield* subscribersByName(members, meter);
  const topics = yield* sortSteps(yield* poolTopics(input, subscribers), (a, b) =>
    compareStrings(a.name, b.name),
  );
  if (members.every(({ topics: names }) => names.size === subscribers.size)) {
    if (topics.length > 0) yield* new SharePool(members, topics, meter).assign();
  } else {
    let first = 0;
    for (const topic of topics) {
      // The rotation keeps the first members from getting the remainder of every topic.
      const all = subscribers.get(topic.name) ?? [];
      const rotated = [...all.slice(first % all.length), ...all.slice(0, first % all.length)];
      yield* new SharePool(rotated, [topic], meter).assign();
      first += topic.partitions.length;
    }
  }
  const targets = new Map<string, TopicAssignment>();
  for (const { id, target, assigned } of members) {
    targets.set(id, target !== undefined && isSameTarget(target, assigned) ? target : assigned);
    if (meter.isDue(2 + assigned.size)) yield;
  }
  return targets;
}

export function isSameTarget(a: TopicAssignment, b: TopicAssignment): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  return a.entries().every(([topicId, partitions]) => {
    const others = b.get(topicId);
    return others?.length === partitions.length && partitions.every((p, i) => p === others[i]);
  });
}

function* subscribersByName(
  members: readonly Assignee[],
  meter: WorkMeter,
): Steps<Map<string, Assignee[]>> {
  const subscribers = new Map<string, Assignee[]>();
  for (const member of members) {
    for (const name of member.topics) {
      subscribers.getOrInsert(name, []).push(member);
      if (meter.isDue()) yield;
    }
  }
  return subscribers;
}

/** The subscribed topics that have assignable partitions. */
function* poolTopics(
  { partitions: assignable, image }: ShareAssignorInput,
  subscribers: ReadonlyMap<string, unknown>,
): Steps<PoolTopic[]> {
  const meter = new WorkMeter();
  const topics: PoolTopic[] = [];
  for (const [id, { partitions: all }] of assignable) {
    if (meter.isDue(4)) yield;
    const topic = image.topics.get(id);
    if (topic === undefined || !subscribers.has(topic.name)) continue;
    const count = all.findLastIndex((partition) => partition < topic.partitions.length) + 1;
    const partitions = count === all.length ? all : all.slice(0, count);
    if (count > 0) topics.push({ id, name: topic.name, partitions });
  }
  return topics;
}

/** Members and partitions are numbered from 0; partitions in the order of their topics. */
class SharePool {
  readonly #members: readonly Assignee[];
  readonly #topics: readonly PoolTopic[];
  readonly #meter: WorkMeter;
  /** The number of members per partition. */
  readonly #sharing: number;
  /** `#sharing` members for each partition, of which the first `#holderCounts` are set. */
  readonly #holders: Int32Array;
  readonly #holderCounts: Int32Array;
  /** A member that had each partition before, or -1. */
  readonly #previousHolders: Int32Array;
  readonly #loads: Int32Array;
  /** The partition that each member got last. */
  readonly #latest: Int32Array;
  /** The number of partitions that every member gets. */
  readonly #quota: number;
  /** The number of members that can still get one more than the quota. */
  #extras: number;

  constructor(members: readonly Assignee[], topics: readonly PoolTopic[], meter: WorkMeter) {
    const count = topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
    this.#members = members;
    this.#topics = topics;
    this.#meter = meter;
    this.#sharing = Math.ceil(members.length / count);
    this.#holders = new Int32Array(this.#sharing * count);
    this.#holderCounts = new Int32Array(count);
    this.#previousHolders = new Int32Array(count).fill(-1);
    this.#loads = new Int32Array(members.length);
    this.#latest = new Int32Array(members.length).fill(-1);
    this.#quota = Math.floor(this.#holders.length / members.length);
    this.#extras = this.#holders.length % members.length;
  }

  /** Adds the pool's partitions to the `assigned` of its members. */
  *assign(): Steps<void> {
    const claims = yield* sortSteps(yield* this.#claims(), (a, b) => a.surplus - b.surplus);
    yield* this.#keep(yield* this.#keep(claims, this.#quota), this.#quota + 1);
    yield* this.#fillUpTo(this.#quota);
    yield* this.#fillUpTo(this.#quota + 1);
    // With shared partitions, a member has at most two.
    if (this.#sharing === 1 && this.#topics.length > 1) yield* this.#spreadTopics();
    yield* this.#collect();
  }

  *#spreadTopics(): Steps<void> {
    const all: { readonly partition: number; owner: number }[] = [];
    yield* forEachInSteps(this.#holders, (owner) => all.push({ partition: all.length, owner }));
    const members = [...this.#members.keys()];
    let end = 0;
    const groups = this.#topics.map(({ partitions: { length } }) => {
      end += length;
      return { items: all.slice(end - length, end), members };
    });
    yield* spread(groups, {
      cost: ({ partition }, member) => Number(this.#previousHolders[partition] !== member),
    });
    yield* forEachInSteps(all, ({ partition, owner }) => {
      this.#holders[partition] = owner;
    });
  }

  *#claims(): Steps<Claim[]> {
    const claims: Claim[] = [];
    let first = 0;
    for (const { id, partitions } of this.#topics) {
      const numbers = new Int32Array((partitions.at(-1) ?? 0) + 1).fill(-1);
      for (const partition of partitions) {
        numbers[partition] = first++;
        if (this.#meter.isDue()) yield;
      }
      const surplusOf = surplusCounter(partitions.length, this.#members.length);
      for (const [member, { target }] of this.#members.entries()) {
        for (const partition of target?.get(id)?.toReversed() ?? []) {
          const number = numbers[partition] ?? -1;
          if (number >= 0) {
            claims.push({ member, partition: number, surplus: surplusOf(member) });
            this.#previousHolders[number] = member;
          }
          if (this.#meter.isDue()) yield;
        }
        if (this.#meter.isDue()) yield;
      }
    }
    return claims;
  }

  /** Returns the claims of the members that have reached the limit. */
  *#keep(claims: readonly Claim[], limit: number): Steps<Claim[]> {
    const rest: Claim[] = [];
    for (const claim of claims) {
      const { member, partition } = claim;
      if (limit > this.#quota && this.#extras === 0) break;
      if ((this.#loads[member] as number) >= limit) rest.push(claim);
      else if (this.#isOpen(partition)) {
        this.#give(member, partition);
        this.#previousHolders[partition] = member;
      }
      if (this.#meter.isDue()) yield;
    }
    return rest;
  }

  /**
   * Gives open partitions, in turn, to the members below a limit. If partitions are shared, the
   * quota is 1, so a member can only already hold its latest. There are fewer extras than
   * partitions then, which leaves enough other members to take that partition.
   */
  *#fillUpTo(limit: number): Steps<void> {
    const queue = [...this.#loads.keys()].filter((one) => (this.#loads[one] as number) < limit);
    let next = 0;
    for (let partition = 0; partition < this.#holderCounts.length; partition++) {
      while (this.#isOpen(partition)) {
        const member = queue[next++];
        if (member === undefined) return;
        if (this.#latest[member] !== partition) this.#give(member, partition);
        if ((this.#loads[member] as number) < limit) queue.push(member);
        if (this.#meter.isDue(2)) yield;
      }
      if (this.#meter.isDue()) yield;
    }
  }

  #isOpen(partition: number): boolean {
    return (this.#holderCounts[partition] as number) < this.#sharing;
  }

  #give(member: number, partition: number): void {
    const holderCount = this.#holderCounts[partition] as number;
    const load = (this.#loads[member] as number) + 1;
    this.#holders[partition * this.#sharing + holderCount] = member;
    this.#holderCounts[partition] = holderCount + 1;
    this.#loads[member] = load;
    this.#latest[member] = partition;
    if (load > this.#quota) this.#extras--;
  }

  *#collect(): Steps<void> {
    let slot = 0;
    for (const { id, partitions } of this.#topics) {
      for (const partition of partitions) {
        for (const end = slot + this.#sharing; slot < end; slot++) {
          const { assigned } = this.#members[this.#holders[slot] as number] as Assignee;
          assigned.getOrInsert(id, []).push(partition);
          if (this.#meter.isDue()) yield;
        }
      }
    }
  }
}
