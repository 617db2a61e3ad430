// Selects the topics and partitions to which a change of a group's offsets applies.

import type { TopicPartition } from "@odradek/base";
import {
  type Admin,
  BrokerRefused,
  type StreamsGroupDescription,
  type TopicView,
  unwrap,
} from "@odradek/client";
import { OperationFailed } from "../operation.ts";

export interface TopicScope {
  readonly topic: string;
  /** Default: all. */
  readonly partitions?: readonly number[] | undefined;
}

/** Throws OperationFailed if a topic or partition does not exist. */
export async function partitionsIn(
  admin: Admin,
  scopes: readonly TopicScope[],
): Promise<TopicPartition[]> {
  const described = await admin.describeTopics(scopes.map(({ topic }) => topic));
  return scopes.flatMap(({ topic, partitions }) => {
    const known = described.get(topic);
    if (known instanceof BrokerRefused) {
      throw new OperationFailed(`Cannot use topic "${topic}": ${known.message}`, { cause: known });
    }
    const view = unwrap(known);
    for (const partition of partitions ?? []) checkPartition(view, partition);
    return (partitions ?? view.partitions.map(({ partition }) => partition)).map((partition) => ({
      topic,
      partition,
    }));
  });
}

/** Throws OperationFailed if a partition is given that the topic lacks. */
export function checkPartition(
  { name, partitions: { length } }: Pick<TopicView, "name" | "partitions">,
  partition: number | undefined,
): void {
  if (partition === undefined || partition < length) return;
  throw new OperationFailed(
    `Topic "${name}" has no partition ${partition}: it has ${length}, numbered from 0`,
  );
}

/** Source and repartition topics; none if the broker does not report the topology. */
export function consumedTopics({ subtopologies }: StreamsGroupDescription): string[] {
  return (subtopologies ?? []).flatMap((one) => [
    ...one.sourceTopics,
    ...one.repartitionSourceTopics,
  ]);
}

/** Throws OperationFailed if the broker does not report the topology. */
export function sourceTopics(group: StreamsGroupDescription): Set<string> {
  return new Set(subtopologiesOf(group).flatMap((one) => one.sourceTopics));
}

/** Sorted repartition and changelog topics, except source topics that serve as changelogs. */
export function internalTopics(group: StreamsGroupDescription): string[] {
  const sources = sourceTopics(group);
  const names = subtopologiesOf(group).flatMap((one) => [
    ...one.repartitionSourceTopics,
    ...one.changelogTopics,
  ]);
  return [...new Set(names)].filter((name) => !sources.has(name)).sort();
}

function subtopologiesOf(group: StreamsGroupDescription) {
  if (group.subtopologies !== null) return group.subtopologies;
  throw new OperationFailed(
    `The broker does not report the topology of streams group '${group.groupId}': name its ` +
      "topics with --input-topic, and delete internal ones with odradek topics delete",
  );
}
