// What the members of a consumer group subscribe to, by name and by pattern, and their assignor.

import type { ConsumerGroup, ConsumerGroupMember } from "./group.ts";

/** A pattern that is not resolved yet matches nothing. */
export function isMemberSubscribed(
  { resolved }: ConsumerGroup,
  { topics, pattern }: ConsumerGroupMember,
  topic: string,
): boolean {
  return topics.has(topic) || resolved.get(pattern)?.topics.has(topic) === true;
}

export function isGroupSubscribed(
  { topicCounts, resolved }: ConsumerGroup,
  topic: string,
): boolean {
  return topicCounts.has(topic) || resolved.values().some(({ topics }) => topics.has(topic));
}

export function subscribedTopics({ topicCounts, resolved }: ConsumerGroup): Set<string> {
  const names = new Set<string>();
  for (const [name] of topicCounts) names.add(name);
  for (const { topics } of resolved.values()) for (const name of topics) names.add(name);
  return names;
}

/** The enabled assignor that most members name. The earlier one wins a tie. */
export function preferredAssignor(
  { assignorCounts }: ConsumerGroup,
  enabled: readonly string[],
): string {
  const votes = (name: string): number => assignorCounts.get(name) ?? 0;
  return enabled.reduce((best, name) => (votes(name) > votes(best) ? name : best));
}
