// Finds the records that a shorter retention, another cleanup policy or a deletion would remove.

import type { Cluster } from "@odradek/client";
import { counted, durationText } from "../texts.ts";
import type { ChangeFindings } from "./change.ts";
import { countRecords, type ExpiryLimits } from "./record_counts.ts";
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
  const counts = await countRecords(cluster, tightened);
  const names: string[] = [];
  for (const [topic, limits] of tightened) {
    const { total = 0, expired = 0, isComplete = false, lacksSizes } = counts.get(topic) ?? {};
    const report = (message: string): void => {
      findings.consequences.push({ kind: "data-loss", needsOverride: limits.isReset, message });
    };
    const records = `${recordsText(total)} in topic ${topic}`;
    if (!isComplete) names.push(topic);
    const lead = `With ${limitsText(limits)}`;
    if (lacksSizes) report(`${lead}, up to ${records} expire; its size could not be read`);
    else if (expired > 0) report(`${lead}, about ${expired} of ${records} expire`);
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
  const time = ms < Infinity ? [`retention.ms=${ms} (${durationText(ms)})`] : [];
  return [...time, ...(bytes < Infinity ? [`retention.bytes=${bytes}`] : [])].join(" and ");
}

export function recordsText(count: number): string {
  return count === 1 ? "1 record" : `${count} records`;
}
