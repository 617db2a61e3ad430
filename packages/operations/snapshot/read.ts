// Reads a snapshot of a cluster through Kafka's APIs. A dead broker or a lost quorum delays it by a
// few seconds at most, and is part of the result.

import { unlessAborted, ZERO_UUID } from "@odradek/base";
import {
  type Cluster,
  type DescribedLogDir,
  type DescribedNode,
  type DescribedQuorum,
  type Reassignment,
  type TopicView,
  unwrap,
} from "@odradek/client";
import { logDirsOf } from "@odradek/client/admin/log_dirs";
import { BrokerRefused } from "@odradek/client/refused";
import { MAINTENANCE_KEY, parseBrokerIds } from "@odradek/metadata/maintenance";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { PartitionLookup } from "../partition_lookup.ts";
import type { ListTopics } from "../topic_metadata.ts";
import { readAuthenticationProblems } from "./authentication.ts";
import { findHiddenConfigs, findHiddenTopics } from "./hidden_topics.ts";
import { type ReplicaSizes, readReplicaSizes } from "./replica_sizes.ts";
import { ifResponding } from "./responding.ts";
import type {
  BrokerSnapshot,
  ClusterSnapshot,
  LogDirSnapshot,
  PartitionSnapshot,
  QuorumSnapshot,
} from "./snapshot.ts";
import { NO_QUORUM, unresponsiveBroker } from "./unknown.ts";

export interface ReadSnapshotOptions {
  /** Whether to list the replicas of each log directory. Default: true. */
  readonly withSizes?: boolean;
  readonly listTopics?: ListTopics;
  /** A recent listing of replicas, to which missing brokers are added. It must not reject. */
  readonly recentSizes?: () => Promise<ReplicaSizes | undefined>;
  readonly signal?: AbortSignal | undefined;
}

/** The default of `controller.quorum.fetch.timeout.ms`. */
export const VOTER_LAG_MS_MAX = 2000;
const TOPICS_PER_REQUEST = 500;
const NONE: readonly number[] = [];
const MIN_ISR = "min.insync.replicas";

/** Requires Describe and DescribeConfigs on the cluster. Topics without them are `unknown`. */
export function readSnapshot(
  cluster: Cluster,
  { signal, ...options }: ReadSnapshotOptions = {},
): Promise<ClusterSnapshot> {
  const reading = read(cluster, options);
  return signal === undefined ? reading : unlessAborted(reading, signal);
}

async function read(cluster: Cluster, options: ReadSnapshotOptions): Promise<ClusterSnapshot> {
  const { admin } = cluster;
  const { withSizes = true, listTopics = () => admin.listTopics(), recentSizes } = options;
  // Started first, so that it waits for a dead broker at the same time as the probes.
  const recent = recentSizes?.();
  const { clusterId, nodes } = await admin.describeCluster({ includeFenced: true });
  // The cached metadata may lack a broker that has just been unfenced.
  cluster.invalidate();
  await cluster.persist(() => cluster.refresh());
  const maintenance = await readMaintenance(cluster);
  const probed = await Promise.all(
    nodes
      .toSorted((a, b) => a.id - b.id)
      .map(async (node) => ({
        ...(await probeBroker(cluster, node)),
        isInMaintenance: maintenance.includes(node.id),
      })),
  );
  const live = probed.filter(({ state }) => state === "live").map(({ id }) => id);
  const sizes = withSizes
    ? await readReplicaSizes(cluster, live, { known: await recent })
    : undefined;
  const brokers = probed.map((broker): BrokerSnapshot => {
    if (sizes === undefined || broker.state !== "live") return broker;
    const listed = sizes.directories.get(broker.id);
    if (listed !== undefined) return withReplicas(broker, listed);
    return { ...broker, state: "unreachable", isCordoned: false, logDirs: [] };
  });
  const topics = await listTopics();
  const hiddenTopics = await findHiddenTopics(cluster, topics);
  const hiddenConfigs = await findHiddenConfigs(cluster, topics);
  const minIsr = await readMinIsr(cluster, topics, hiddenConfigs[0]?.names ?? []);
  // These come last: without a quorum, a forwarded request blocks its connection.
  const quorum = await ifResponding(cluster, admin.describeQuorum());
  const reassignments = quorum === undefined ? [] : await admin.listReassignments("all");
  return {
    clusterId,
    brokers,
    partitions: partitionsOf(topics, { sizes, minIsr, reassignments }),
    quorum: quorum === undefined ? null : quorumOf(quorum),
    unknown: [
      ...(quorum === undefined ? [NO_QUORUM] : []),
      ...brokers.flatMap(({ id, state }) =>
        state === "unreachable" ? unresponsiveBroker(id) : [],
      ),
      ...hiddenTopics,
      ...hiddenConfigs,
    ],
  };
}

/** The ids of the brokers in maintenance mode. */
export async function readMaintenance({ admin }: Cluster): Promise<number[]> {
  const resource = { type: "broker", name: "" } as const;
  const entries = unwrap((await admin.describeConfigs([resource])).get(resource));
  return parseBrokerIds(entries.find(({ name }) => name === MAINTENANCE_KEY)?.value ?? "");
}

/** Only this cheap request has a short timeout: listing many replicas may take longer. */
async function probeBroker(
  cluster: Cluster,
  { isFenced, ...node }: DescribedNode,
): Promise<Omit<BrokerSnapshot, "isInMaintenance">> {
  if (isFenced) return { ...node, state: "fenced", isCordoned: false, logDirs: [] };
  const probe = cluster.ask({ node: node.id }, DescribeLogDirs, { topics: [] });
  const reads = Promise.all([probe, readAuthenticationProblems(cluster, node.id)]);
  const [response, problems] = (await ifResponding(cluster, reads)) ?? [];
  if (response === undefined) {
    return { ...node, state: "unreachable", isCordoned: false, logDirs: [] };
  }
  const logDirs = logDirsOf(response).map(
    (dir, i): LogDirSnapshot => ({
      path: dir.path,
      isOnline: dir.refusal === undefined,
      isCordoned: response.results[i]?.isCordoned === true,
      totalBytes: dir.totalBytes ?? null,
      usableBytes: dir.usableBytes ?? null,
      replicas: dir.replicas,
    }),
  );
  const online = logDirs.filter(({ isOnline }) => isOnline);
  const isCordoned = online.length > 0 && online.every((dir) => dir.isCordoned);
  const failing = problems?.find(({ isFailing }) => isFailing);
  const failure = failing && { authenticationFailure: `${failing.message}; ${failing.remedy}` };
  const stale = problems?.find(({ isStale }) => isStale);
  const risk = stale && { authenticationRisk: `${stale.message}; ${stale.remedy}` };
  return { ...node, state: "live", isCordoned, logDirs, ...failure, ...risk };
}

function withReplicas(broker: BrokerSnapshot, listed: readonly DescribedLogDir[]): BrokerSnapshot {
  const logDirs = broker.logDirs.map((directory) => {
    const { replicas = [], refusal } = listed.find(({ path }) => path === directory.path) ?? {};
    return { ...directory, replicas, isOnline: directory.isOnline && refusal === undefined };
  });
  return { ...broker, logDirs };
}

/** By topic name. A topic that was deleted meanwhile is missing. */
export async function readMinIsr(
  { admin }: Cluster,
  all: readonly TopicView[],
  denied: readonly string[],
): Promise<Map<string, number>> {
  const values = new Map(denied.map((name) => [name, 1]));
  const topics = all.filter(({ name }) => !values.has(name));
  for (let at = 0; at < topics.length; at += TOPICS_PER_REQUEST) {
    const resources = topics
      .slice(at, at + TOPICS_PER_REQUEST)
      .map(({ name }) => ({ type: "topic", name }) as const);
    for (const [{ name }, outcome] of await admin.describeConfigs(resources, { keys: [MIN_ISR] })) {
      if (outcome instanceof BrokerRefused && outcome.error === "UNKNOWN_TOPIC_OR_PARTITION") {
        continue;
      }
      values.set(name, Number(unwrap(outcome).find((one) => one.name === MIN_ISR)?.value ?? 1));
    }
  }
  return values;
}

interface PartitionSources {
  readonly sizes: ReplicaSizes | undefined;
  readonly minIsr: ReadonlyMap<string, number>;
  readonly reassignments: readonly Reassignment[];
}

function partitionsOf(
  topics: readonly TopicView[],
  { sizes, minIsr, reassignments }: PartitionSources,
): PartitionSnapshot[] {
  const moving = PartitionLookup.of(reassignments);
  return topics.flatMap(({ name: topic, isInternal, partitions }) => {
    const configured = minIsr.get(topic);
    if (configured === undefined) return [];
    return partitions.map(
      ({ partition, leader, inSyncReplicas, offlineReplicas, replicas: listed }) => {
        const key = { topic, partition };
        const copyBytes = sizes?.copyBytes.get(key);
        const { replicas = listed, adding = NONE, removing = NONE } = moving.get(key) ?? {};
        return {
          topic,
          partition,
          isInternal,
          leader: leader ?? null,
          replicas,
          isr: inSyncReplicas,
          offlineReplicas,
          adding,
          removing,
          minInSyncReplicas: Math.min(configured, Math.max(1, replicas.length - adding.length)),
          sizeBytes: sizes?.local.get(key) ?? 0,
          ...(copyBytes === undefined ? undefined : { copyBytes }),
        };
      },
    );
  });
}

export function quorumOf({
  leaderId,
  voters,
  observers,
  endpoints,
}: DescribedQuorum): QuorumSnapshot {
  const nowMs = Math.max(0, ...voters.map(({ caughtUpAtMs = 0 }) => caughtUpAtMs));
  return {
    leaderId,
    isDynamic: voters.every(({ directoryId }) => directoryId !== ZERO_UUID),
    voters: voters
      .map(({ id, directoryId, caughtUpAtMs = null }) => ({
        id,
        directoryId,
        isCaughtUp:
          id === leaderId || (caughtUpAtMs !== null && nowMs - caughtUpAtMs <= VOTER_LAG_MS_MAX),
        caughtUpAtMs,
        endpoints: endpoints.get(id) ?? [],
      }))
      .sort((a, b) => a.id - b.id),
    observers: observers.map(({ id }) => id),
    fetchingObservers: observers
      .filter(({ caughtUpAtMs = -Infinity }) => nowMs - caughtUpAtMs <= VOTER_LAG_MS_MAX)
      .map(({ id }) => id),
    nowMs,
  };
}
