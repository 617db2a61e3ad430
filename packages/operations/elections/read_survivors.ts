// Reads the log ends of the replicas of offline partitions, with one request for each broker.

import type { TopicPartition } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import type { DescribedPartition } from "@odradek/client/admin/describe_topics";
import { BrokerRefused, throwIfRefused } from "@odradek/client/refused";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import type { Response } from "@odradek/protocol/schema/mod";
import { PartitionLookup } from "../partition_lookup.ts";
import { ifResponding } from "../snapshot/responding.ts";
import { brokerOf, type ClusterSnapshot, type PartitionSnapshot } from "../snapshot/snapshot.ts";
import type { OfflinePartition, Survivor } from "./survivors.ts";

type LogDir = Response<typeof DescribeLogDirs>["results"][number];
type ReportedReplica = LogDir["topics"][number]["partitions"][number];
/** Undefined if the broker did not respond. */
type BrokerReport = PartitionLookup<ReportedReplica> | undefined;

interface Leaderless extends DescribedPartition, Pick<OfflinePartition, "topic" | "topicId"> {
  readonly removing: readonly number[];
}

/** Omits partitions that have got a leader, or were deleted, since the snapshot. */
export async function readSurvivors(
  cluster: Cluster,
  snapshot: ClusterSnapshot,
  offline: readonly PartitionSnapshot[],
): Promise<OfflinePartition[]> {
  const partitions = await describeLeaderless(cluster, offline);
  const reports = new Map<number, BrokerReport>();
  await Promise.all(
    snapshot.brokers.map(async ({ id, state }) => {
      const hosted = partitions.filter(({ replicas }) => replicas.includes(id));
      if (state !== "live" || hosted.length === 0) return;
      reports.set(id, await readLogEnds(cluster, id, hosted));
    }),
  );
  return partitions.map((one): OfflinePartition => {
    const { topic, topicId, partition, leaderEpoch } = one;
    const replicas = one.replicas.map((id): Survivor => {
      const broker = brokerOf(snapshot, id);
      const isDown = broker === undefined || broker.state === "fenced";
      return {
        broker: id,
        standing: standingOf(one, id),
        isLeaving: one.removing.includes(id) || broker?.isInMaintenance === true,
        lastEpoch: null,
        endOffset: null,
        ...(isDown ? { state: "down" as const } : logOf(one, id, reports.get(id))),
      };
    });
    const isTiered = one.replicas.some((id) => Boolean(reports.get(id)?.get(one)?.tiering));
    return { topic, topicId, partition, leaderEpoch, isTiered, replicas };
  });
}

/** A snapshot has neither leader epochs nor eligible leader replicas. */
async function describeLeaderless(
  { admin }: Cluster,
  offline: readonly PartitionSnapshot[],
): Promise<Leaderless[]> {
  const wanted = PartitionLookup.of(offline);
  const topics = await admin.describeTopics([...new Set(offline.map(({ topic }) => topic))]);
  return [...topics].flatMap(([topic, outcome]): Leaderless[] => {
    if (outcome instanceof BrokerRefused) {
      if (outcome.error === "UNKNOWN_TOPIC_OR_PARTITION") return [];
      throw outcome;
    }
    return outcome.partitions.flatMap((one): Leaderless[] => {
      const known = wanted.get({ topic, partition: one.partition });
      if (known === undefined || one.leader !== undefined) return [];
      return [{ ...one, topic, topicId: outcome.topicId, removing: known.removing }];
    });
  });
}

async function readLogEnds(
  cluster: Cluster,
  node: number,
  hosted: readonly TopicPartition[],
): Promise<BrokerReport> {
  const topics = [...Map.groupBy(hosted, ({ topic }) => topic)].map(([topic, some]) => ({
    topic,
    partitions: some.map(({ partition }) => partition),
  }));
  const request = { topics, includeTiering: true, includeLogEnds: true };
  // The broker has just responded to the snapshot, so it gets the whole request timeout.
  const call = cluster.ask({ node }, DescribeLogDirs, request);
  const response = await ifResponding(cluster, call, Number.POSITIVE_INFINITY);
  if (response === undefined) return undefined;
  throwIfRefused(response.errorCode);
  const report = new PartitionLookup<ReportedReplica>();
  for (const { name: topic, partitions } of response.results.flatMap((dir) => dir.topics)) {
    for (const one of partitions) {
      if (!one.isFutureKey) report.set({ topic, partition: one.partitionIndex }, one);
    }
  }
  return report;
}

function standingOf(partition: Leaderless, id: number): Survivor["standing"] {
  const { inSyncReplicas, eligibleLeaderReplicas = [], lastKnownEligible = [] } = partition;
  if (inSyncReplicas.includes(id) || eligibleLeaderReplicas.includes(id)) return "in-sync";
  return lastKnownEligible.includes(id) ? "last-leader" : "out-of-sync";
}

type LogState = Pick<Survivor, "state"> &
  Partial<Pick<Survivor, "lastEpoch" | "endOffset" | "problem">>;

function logOf(partition: Leaderless, id: number, report: BrokerReport): LogState {
  const unknown = (problem: string): LogState => ({ state: "unknown", problem });
  if (report === undefined) return unknown("does not respond");
  const isOffline = partition.offlineReplicas.includes(id);
  const reported = report.get(partition);
  if (reported === undefined) {
    return isOffline ? { state: "failed" } : unknown("has not opened the log");
  }
  const { logEnd } = reported;
  if (logEnd === null) return unknown("runs Kafka or an older release");
  // Until it learns that the leader is gone, a replica may still append or truncate.
  if (logEnd.currentLeaderEpoch !== partition.leaderEpoch) {
    return unknown("is in another leader epoch");
  }
  return {
    state: isOffline ? "withheld" : "live",
    lastEpoch: logEnd.lastEpoch < 0 ? null : logEnd.lastEpoch,
    endOffset: Number(logEnd.endOffset),
  };
}
