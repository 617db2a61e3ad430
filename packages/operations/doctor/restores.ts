// Reports topics whose restore is incomplete. They have leaders, but reject all clients.

import type { Cluster, TopicView } from "@odradek/client";
import { COPY_EPOCH_GAP, COPY_SOURCE_KEY } from "@odradek/metadata/copies";
import { ifAvailable } from "../assessment/reads.ts";
import { counted } from "../texts.ts";
import { type Finding, notChecked } from "./findings.ts";

const HOP = "restores";

/** It sends no request unless a topic has the leader epochs of a restored one. */
export async function restoreFindings(
  cluster: Cluster,
  topics: readonly TopicView[],
): Promise<Finding[]> {
  const resources = topics
    .filter(({ partitions }) => partitions.some(({ leaderEpoch }) => leaderEpoch >= COPY_EPOCH_GAP))
    .map(({ name }) => ({ type: "topic", name }) as const);
  if (resources.length === 0) return [];
  const reading = cluster.admin.describeConfigs(resources, { keys: [COPY_SOURCE_KEY] });
  const outcomes = await ifAvailable(cluster, reading);
  const sources = new Map<string, string>();
  const unread: string[] = [];
  for (const resource of resources) {
    const entries = outcomes?.get(resource);
    if (!Array.isArray(entries)) unread.push(resource.name);
    else if (entries[0]?.value) sources.set(resource.name, entries[0].value);
  }
  const bySource = Map.groupBy(sources.keys(), (name) => sources.get(name));
  const findings = Array.from(bySource, ([source, names]) => ({
    hop: HOP,
    fault: `clients cannot use ${counted("topic", names)}: the restore of ${source} is incomplete`,
    remedy: "if odradek restore has stopped, run it again with that --point, or delete the topics",
  }));
  if (unread.length === 0) return findings;
  return [...findings, notChecked(HOP, `cannot read the configs of ${counted("topic", unread)}`)];
}
