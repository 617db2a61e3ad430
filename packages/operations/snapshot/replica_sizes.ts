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
  readonly directories: Map<number, readonly DescribedLogDir[]>;
  /** The local size of each partition's largest replica. */
  readonly local: PartitionLookup<number>;
  /** For a tiered partition, the bytes that a new replica copies from its leader. */
  readonly copyBytes: PartitionLookup<number>;
}

export interface ReplicaSizesOptions {
  /** By default, only the request timeout applies. */
  readonly timeoutMs?: number;
  /** An earlier result. Only the brokers that it lacks are read, and added to it. */
  readonly known?: ReplicaSizes | undefined;
}

/** Requires Describe on the cluster. */
export async function readReplicaSizes(
  cluster: Cluster,
  brokers: readonly number[],
  { timeoutMs = Number.POSITIVE_INFINITY, known }: ReplicaSizesOptions = {},
): Promise<ReplicaSizes> {
  const { directories, local, copyBytes }: ReplicaSizes = known ?? {
    directories: new Map(),
    local: new PartitionLookup(),
    copyBytes: new PartitionLookup(),
  };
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
  const missing = brokers.filter((node) => !directories.has(node));
  await Promise.all(missing.map((node) => gate(() => read(node))));
  return { directories, local, copyBytes };
}
