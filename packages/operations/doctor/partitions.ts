// The last hop of a client: partitions need a leader, and enough in-sync replicas for writes.

import { reason } from "@odradek/base";
import type { Cluster, TopicView } from "@odradek/client";
import { findHiddenConfigs, findHiddenTopics } from "../snapshot/hidden_topics.ts";
import { unlessFailed } from "../snapshot/reachability.ts";
import { readMinIsr } from "../snapshot/read.ts";
import { counted, nodeNames, placeName } from "../texts.ts";
import { backupFindings } from "./backups.ts";
import { exemptionFindings } from "./exemptions.ts";
import { type Finding, notChecked, well } from "./findings.ts";
import { restoreFindings } from "./restores.ts";
import { isQuorumLost, reachedOf, type Way, wayFindings } from "./way.ts";
import { tieredStorageFindings } from "./tiered_storage.ts";

const HOP = "partitions";

export interface CheckedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly leader?: number | undefined;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
}

export interface PartitionFacts {
  readonly partitions: readonly CheckedPartition[];
  /** The ids of the nodes that this client cannot reach. */
  readonly down: readonly number[];
  /** `min.insync.replicas` of the under-replicated topics, as far as it could be read. */
  readonly minIsr: ReadonlyMap<string, number>;
}

/** The findings of all hops. `topic` is the one that a client wants to use. */
export async function doctorFindings(
  cluster: Cluster,
  way: Way,
  topic?: string,
): Promise<Finding[]> {
  const earlier = wayFindings(way, topic);
  if (reachedOf(way.bootstraps) === undefined) return earlier;
  try {
    const topics = await cluster.admin.listTopics();
    const facts: PartitionFacts = {
      partitions: topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => ({ topic: name, ...one })),
      ),
      down: way.nodes.filter(({ visit }) => visit.deadEnd).map(({ node }) => node.id),
      minIsr: (await readRelevantMinIsr(cluster, topics).catch(unlessFailed)) ?? new Map(),
    };
    const last = partitionProblem(HOP, facts) ?? (await checkVisibility(cluster, way, topics));
    const exemptions = await exemptionFindings(cluster, way);
    const tiering = await tieredStorageFindings(cluster, way);
    const restores = await restoreFindings(cluster, topics);
    const backups = await backupFindings(cluster, way);
    const hops = earlier.map((one) => withPartitionProblem(one, facts, topic));
    return [...hops, last, ...restores, ...tiering, ...backups, ...exemptions];
  } catch (error) {
    unlessFailed(error);
    const fault = `cannot list the topics: ${reason(error)}`;
    return [...earlier, { hop: HOP, fault, remedy: null }];
  }
}

/** Groups and the named topic work only if their partitions do. */
export function withPartitionProblem(
  finding: Finding,
  facts: PartitionFacts,
  topic: string | undefined,
): Finding {
  const { hop, fault } = finding;
  if (fault !== null || (hop !== "groups" && hop !== `topic ${topic}`)) return finding;
  const name = hop === "groups" ? "__consumer_offsets" : topic;
  const partitions = facts.partitions.filter((one) => one.topic === name);
  return partitionProblem(hop, { ...facts, partitions }) ?? finding;
}

function partitionProblem(hop: string, facts: PartitionFacts): Finding | undefined {
  return leaderProblem(hop, facts) ?? minIsrProblem(hop, facts);
}

function leaderProblem(hop: string, { partitions, down }: PartitionFacts): Finding | undefined {
  const offline = partitions.filter(({ leader }) => leader === undefined || down.includes(leader));
  if (offline.length === 0) return undefined;
  const nodes = distinctNodes(offline.flatMap(({ leader, replicas }) => leader ?? replicas));
  const lack = offline.every(({ leader }) => leader === undefined) ? "" : "reachable ";
  return {
    hop,
    fault: `no ${lack}leader for ${counted("partition", offline.map(placeName))}`,
    remedy:
      `check ${nodes}, including the log directories; ` +
      "odradek report shows which replica can lead without losing records",
  };
}

/** Brokers cap `min.insync.replicas` at the replication factor, so a full ISR is always enough. */
function minIsrProblem(hop: string, { partitions, minIsr }: PartitionFacts): Finding | undefined {
  const behind = partitions.filter((one) => outOfSync(one).length > 0);
  const short = behind.filter((one) => one.inSyncReplicas.length < (minIsr.get(one.topic) ?? 0));
  if (short.length > 0) {
    return {
      hop,
      fault:
        `writes with acks=all are rejected in ${counted("partition", short.map(placeName))}: ` +
        "fewer than min.insync.replicas are in sync",
      remedy: `find out why ${distinctNodes(short.flatMap(outOfSync))} cannot replicate`,
    };
  }
  const unread = new Set(behind.map(({ topic }) => topic).filter((name) => !minIsr.has(name)));
  if (unread.size === 0) return undefined;
  const topics = counted("under-replicated topic", [...unread]);
  return notChecked(hop, `cannot read min.insync.replicas of ${topics}`);
}

async function readRelevantMinIsr(
  cluster: Cluster,
  all: readonly TopicView[],
): Promise<Map<string, number>> {
  const topics = all.filter(({ partitions }) => partitions.flatMap(outOfSync).length > 0);
  if (topics.length === 0) return new Map();
  const denied = new Set((await findHiddenConfigs(cluster, topics))[0]?.names);
  const readable = topics.filter(({ name }) => !denied.has(name));
  return await readMinIsr(cluster, readable, []);
}

async function checkVisibility(
  cluster: Cluster,
  way: Way,
  topics: readonly TopicView[],
): Promise<Finding> {
  if (isQuorumLost(way.controllerTrouble)) {
    return notChecked(HOP, "without an active controller, the leaders may be out of date");
  }
  const [hidden] = await findHiddenTopics(cluster, topics);
  return hidden ? notChecked(HOP, `${hidden.message}. The visible topics have leaders`) : well(HOP);
}

function outOfSync({ replicas, inSyncReplicas }: Omit<CheckedPartition, "topic">): number[] {
  return replicas.filter((id) => !inSyncReplicas.includes(id));
}

function distinctNodes(ids: readonly number[]): string {
  return nodeNames([...new Set(ids)].sort((a, b) => a - b));
}
