// Reads the state of all tiered partitions. Brokers respond from memory, so this works while the
// object store is down.

import { keyOf } from "@odradek/base";
import type { Cluster, DescribedLogDir } from "@odradek/client";
import { logDirsOf } from "@odradek/client/admin/log_dirs";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { ifResponding } from "../snapshot/responding.ts";
import { type Unknown, unresponsiveBroker } from "../snapshot/unknown.ts";
import { counted, placeName } from "../texts.ts";
import { type TieredPartitionReport, tieredPartitions } from "./problems.ts";

export interface TieredStatus {
  readonly partitions: readonly TieredPartitionReport[];
  /** The number of deleted or untiered topics in the cluster whose objects may still exist. */
  readonly pendingDeletions: number;
  readonly unknown: readonly Unknown[];
}

export interface TieredStatusOptions {
  /** Default: all topics. */
  readonly topic?: string | undefined;
  /** Brokers that are known not to respond. */
  readonly skipped?: readonly number[];
}

/** Listing many replicas takes longer than a probe. */
const TIMEOUT_MS = 10_000;

/** Needs Describe on the cluster. */
export async function readTieredStatus(
  cluster: Cluster,
  { topic, skipped = [] }: TieredStatusOptions = {},
): Promise<TieredStatus> {
  const { admin } = cluster;
  const ids = (await admin.describeCluster()).nodes.map(({ id }) => id);
  const unknown: Unknown[] = [];
  let pendingDeletions = 0;
  const describe = async (node: number): Promise<DescribedLogDir[]> => {
    const request = { topics: null, includeTiering: true };
    const response = await cluster.ask({ node }, DescribeLogDirs, request);
    pendingDeletions = Math.max(pendingDeletions, response.pendingDeletions);
    return logDirsOf(response);
  };
  const read = async (id: number): Promise<[number, DescribedLogDir[]]> => {
    const call = cluster.persist(() => describe(id));
    const directories = await ifResponding(cluster, call, TIMEOUT_MS);
    if (directories === undefined) unknown.push(unresponsiveBroker(id));
    return [id, directories ?? []];
  };
  const brokers = await Promise.all(ids.filter((id) => !skipped.includes(id)).map(read));
  const isWanted = (one: { topic: string }) => topic === undefined || one.topic === topic;
  const replicas = brokers.flatMap(([, all]) => all.flatMap((directory) => directory.replicas));
  const reported = new Set(replicas.map(keyOf));
  const missing = (await admin.listTopics())
    .flatMap(({ name, partitions }) => partitions.map((one) => ({ topic: name, ...one })))
    .filter((one) => isWanted(one) && one.leader === undefined && !reported.has(keyOf(one)));
  if (missing.length > 0) {
    const message = `No broker reports ${counted("offline partition", missing.map(placeName))}`;
    const names = [...new Set(missing.map((one) => one.topic))];
    unknown.push({ subject: "topics", cause: "response", names, message });
  }
  return { partitions: tieredPartitions(brokers).filter(isWanted), pendingDeletions, unknown };
}
