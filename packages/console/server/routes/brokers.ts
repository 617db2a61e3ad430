// The replica map: what each broker hosts, what is moving, and whether a node may be stopped.

import { HttpError } from "@odradek/http";
import { canStop } from "@odradek/operations/health/can_stop";
import { PartitionLookup } from "@odradek/operations/partition_lookup";
import {
  type BrokerSnapshot,
  type ClusterSnapshot,
  type PartitionSnapshot,
  partitionName,
  voterOf,
} from "@odradek/operations/snapshot/snapshot";
import { int32, object } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { memoized } from "../readings/memoized.ts";
import { INSPECT_CLUSTER, route } from "../route.ts";

export type BrokerReplicaRole = "leader" | "follower" | "moving" | "out-of-sync" | "offline";

const MOVES_MAX = 50;

function roleOf(partition: PartitionSnapshot, { id, state }: BrokerSnapshot): BrokerReplicaRole {
  if (state !== "live" || partition.offlineReplicas.includes(id)) return "offline";
  if (partition.leader === id) return "leader";
  if (partition.adding.includes(id) || partition.removing.includes(id)) return "moving";
  return partition.isr.includes(id) ? "follower" : "out-of-sync";
}

function nodeRow(snapshot: ClusterSnapshot, id: number) {
  const voter = voterOf(snapshot, id) && "voter";
  return {
    id,
    quorumRole: snapshot.quorum?.leaderId === id ? "leader" : (voter ?? null),
    stopObstacles: canStop(snapshot, id).reasons.map(({ message }) => message),
  };
}

/** `snapshot` has only the partitions with a replica on this broker. */
function brokerRow(broker: BrokerSnapshot, snapshot: ClusterSnapshot) {
  const { id, logDirs, ...registration } = broker;
  const roles: Record<BrokerReplicaRole, number> = {
    "leader": 0,
    "follower": 0,
    "moving": 0,
    "out-of-sync": 0,
    "offline": 0,
  };
  for (const partition of snapshot.partitions) roles[roleOf(partition, broker)]++;
  const directories = logDirs.map(({ replicas, ...directory }) => ({
    ...directory,
    replicas: replicas.length,
    sizeBytes: replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  }));
  return { ...registration, ...nodeRow(snapshot, id), roles, directories };
}

/** Reassignments and moves between log directories, with the bytes that have been copied. */
function movesOf({ brokers, partitions }: ClusterSnapshot) {
  const moving = PartitionLookup.of(
    partitions.filter((one) => one.adding.length + one.removing.length > 0),
  );
  const copied = new PartitionLookup<number>();
  const futures = new PartitionLookup<{ broker: number; path: string; copiedBytes: number }>();
  for (const { id, logDirs } of brokers) {
    for (const { path, replicas } of logDirs) {
      for (const replica of replicas) {
        if (replica.isFuture)
          futures.set(replica, { broker: id, path, copiedBytes: replica.sizeBytes });
        else if (moving.get(replica)?.adding.includes(id)) {
          const bytes = replica.tiering?.copyBytes ?? replica.sizeBytes;
          copied.set(replica, (copied.get(replica) ?? 0) + bytes);
        }
      }
    }
  }
  return partitions.flatMap((partition) => {
    const { replicas, adding, removing, sizeBytes, copyBytes = sizeBytes } = partition;
    const future = futures.get(partition);
    if (future === undefined && moving.get(partition) === undefined) return [];
    const name = partitionName(partition);
    if (future !== undefined) {
      const { broker, path, copiedBytes } = future;
      return [{ name, from: `broker ${broker}`, to: path, copiedBytes, totalBytes: sizeBytes }];
    }
    const without = (ids: readonly number[]) =>
      replicas.filter((id) => !ids.includes(id)).join(", ");
    const progress = {
      copiedBytes: copied.get(partition) ?? 0,
      totalBytes: copyBytes * adding.length,
    };
    return [{ name, from: without(adding), to: without(removing), ...progress }];
  });
}

const partitionsByBroker = memoized(({ partitions }: ClusterSnapshot) => {
  const byBroker = new Map<number, PartitionSnapshot[]>();
  for (const partition of partitions) {
    for (const id of partition.replicas) {
      if (byBroker.get(id)?.push(partition) === undefined) byBroker.set(id, [partition]);
    }
  }
  return byBroker;
});

const replicaMapOf = memoized((snapshot: ClusterSnapshot) => {
  const partOf = (id: number): ClusterSnapshot => {
    return { ...snapshot, partitions: partitionsByBroker(snapshot).get(id) ?? [] };
  };
  const moves = movesOf(snapshot);
  return {
    brokers: snapshot.brokers.map((broker) => brokerRow(broker, partOf(broker.id))),
    controllers: (snapshot.quorum?.voters ?? [])
      .filter(({ id }) => !snapshot.brokers.some((broker) => broker.id === id))
      .map(({ id, isCaughtUp }) => ({ ...nodeRow(partOf(id), id), isCaughtUp })),
    unknown: snapshot.unknown ?? [],
    moves: moves.slice(0, MOVES_MAX),
    moveCount: moves.length,
  };
});

const listBrokers = route({
  input: object({}),
  needs: () => INSPECT_CLUSTER,
  async run(_, { readings }) {
    const [snapshot, traffic] = await Promise.all([
      readings.snapshot.get(),
      readings.traffic.within(0),
    ]);
    const replicaMap = replicaMapOf(snapshot);
    const brokers = replicaMap.brokers.map((broker) => {
      const measured = traffic?.brokers.find(({ id }) => id === broker.id);
      const { bytesInRate = null, bytesOutRate = null, connections = null } = measured ?? {};
      return { ...broker, bytesInRate, bytesOutRate, connections };
    });
    return { ...replicaMap, brokers };
  },
});

const listReplicas = route({
  input: object({ ...PAGING, id: int32 }),
  needs: () => INSPECT_CLUSTER,
  async run({ id, ...paging }, { readings }) {
    const snapshot = await readings.snapshot.get();
    const broker = snapshot.brokers.find((one) => one.id === id);
    if (broker === undefined) throw new HttpError(404, `Broker ${id} is not registered`);
    const rows = (partitionsByBroker(snapshot).get(id) ?? []).map((one) => {
      const { topic, partition, leader, replicas, isr: inSyncReplicas, sizeBytes } = one;
      return {
        topic,
        partition,
        leader,
        replicas,
        inSyncReplicas,
        sizeBytes,
        role: roleOf(one, broker),
      };
    });
    const page = pageOf(rows, paging, (row) => [partitionName(row), row.role]);
    return { ...page, unknown: snapshot.unknown ?? [] };
  },
});

export const BROKER_ROUTES = { "brokers.list": listBrokers, "brokers.replicas": listReplicas };
