// For commands that judge a cluster from its metadata alone, without a snapshot.

import type { Cluster } from "@odradek/client";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import { ReachabilityProbe } from "@odradek/operations/snapshot/reachability";
import { QUORUM_DENIED, type Unknown } from "@odradek/operations/snapshot/unknown";
import type { Terminal } from "../terminal.ts";

/** What the metadata omits, or may show out of date. */
export async function readUnknown(cluster: Cluster): Promise<Unknown[]> {
  using probe = new ReachabilityProbe(cluster);
  const { nodes } = await cluster.admin.describeCluster();
  const silent = (await probe.read(nodes)).filter((one) => one !== QUORUM_DENIED);
  return [...silent, ...(await findHiddenTopics(cluster))];
}

export function warnOfUnknown(unknown: readonly Unknown[], terminal: Terminal): void {
  for (const { message } of unknown) terminal.remark(`Warning: ${message}`, "warning");
}
