// The replica map: what each broker hosts, what is moving, and whether a node may be stopped.

import { keyOf } from "@odradek/base";
import { HttpError } from "@odradek/http";
import { canStop } from "@odradek/operations/health/can_stop";
import {
  type BrokerSnapshot,
  type ClusterSnapshot,
  type PartitionSnapshot,
  partitionName,
  voterOf,
} from "@odradek/operations/snapshot/snapshot";
import type { ClusterTraffic } from "@odradek/operations/traffic/measure";
import { int32, object } from "../input.ts";
import { PAGING, pageOf } from "../paging.ts";
import { INSPECT_CLUSTER, route } from "../route.ts";

export type ReplicaRole = "leader" | "follower" | "moving" | "out-of-sync" | "offline";

const MOVES_MAX = 50;

function roleOf(partition: PartitionSnapshot, { id, state }: BrokerSnapshot): ReplicaRole {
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

function brokerRow(broker: BrokerSnapshot, snapshot: ClusterSnapshot, traffic?: ClusterTraffic) {
  const { id, logDirs, ...registration } = broker;
  const roles: Record<ReplicaRole, number> = {
    "leader": 0,
    "follower": 0,
    "moving": 0,
    "out-of-sync": 0,
    "offline": 0,
  };
  for (const partition of snapshot.partitions) {
    if (partition.replicas.includes(id)) roles[roleOf(partition, broker)]++;
  }
  const directories = logDirs.map(({ replicas, ...directory }) => ({
    ...directory,
    replicas: replicas.length,
    sizeBytes: replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  }));
  const measured = traffic?.brokers.find((one) => one.id === id);
  const { bytesInRate = null, bytesOutRate = null, connections = null } = measured ?? {};
  const load = { bytesInRate, bytesOutRate, connections };
  return { ...registration, ...nodeRow(snapshot, id), roles, directories, ...load };
}

/** Reassignments and moves between log directories, with the bytes that have been copied. */
function movesOf({ brokers, partitions }: ClusterSnapshot) {
  const moving = new Map(
    partitions
      .filter((one) => one.adding.length + one.removing.length > 0)
      .map((one) => [keyOf(one), one]),
  );
  const copied = new Map<string, number>();
  const futures = new Map<string, { broker: number; path: string; copiedBytes: number }>();
  for (const { id, logDirs } of brokers) {
    for (const { path, replicas } of logDirs) {
      for (const replica of replicas) {
        const key = keyOf(replica);
        if (replica.isFuture)
          futures.set(key, { broker: id, path, copiedBytes: replica.sizeBytes });
        else if (moving.get(key)?.adding.includes(id)) {
          const bytes = replica.tiering?.copyBytes ?? replica.sizeBytes;
          copied.set(key, (copied.get(key) ?? 0) + bytes);
        }
      }
    }
  }
  return partitions.flatMap((partition) => {
    const { replicas, adding, removing, sizeBytes, copyBytes = sizeBytes } = partition;
    const [key, name] = [keyOf(partition), partitionName(partition)];
    const future = futures.get(key);
    if (future !== undefined) {
      const { broker, path, copiedBytes } = future;
      return [{ name, from: `broker ${broker}`, to: path, copiedBytes, totalBytes: sizeBytes }];
    }
    if (!moving.has(key)) return [];
    const without = (ids: readonly number[]) =>
      replicas.filter((id) => !ids.includes(id)).join(", ");
    const progress = { copiedBytes: copied.get(key) ?? 0, totalBytes: copyBytes * adding.length };
    return [{ name, from: without(adding), to: without(removing), ...progress }];
  });
}

const listBrokers = route({
  input: object({}),
  needs: () => INSPECT_CLUSTER,
  async run(_, { readings }) {
    const [snapshot, traffic] = await Promise.all([
      readings.snapshot.get(),
      readings.traffic.within(0),
    ]);
    const moves = movesOf(snapshot);
    const controllers = (snapshot.quorum?.voters ?? [])
      .filter(({ id }) => !snapshot.brokers.some((broker) => broker.id === id))
      .map(({ id, isCaughtUp }) => ({ ...nodeRow(snapshot, id), isCaughtUp }));
    return {
      brokers: snapshot.brokers.map((broker) => brokerRow(broker, snapshot, traffic)),
      controllers,
      unknown: snapshot.unknown ?? [],
      moves: moves.slice(0, MOVES_MAX),
      moveCount: moves.length,
    };
  },
});

const listReplicas = route({
  input: object({ ...PAGING, id: int32 }),
  needs: () => INSPECT_CLUSTER,
  async run({ id, ...paging }, { readings }) {
    const snapshot = await readings.snapshot.get();
    const broker = snapshot.brokers.find((one) => one.id === id);
    if (broker === undefined) throw new HttpError(404, `Broker ${id} is not registered`);
    const rows = snapshot.partitions
      .filter(({ replicas }) => replicas.includes(id))
      .map((one) => {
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
