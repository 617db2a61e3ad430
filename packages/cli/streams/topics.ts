// The topics of a Kafka Streams application: those it reads, and the internal ones that a command
// may delete.

import {
  type Admin,
  BrokerRefused,
  type StreamsGroupDescription,
  type DescribedSubtopology,
} from "@odradek/client";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";

const INTERNAL_ENDINGS = [
  /-(changelog|repartition)$/,
  /-subscription-(registration|response)-topic$/,
  /-KTABLE-FK-JOIN-SUBSCRIPTION-(REGISTRATION|RESPONSE)-\d+-topic$/,
];

/** Whether Kafka Streams generates such a name for an internal topic of the application. */
export function hasInternalName(topic: string, applicationId: string): boolean {
  return topic.startsWith(`${applicationId}-`) && INTERNAL_ENDINGS.some((end) => end.test(topic));
}

/** Source and repartition topics; none if the broker does not report the topology. */
export function consumedTopics({ subtopologies }: StreamsGroupDescription): string[] {
  return (subtopologies ?? []).flatMap((one) => [
    ...one.sourceTopics,
    ...one.repartitionSourceTopics,
  ]);
}

/** Throws Failure if the broker does not report the topology. */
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

/** The topics for --delete-all-internal-topics. One with another name may be the user's own. */
export function deletableTopics(group: StreamsGroupDescription, terminal: Terminal): string[] {
  const { groupId } = group;
  return internalTopics(group).filter((topic) => {
    if (hasInternalName(topic, groupId)) return true;
    const reason = `Kafka Streams does not generate such a name for group '${groupId}'`;
    terminal.remark(`Keeping the internal topic '${topic}': ${reason}`, "warning");
    return false;
  });
}

function subtopologiesOf(group: StreamsGroupDescription): readonly DescribedSubtopology[] {
  if (group.subtopologies !== null) return group.subtopologies;
  throw new Failure(
    `The broker does not report the topology of streams group '${group.groupId}': name its ` +
      "topics with --input-topic, and delete internal ones with odradek topics --delete",
  );
}

export interface UndeletedTopic {
  readonly topic: string;
  readonly error: string;
  readonly message: string;
}

/** Returns the failures. A missing topic counts as deleted, so that a command can be repeated. */
export async function deleteTopics(
  admin: Admin,
  names: readonly string[],
): Promise<UndeletedTopic[]> {
  if (names.length === 0) return [];
  return [...(await admin.deleteTopics(names))].flatMap(([topic, outcome]) =>
    outcome instanceof BrokerRefused && outcome.error !== "UNKNOWN_TOPIC_OR_PARTITION"
      ? [{ topic, error: outcome.error, message: outcome.message }]
      : [],
  );
}

export function undeletedText({ topic, error, message }: UndeletedTopic): string {
  return `topic ${topic}: ${error}: ${message}`;
}
