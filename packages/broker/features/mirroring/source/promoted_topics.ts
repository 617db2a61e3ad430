// Finds the topics that another cluster has copied and made writable, as in a failover.

import { onAbort } from "@odradek/base";
import { CONFIG_RESOURCE } from "@odradek/metadata";
import { COPY_EPOCH_GAP } from "@odradek/metadata/copies";
import { ROLE_KEYS } from "@odradek/metadata/extensions/topic_role";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { failureText, type MirrorContext } from "../context.ts";
import { SourceCluster } from "./source_cluster.ts";

const TOPICS_PER_REQUEST = 200;

/** Returns their highest leader epochs, or why the link's cluster cannot be read. */
export async function readPromotedTopics(
  context: MirrorContext,
  link: string,
): Promise<Map<string, number> | string> {
  const closing = new AbortController();
  const unlink = onAbort(context.signal, () => closing.abort());
  try {
    return await promotedTopics(
      new SourceCluster({ ...context, signal: closing.signal }, link, ""),
    );
  } catch (error) {
    return failureText(error);
  } finally {
    unlink();
    closing.abort();
  }
}

async function promotedTopics(cluster: SourceCluster): Promise<Map<string, number>> {
  const copies = new Map<string, number>();
  for (const { name, partitions } of (await cluster.metadata(null)).topics) {
    const leaderEpoch = partitions.reduce((max, one) => Math.max(max, one.leaderEpoch), 0);
    if (name !== null && leaderEpoch >= COPY_EPOCH_GAP) copies.set(name, leaderEpoch);
  }
  const names = [...copies.keys()];
  const promoted = new Set<string>();
  for (let first = 0; first < names.length; first += TOPICS_PER_REQUEST) {
    const resources = names.slice(first, first + TOPICS_PER_REQUEST).map((resourceName) => ({
      resourceType: CONFIG_RESOURCE.topic,
      resourceName,
      configurationKeys: [ROLE_KEYS.upstream],
    }));
    const { results } = await cluster.onAny((one) => one.send(DescribeConfigs, { resources }));
    for (const { resourceName, configs } of results) {
      const upstream = configs.find(({ name }) => name === ROLE_KEYS.upstream);
      if (upstream?.value === "") promoted.add(resourceName);
    }
  }
  return new Map([...copies].filter(([name]) => promoted.has(name)));
}
