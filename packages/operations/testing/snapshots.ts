// Builds cluster snapshots for tests of pure plans and checks.

import type { Uuid } from "@odradek/base";
import type { DescribedLogDir, DescribedTiering } from "@odradek/client";
import type {
  BrokerSnapshot,
  ClusterSnapshot,
  LogDirSnapshot,
  PartitionSnapshot,
  QuorumSnapshot,
} from "../snapshot/snapshot.ts";

export function brokerWith(id: number, fields: Partial<BrokerSnapshot> = {}): BrokerSnapshot {
  return {
    id,
    host: `broker-${id}`,
    port: 9092,
    rack: null,
    state: "live",
    isCordoned: false,
    isInMaintenance: false,
    logDirs: [],
    ...fields,
  };
}

/** By default a healthy partition of the topic "orders". */
export function partitionWith(
  replicas: readonly number[],
  fields: Partial<PartitionSnapshot> = {},
): PartitionSnapshot {
  return {
    topic: "orders",
    partition: 0,
    isInternal: false,
    leader: (fields.isr ?? replicas)[0] ?? null,
    replicas,
    isr: replicas,
    offlineReplicas: [],
    adding: [],
    removing: [],
    minInSyncReplicas: Math.min(2, replicas.length),
    sizeBytes: 0,
    ...fields,
  };
}

/** A dynamic quorum that the first voter leads. */
export function quorumWith(ids: readonly number[], lagging: number[] = []): QuorumSnapshot {
  const voters = ids.map((id) => ({
    id,
    directoryId: `${id}`.padEnd(22, "A") as Uuid,
    isCaughtUp: !lagging.includes(id),
    caughtUpAtMs: lagging.includes(id) ? null : 0,
    endpoints: [`CONTROLLER://controller-${id}:9093`],
  }));
  return { leaderId: ids[0] ?? -1, isDynamic: true, voters, observers: [], nowMs: 0 };
}

/** By default three live nodes with both roles, and no partitions. */
export function snapshotWith(fields: Partial<ClusterSnapshot> = {}): ClusterSnapshot {
  const brokers = [1, 2, 3].map((id) => brokerWith(id));
  return { clusterId: "test", brokers, partitions: [], quorum: quorumWith([1, 2, 3]), ...fields };
}

/** One directory with a replica of the tiered partition orders-0, by default a healthy leader. */
export function tieredLogDirs(
  fields: Partial<DescribedTiering> = {},
): (LogDirSnapshot & DescribedLogDir)[] {
  const tiering = {
    topicId: "topic",
    tieringId: "tiering",
    isLeader: true,
    isConfirmed: true,
    isCopyDisabled: false,
    logStartOffset: 0,
    localStartOffset: 50,
    uploadedOffset: 89,
    remoteBytes: 900,
    remoteSegments: 9,
    localOnlyBytes: 100,
    copyBytes: 100,
    lagBytes: 0,
    lagSegments: 0,
    lagMs: 0,
    haltReason: null,
    storeError: null,
    ...fields,
  };
  const replica = { topic: "orders", partition: 0, sizeBytes: 500, lag: 0, isFuture: false };
  const state = { isOnline: true, isCordoned: false, refusal: undefined };
  const space = { totalBytes: 1e12, usableBytes: 9e11 };
  return [{ path: "/data", ...state, ...space, replicas: [{ ...replica, tiering }] }];
}
