// For commands that judge a cluster from its metadata alone, without a snapshot.

import type { Cluster } from "@odradek/client";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import { ReachabilityProbe } from "@odradek/operations/snapshot/reachability";
import {
  QUORUM_DENIED,
  type Unknown,
  type UnknownOptions,
  withUnknown,
} from "@odradek/operations/snapshot/unknown";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";

/** What the metadata omits, or may show out of date. */
export async function readUnknown(cluster: Cluster): Promise<Unknown[]> {
  return [...(await readUnresponsive(cluster)), ...(await findHiddenTopics(cluster))];
}

/** The unfenced brokers and the quorum, if they do not respond. */
export async function readUnresponsive(cluster: Cluster): Promise<Unknown[]> {
  using probe = new ReachabilityProbe(cluster);
  const { nodes } = await cluster.admin.describeCluster();
  return (await probe.read(nodes)).filter((one) => one !== QUORUM_DENIED);
}

export function warnOfUnknown(unknown: readonly Unknown[], terminal: Terminal): void {
  for (const { message } of unknown) terminal.remark(`Warning: ${message}`, "warning");
}

/** Throws Failure if anything is unknown, unless the options allow that. */
export function rejectUnknown(unknown: readonly Unknown[], options: UnknownOptions): void {
  const { obstacles } = withUnknown({ warnings: [], obstacles: [] }, unknown, options);
  if (obstacles.length > 0) throw new Failure(obstacles);
}
