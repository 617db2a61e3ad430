// The internal topics of a Kafka Streams application that a command may delete.

import { type Admin, BrokerRefused, type StreamsGroupDescription } from "@odradek/client";
import { internalTopics } from "@odradek/operations/groups/topics";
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
