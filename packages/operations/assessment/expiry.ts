// Finds the records that a shorter retention, another cleanup policy or a deletion would remove.

import type { Cluster } from "@odradek/client";
import { queueOfTopic } from "@odradek/protocol/queues/names";
import { counted, durationText } from "../texts.ts";
import type { ChangeFindings, Consequence } from "./change.ts";
import { countRecords, type ExpiryLimits, type RecordCount } from "./record_counts.ts";
import { type Tightening, type TopicTransition, tighteningOf } from "./tightening.ts";

export async function assessExpiry(
  cluster: Cluster,
  transitions: readonly TopicTransition[],
  findings: ChangeFindings,
): Promise<void> {
  const tightened = new Map<string, Tightening>();
  for (const [topic, some] of Map.groupBy(transitions, (one) => one.topic)) {
    const all = some.flatMap((one) => tighteningOf(one.configs) ?? []);
    const [strictest] = all.sort((a, b) => a.ms - b.ms || a.bytes - b.bytes);
    if (strictest !== undefined) tightened.set(topic, strictest);
  }
  const counts = await countRecords(cluster, tightened, "next-check");
  const names: string[] = [];
  for (const [topic, limits] of tightened) {
    const count = counts.get(topic);
    if (queueOfTopic(topic) !== undefined) {
      findings.consequences.push(jobLoss(topic, limits, count));
      continue;
    }
    const { total = 0, expired = 0, isComplete = false, lacksSizes } = count ?? {};
    const report = (message: string): void => {
      findings.consequences.push({ kind: "data-loss", needsOverride: limits.isReset, message });
    };
    const records = `${recordsText(total)} in topic ${topic}`;
    if (!isComplete) names.push(topic);
    const lead = `With ${limitsText(limits)}`;
    if (lacksSizes) report(`${lead}, up to ${records} expire; its size could not be read`);
    else if (count !== undefined && expired > 0) {
      const cutoffMs = cluster.clock.now() - limits.ms;
      report(`${lead}, ${expiryText(count, records, cutoffMs)}`);
    }
    if (limits.startsCompaction && total > 0) {
      report(`Compaction keeps only the latest record of each key, of about ${records}`);
    }
  }
  if (names.length === 0) return;
  const message =
    `An unknown number of records expire in ${counted("topic", names)}: a leader is ` +
    "unavailable, or you lack Describe on the topic";
  findings.unknown.push({ subject: "topics", cause: "response", names, message });
}

/** A job waits for up to a year, so no limit is safe, whatever the topic holds now. */
function jobLoss(topic: string, limits: Tightening, count: RecordCount | undefined): Consequence {
  const { total = 0, isComplete = false } = count ?? {};
  const causes = [limitsText(limits), limits.startsCompaction ? "compaction" : ""].filter(Boolean);
  const jobs = total === 1 ? "1 job" : `${total} jobs`;
  const current = total === 0 ? "none" : `up to ${jobs}`;
  const message =
    `Topic ${topic} holds the delayed jobs and retries of queue ${queueOfTopic(topic)} ` +
    `(${isComplete ? current : "an unknown number"} now). With ${causes.join(" and ")}, jobs ` +
    "can be deleted before they run, and the queue's workers no longer start";
  return { kind: "data-loss", needsOverride: true, message };
}

/** A record that is older than `cutoffMs` exceeds the time limit. */
function expiryText({ expired, segments }: RecordCount, records: string, cutoffMs: number): string {
  const rule = "Retention deletes only whole segments";
  if (segments === undefined) return `up to about ${expired} of ${records} expire. ${rule}`;
  const { deleted, checkIntervalMs, keptTimestamp } = segments;
  const check = `by the next retention check, within ${exactDuration(checkIntervalMs)}`;
  const first = `${deleted === 0 ? "none" : `about ${deleted}`} of ${records} can expire ${check}`;
  if (expired === deleted) return first;
  const when =
    keptTimestamp < 0
      ? "until the partition exceeds the limit even without that segment"
      : "until the newest record of their segment expires: in " +
        `${exactDuration(Math.ceil(keptTimestamp - cutoffMs))} at the earliest`;
  const rest = `about ${recordsText(expired - deleted)} beyond the limit`;
  return `${first}. ${rule}, so it keeps ${rest} ${when}`;
}

function exactDuration(ms: number): string {
  return ms < 1000 ? `${Math.max(0, ms)} ms` : durationText(ms);
}

/** A deletion is explicit about its records, so an unknown count does not reject it. */
export async function assessDeletions(
  cluster: Cluster,
  topics: readonly string[],
  { consequences }: ChangeFindings,
): Promise<void> {
  const limits = new Map(topics.map((topic) => [topic, { ms: Infinity, bytes: Infinity }]));
  for (const [topic, { total, isComplete }] of await countRecords(cluster, limits)) {
    if (isComplete && total === 0) continue;
    const records = isComplete ? `about ${recordsText(total)}` : "an unknown number of records";
    const message = `Deleting topic ${topic} deletes ${records}`;
    consequences.push({ kind: "data-loss", needsOverride: false, message });
  }
}

function limitsText({ ms, bytes }: ExpiryLimits): string {
  const time = ms < Infinity ? [`retention.ms=${ms} (${exactDuration(ms)})`] : [];
  return [...time, ...(bytes < Infinity ? [`retention.bytes=${bytes}`] : [])].join(" and ");
}

export function recordsText(count: number): string {
  return count === 1 ? "1 record" : `${count} records`;
}
