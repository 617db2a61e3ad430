// Lists the replicas of each broker with their sizes. In a large cluster this is by far the most
// expensive part of a snapshot.

import type { Cluster, DescribedLogDir } from "@odradek/client";
import { logDirsOf } from "@odradek/client/admin/log_dirs";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { PartitionLookup } from "../partition_lookup.ts";
import { ifResponding } from "./responding.ts";
import { staggered } from "./staggered.ts";

export interface ReplicaSizes {
  /** By broker id. A broker that did not respond is missing. */
  readonly directories: ReadonlyMap<number, readonly DescribedLogDir[]>;
  /** The local size of each partition's largest replica. */
  readonly local: PartitionLookup<number>;
  /** For a tiered partition, the bytes that a new replica copies from its leader. */
  readonly copyBytes: PartitionLookup<number>;
}

/** Requires Describe on the cluster. By default, only the request timeout applies. */
export async function readReplicaSizes(
  cluster: Cluster,
  brokers: readonly number[],
  timeoutMs = Number.POSITIVE_INFINITY,
): Promise<ReplicaSizes> {
  const directories = new Map<number, readonly DescribedLogDir[]>();
  const [local, copyBytes] = [new PartitionLookup<number>(), new PartitionLookup<number>()];
  const read = async (node: number): Promise<void> => {
    const call = cluster.ask({ node }, DescribeLogDirs, { topics: null, includeTiering: true });
    const response = await ifResponding(cluster, call, timeoutMs);
    if (response === undefined) return;
    const described = logDirsOf(response);
    directories.set(node, described);
    for (const one of described.flatMap(({ replicas }) => replicas)) {
      if (one.sizeBytes > (local.get(one) ?? -1)) local.set(one, one.sizeBytes);
      if (one.tiering?.isLeader) copyBytes.set(one, one.tiering.copyBytes);
    }
  };
  const gate = staggered(cluster.clock);
  await Promise.all(brokers.map((node) => gate(() => read(node))));
  return { directories, local, copyBytes };
}
