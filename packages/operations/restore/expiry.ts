// Finds the topics that would lose restored records as soon as they open.

import { runAtMost } from "@odradek/base/async/at_most";
import { storedTopicConfigs } from "@odradek/metadata";
import type { BackedUpTopic } from "@odradek/protocol/schemas/backup";
import { tighteningOf } from "../assessment/tightening.ts";
import { counted, durationText } from "../texts.ts";
import {
  isDamage,
  type RestoreFindings,
  type RestoreRequest,
  type RestoreSource,
} from "./source.ts";
import type { TopicRestore } from "./topics.ts";

export interface ExpiringTopic {
  readonly topic: TopicRestore;
  /** The offsets with records that are older than the retention, and all offsets. */
  readonly expired: number;
  readonly total: number;
  /** Whether the loss is large enough to need a flag. */
  readonly isSevere: boolean;
}

type TimedRequest = RestoreRequest & { readonly nowMs: number };

/** A point that is older than this share of a topic's retention loses a noticeable part. */
const RETENTION_SHARE = 0.1;
/**
 * Retention deletes whole segments, so a healthy topic can have nearly this share of old records.
 */
const EXPIRED_SHARE_MAX = 0.5;
const SEARCHES_MAX = 16;

function isClosed({ state }: TopicRestore): boolean {
  return state === "new" || state === "incomplete";
}

/** Judges by the timestamps of the records, and by the age of the point. */
export async function findExpiring(
  topics: readonly TopicRestore[],
  { source, nowMs }: TimedRequest,
): Promise<ExpiringTopic[]> {
  const limited = topics.filter(isClosed).flatMap((topic) => {
    const retentionMs = retentionOf(topic);
    return retentionMs < 0 ? [] : [{ topic, retentionMs, expired: 0, total: 0 }];
  });
  const searches = limited.flatMap((one) =>
    one.topic.stored.partitions.map(({ startOffset, endOffset }, partition) => async () => {
      const ref = { topicId: one.topic.stored.topicId, partition };
      // The copy reports a damaged object.
      const kept = await source
        .offsetAfter?.(ref, nowMs - one.retentionMs)
        .catch((error: unknown) => {
          if (!isDamage(error)) throw error;
          return undefined;
        });
      one.expired += Math.min(kept ?? startOffset, endOffset) - startOffset;
      one.total += endOffset - startOffset;
    }),
  );
  await runAtMost(SEARCHES_MAX, searches);
  const ageMs = nowMs - source.point.summary.startedMs;
  return limited
    .map(({ retentionMs, ...one }) => {
      const isOld = ageMs > RETENTION_SHARE * retentionMs;
      return { ...one, isSevere: isOld || one.expired > EXPIRED_SHARE_MAX * one.total };
    })
    .filter(({ expired, isSevere }) => isSevere || expired > 0);
}

export function assessExpiry(
  {
    topics,
    expiring,
  }: { readonly topics: readonly TopicRestore[]; readonly expiring: readonly ExpiringTopic[] },
  { source, topic, topicConfigs, allowExpiry = false, nowMs }: TimedRequest,
  { warnings, obstacles }: RestoreFindings,
): void {
  const add = (risk: string, isAccepted: boolean): void => {
    if (isAccepted) warnings.push(risk);
    else obstacles.push(`${risk}; to let them expire, add --allow-expiry`);
  };
  const closed = topics.filter(isClosed);
  const stricter = closed.filter((one) => keepsLess(one, source)).map(({ name }) => name);
  if (stricter.length > 0) {
    const risk =
      `The retention or cleanup.policy of ${counted("topic", stricter)} is stricter than in the ` +
      "backup, and may at once delete restored records. To keep them, change --topic-config";
    add(risk, allowExpiry);
  }
  const retention = topicConfigs?.get("retention.ms");
  if (retention !== undefined && topic === undefined && closed.length > 1) {
    warnings.push(
      `All ${closed.length} topics keep retention.ms=${retention} after the restore. ` +
        "--keep-expired changes only those whose records would expire",
    );
  }
  const age = durationText(nowMs - source.point.summary.startedMs);
  for (const [isSevere, some] of Map.groupBy(expiring, (one) => one.isSevere)) {
    const names = some.map(({ topic: { name }, expired, total }) =>
      expired === 0 ? name : `${name}: ${expired} of ${total} records`,
    );
    const risk =
      `The point is ${age} old, and retention may at once delete restored records of ` +
      `${counted("topic", names)}. To keep them, add --keep-expired or ` +
      "--topic-config retention.ms=-1";
    add(risk, !isSevere || allowExpiry || retention !== undefined);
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

/** Returns -1 if no record expires by its age. */
export function retentionOf({ stored, configs }: TopicRestore): number {
  const effective = withInherited(stored, configs);
  const deletes = effective.get("cleanup.policy")?.includes("delete") === true;
  return deletes ? Number(effective.get("retention.ms") ?? -1) : -1;
}

function withInherited({ inheritedConfigs }: BackedUpTopic, own: ReadonlyMap<string, string>) {
  return new Map([...inheritedConfigs.map(({ name, value }) => [name, value] as const), ...own]);
}
