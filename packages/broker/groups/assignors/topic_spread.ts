// Spreads each topic of a balanced layout over its subscribers.

import { type SpreadGroup, spread } from "@odradek/base/assignment/spread";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import type { Layout, LayoutTopic } from "./layout.ts";
import type { Pool } from "./pools.ts";

export interface OwnedPartition {
  readonly topic: LayoutTopic;
  readonly index: number;
  /** A member with a higher load would have to pass it on to the least loaded subscriber. */
  readonly loadMax: number;
  owner: number;
}

export function* spreadTopics(
  layout: Layout,
  pools: readonly Pool[],
  mayMove: (partition: OwnedPartition, member: number) => boolean = () => true,
): Steps {
  if (layout.topics.length < 2) return;
  const { subscriptions, meter } = layout;
  const loads = yield* loadsOf(layout);
  const groups: SpreadGroup<number, OwnedPartition>[] = [];
  for (const { topics, members } of pools) {
    const loadMax = 1 + members.reduce((min, one) => Math.min(min, loads[one] as number), Infinity);
    if (meter.isDue(members.length)) yield;
    for (const topic of topics) {
      const items: OwnedPartition[] = [];
      for (const owner of topic.owners) {
        items.push({ topic, index: items.length, loadMax, owner });
        if (meter.isDue()) yield;
      }
      groups.push({ items, members });
    }
  }
  const cost = (partition: OwnedPartition, member: number): number => {
    const { topic, index, loadMax } = partition;
    const isAllowed =
      subscriptions[member]?.topics.has(topic.image.id) &&
      (loads[member] as number) <= loadMax &&
      mayMove(partition, member);
    return isAllowed ? Number(topic.previousOwners[index] !== member) : Infinity;
  };
  yield* spread(groups, { cost });
  const partitions = groups.values().flatMap(({ items }) => items);
  yield* forEachInSteps(partitions, ({ topic, index, owner }) => {
    topic.owners[index] = owner;
  });
}

function* loadsOf({ members, topics, meter }: Layout): Steps<Int32Array> {
  const loads = new Int32Array(members.length);
  for (const { owners } of topics) {
    for (const owner of owners) {
      loads[owner] = (loads[owner] as number) + 1;
      if (meter.isDue()) yield;
    }
  }
  return loads;
}
