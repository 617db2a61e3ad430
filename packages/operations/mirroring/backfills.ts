// Counts the records that a mirror still has, but will delete although its source may keep them.
// missing_records.ts counts those that it has already deleted.

import type { Cluster } from "@odradek/client";
import { expiresByTimestamp } from "@odradek/metadata/mirroring/retention";
import type { LinkSettings } from "@odradek/protocol/messages/odradek/mirrors";
import type { Consequence } from "../assessment/change.ts";
import { recordsText } from "../assessment/expiry.ts";
import { countRecords, type ExpiryLimits } from "../assessment/record_counts.ts";

export async function assessBackfills(
  cluster: Cluster,
  { sourceClusterId, topicConfigs }: LinkSettings,
  topics: ReadonlySet<string>,
): Promise<Consequence[]> {
  const hasOwnRetention = topicConfigs.some(({ name }) => name === "retention.ms");
  if (hasOwnRetention || topics.size === 0 || expiresByTimestamp(sourceClusterId)) return [];
  const resources = Array.from(topics, (name) => ({ type: "topic", name }) as const);
  const limits = new Map<string, ExpiryLimits>();
  const losses: Consequence[] = [];
  for (const [{ name }, configs] of await cluster.admin.describeConfigs(resources)) {
    if (configs instanceof Error) {
      losses.push(lossOf(name, undefined));
      continue;
    }
    const read = (key: string): string => configs.find((one) => one.name === key)?.value ?? "";
    const ms = Number(read("retention.ms"));
    if (ms < 0 || !read("cleanup.policy").includes("delete")) continue;
    limits.set(name, { ms, bytes: Infinity });
  }
  for (const [name, { expired, isComplete }] of await countRecords(cluster, limits)) {
    if (expired > 0 || !isComplete) losses.push(lossOf(name, isComplete ? expired : undefined));
  }
  return losses;
}

function lossOf(topic: string, count: number | undefined): Consequence {
  const records =
    count === undefined ? "an unknown number of records" : `about ${recordsText(count)}`;
  const message =
    `Retention will delete ${records} of topic ${topic} by their timestamps, but the source may ` +
    "count from their arrival. To keep them, set the link's --topic-config retention.ms";
  return { kind: "data-loss", needsOverride: true, message };
}
