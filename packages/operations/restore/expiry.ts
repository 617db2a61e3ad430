// Finds the topics that would lose restored records as soon as they open.

import { storedTopicConfigs } from "@odradek/metadata";
import type { BackedUpTopic } from "@odradek/protocol/schemas/backup";
import { tighteningOf } from "../assessment/tightening.ts";
import { counted, durationText } from "../texts.ts";
import type { RestoreFindings, RestoreRequest, RestoreSource } from "./source.ts";
import type { TopicRestore } from "./topics.ts";

/** A point that is older than this share of a topic's retention loses a noticeable part. */
const RETENTION_SHARE = 0.1;

export function assessExpiry(
  topics: readonly TopicRestore[],
  { source, topicConfigs, allowExpiry = false, nowMs }: RestoreRequest & { readonly nowMs: number },
  { warnings, obstacles }: RestoreFindings,
): void {
  const add = (risk: string, isAccepted: boolean): void => {
    if (isAccepted) warnings.push(risk);
    else obstacles.push(`${risk}; to let them expire, add --allow-expiry`);
  };
  const closed = topics.filter(({ state }) => state === "new" || state === "incomplete");
  const stricter = closed.filter((one) => keepsLess(one, source)).map(({ name }) => name);
  if (stricter.length > 0) {
    const risk =
      `The retention or cleanup.policy of ${counted("topic", stricter)} is stricter than in the ` +
      "backup, and may at once delete restored records. To keep them, change --topic-config";
    add(risk, allowExpiry);
  }
  const ageMs = nowMs - source.point.summary.startedMs;
  const expiring = closed.filter((one) => expiresAt(one, ageMs)).map(({ name }) => name);
  if (expiring.length > 0) {
    const risk =
      `The point is ${durationText(ageMs)} old, so retention may at once delete restored ` +
      `records of ${counted("topic", expiring)}. To keep them, add --topic-config retention.ms=-1`;
    add(risk, allowExpiry || topicConfigs?.has("retention.ms") === true);
  }
}

function keepsLess({ stored, configs }: TopicRestore, { image }: RestoreSource): boolean {
  const original = storedTopicConfigs(image, stored.name) ?? new Map<string, string>();
  const [before, after] = [withInherited(stored, original), withInherited(stored, configs)];
  const transitions = Array.from(after, ([key, value]) => {
    return [key, { before: before.get(key) ?? null, after: value, isReset: false }] as const;
  });
  return tighteningOf(new Map(transitions)) !== undefined;
}

function expiresAt({ stored, configs }: TopicRestore, ageMs: number): boolean {
  const effective = withInherited(stored, configs);
  const retentionMs = Number(effective.get("retention.ms") ?? -1);
  const deletes = effective.get("cleanup.policy")?.includes("delete") === true;
  return deletes && retentionMs >= 0 && ageMs > RETENTION_SHARE * retentionMs;
}

function withInherited({ inheritedConfigs }: BackedUpTopic, own: ReadonlyMap<string, string>) {
  return new Map([...inheritedConfigs.map(({ name, value }) => [name, value] as const), ...own]);
}
