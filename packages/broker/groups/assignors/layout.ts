// The working state that all partition assignors share: members and topics in a fixed order, and
// the owner of each partition. Assignors change the owners; `targetsOf` reads the result.

import type { Uuid } from "@odradek/base";
import { compareStrings, type Steps, sortSteps, WorkMeter } from "@odradek/base/steps";
import { type ClusterImage, type TopicImage, topicNamed } from "@odradek/metadata";
import type { TopicAssignment, AssignorInput, AssignorMember } from "./assignor.ts";

/** The owner of an unassigned partition. */
export const NO_OWNER = -1;

export interface LayoutTopic {
  readonly image: TopicImage;
  readonly subscriptions: SharedSubscription[];
  /** The index of each partition's member. */
  readonly owners: Int32Array;
  /** The owners by the current targets, once `keepTargets` has run. */
  readonly previousOwners: Int32Array;
}

/** The members that subscribe to the same topics. */
export interface SharedSubscription {
  readonly index: number;
  readonly topics: ReadonlyMap<Uuid, LayoutTopic>;
  readonly members: number[];
}

export interface Layout {
  /** Static members by instance id, then the others by member id. */
  readonly members: readonly AssignorMember[];
  /** The subscription of each member. */
  readonly subscriptions: readonly SharedSubscription[];
  /** Existing subscribed topics, by name. */
  readonly topics: readonly LayoutTopic[];
  readonly meter: WorkMeter;
}

/** A layout in which no partition has an owner. */
export function* layoutOf(input: AssignorInput): Steps<Layout> {
  const members = yield* sortSteps(input.members, compareMembers);
  const index = new SubscriptionIndex(input.image);
  const subscriptions: SharedSubscription[] = [];
  for (const [i, { topics }] of members.entries()) {
    const subscription = index.known(topics) ?? (yield* index.add(topics));
    subscription.members.push(i);
    subscriptions.push(subscription);
    if (index.meter.isDue()) yield;
  }
  const topics = yield* sortSteps([...index.topics.values()], (a, b) =>
    compareStrings(a.image.name, b.image.name),
  );
  return { members, subscriptions, topics, meter: index.meter };
}

/** Instance ids come first, so that a static member keeps its position across restarts. */
function compareMembers(a: AssignorMember, b: AssignorMember): number {
  return (
    Number(a.instanceId === null) - Number(b.instanceId === null) ||
    compareStrings(a.instanceId ?? "", b.instanceId ?? "") ||
    compareStrings(a.id, b.id)
  );
}

/** Deduplicates subscriptions, so that memory does not grow with members × topics. */
class SubscriptionIndex {
  readonly meter = new WorkMeter();
  readonly topics = new Map<string, LayoutTopic>();
  readonly #image: ClusterImage;
  readonly #numbers = new Map<LayoutTopic, number>();
  readonly #bySet = new Map<ReadonlySet<string>, SharedSubscription>();
  readonly #byContent = new Map<string, SharedSubscription>();

  constructor(image: ClusterImage) {
    this.#image = image;
  }

  known(names: ReadonlySet<string>): SharedSubscription | undefined {
    return this.#bySet.get(names);
  }

  *add(names: ReadonlySet<string>): Steps<SharedSubscription> {
    const topics = new Map<Uuid, LayoutTopic>();
    const numbers: number[] = [];
    for (const name of names) {
      const topic = this.topics.get(name) ?? this.#addTopic(name);
      if (this.meter.isDue(3)) yield;
      if (topic === undefined) continue;
      topics.set(topic.image.id, topic);
      numbers.push(this.#numbers.get(topic) as number);
    }
    const key = numbers.join();
    let subscription = this.#byContent.get(key);
    if (subscription === undefined) {
      subscription = { index: this.#byContent.size, topics, members: [] };
      this.#byContent.set(key, subscription);
      for (const topic of topics.values()) {
        topic.subscriptions.push(subscription);
        if (this.meter.isDue()) yield;
      }
    }
    this.#bySet.set(names, subscription);
    return subscription;
  }

  #addTopic(name: string): LayoutTopic | undefined {
    const image = topicNamed(this.#image, name);
    if (image === undefined) return undefined;
    const owners = new Int32Array(image.partitions.length).fill(NO_OWNER);
    const topic: LayoutTopic = { image, subscriptions: [], owners, previousOwners: owners.slice() };
    this.#numbers.set(topic, this.topics.size);
    this.topics.set(name, topic);
    return topic;
  }
}

/** Gives each partition to the first subscriber that has it in its current target. */
export function* keepTargets({ members, subscriptions, meter }: Layout): Steps<void> {
  for (const [member, { target }] of members.entries()) {
    for (const [topicId, partitions] of target) {
      const topic = subscriptions[member]?.topics.get(topicId);
      for (const partition of partitions) {
        if (topic?.owners[partition] === NO_OWNER) {
          topic.owners[partition] = member;
          topic.previousOwners[partition] = member;
        }
        if (meter.isDue()) yield;
      }
    }
    if (meter.isDue()) yield;
  }
}

/** The result of an assignor. Every partition must have an owner. */
export function* targetsOf({
  members,
  topics,
  meter,
}: Layout): Steps<Map<string, TopicAssignment>> {
  const assigned: (Map<Uuid, number[]> | undefined)[] = new Array(members.length);
  for (const { image, owners } of topics) {
    for (let partition = 0; partition < owners.length; partition++) {
      const owner = owners[partition] as number;
      const assignment = assigned[owner] ?? new Map<Uuid, number[]>();
      assigned[owner] = assignment;
      assignment.getOrInsert(image.id, []).push(partition);
      if (meter.isDue()) yield;
    }
  }
  const targets = new Map<string, TopicAssignment>();
  for (const [i, { id, target }] of members.entries()) {
    const assignment: TopicAssignment = assigned[i] ?? new Map();
    let isSame = assignment.size === target.size;
    for (const [topicId, partitions] of assignment) {
      if (!isSame) break;
      const before = target.get(topicId);
      isSame = before?.length === partitions.length && partitions.every((p, j) => p === before[j]);
      if (meter.isDue()) yield;
    }
    targets.set(id, isSame ? target : assignment);
    if (meter.isDue(2)) yield;
  }
  return targets;
}
