// Starts the cluster under load and creates its topics. With all features, it also starts MinIO and
// a second cluster that mirrors the first.

import { connect, type NewTopic } from "@odradek/client";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { backupConfig } from "../backup/bucket.ts";
import { startCluster, type TestCluster } from "../harness/cluster.ts";
import { untilHealthy } from "../harness/health.ts";
import type { ClusterOptions } from "../harness/layout.ts";
import { startMinio } from "../harness/minio.ts";
import { REPLICATION_OVER_TLS, SECURE_LISTENERS } from "../harness/security.ts";
import type { Checkout } from "../harness/software.ts";
import { ensureTopics } from "../harness/topics.ts";
import { eventually } from "../harness/wait.ts";
import { linkConfig, MIRROR_CLUSTER_ID } from "../mirroring/links.ts";
import { grantAccess } from "./features/access.ts";
import { odradek } from "./features/commands.ts";
import { BULK_TOPIC, SMALL_BULK_TOPIC } from "./load/bulk.ts";
import { COMPACTED_TOPIC } from "./load/compacted.ts";
import { GROUP_TOPIC } from "./load/group.ts";
import { SMALL_TRANSACTIONS_TOPIC, TRANSACTIONS_TOPIC } from "./load/transactions.ts";
import type { SoakSettings } from "./soak.ts";

export interface TaskResources {
  /** Gets the history, the samples and the logs of the nodes. It is kept after a failure. */
  readonly folder: string;
  readonly cleanup: AsyncDisposableStack;
}

export interface DeploymentOptions extends Pick<ClusterOptions, "configOf"> {
  readonly settings: SoakSettings;
  /** For the nodes of both clusters. */
  readonly config: readonly string[];
  readonly backupRetentionMs: number;
  /** Runs the nodes and creates the link. Default: this checkout. */
  readonly release?: Checkout;
}

export interface Deployment {
  readonly settings: SoakSettings;
  readonly source: TestCluster;
  /** The source, and the mirror if there is one. Their node ids differ. */
  readonly clusters: readonly TestCluster[];
  /** Everything that uses disk space. */
  readonly folders: readonly string[];
  readonly features?: FeatureDeployment;
}

export interface FeatureDeployment {
  readonly source: TestCluster;
  readonly mirror: TestCluster;
  /** The configuration that gives access to the backups. */
  readonly bucket: readonly string[];
  readonly cycleMs: number;
}

export const LINK = "scram512";
const TOPICS = [BULK_TOPIC, TRANSACTIONS_TOPIC, COMPACTED_TOPIC, GROUP_TOPIC];
const TOPIC_NAMES = TOPICS.map(({ name }) => name);
const PROTOCOLS = ["PLAINTEXT", ...Object.keys(SECURE_LISTENERS)].map((name) => `${name}:${name}`);

export async function deploy(task: TaskResources, options: DeploymentOptions): Promise<Deployment> {
  const { settings, release } = options;
  const cycleMs = settings.featureCycleMs;
  if (cycleMs === undefined) {
    const source = await startNodes(task, options, {});
    await createTopics(source, TOPICS);
    return { settings, source, clusters: [source], folders: [source.folder] };
  }
  const minio = task.cleanup.use(await startMinio());
  const bucket = backupConfig(minio, "soak");
  const source = await startNodes(task, options, {
    config: [
      ...commonConfig(cycleMs),
      ...bucket,
      // The cache fills during the warm-up, and later reads reach the bucket.
      `rsm.config.fetch.chunk.cache.size=${32 << 20}`,
      `odradek.backup.interval.ms=${2 * cycleMs}`,
      `odradek.backup.retention.ms=${options.backupRetentionMs}`,
      `odradek.backup.verify.interval.ms=${20 * cycleMs}`,
    ],
  });
  await createTopics(source, featureTopics(cycleMs));
  await grantAccess(source, TOPIC_NAMES);
  const mirror = await startNodes(task, options, {
    nodes: [{ id: 4 }, { id: 5 }, { id: 6 }],
    quorum: "dynamic",
    config: [...commonConfig(cycleMs), ...(await linkConfig(source)), MIRROR_CLUSTER_ID],
  });
  await untilHealthy(mirror, mirror.ids.length);
  const selection = `--topics ${TOPIC_NAMES.join("|")} --groups ${GROUP_TOPIC.name} --acls`;
  // The mirror is not tiered, so with the source's `segment.ms` its files would grow without limit.
  const layout = "--replication-factor 3 --topic-config segment.ms=604800000";
  await odradek(mirror, `mirror create --link ${LINK} ${selection} ${layout} --execute`, release);
  await eventually(() => odradek(mirror, `topics --describe --topic ${BULK_TOPIC.name}`));
  const folders = [source, mirror, minio, task].map(({ folder }) => folder);
  const features = { source, mirror, bucket, cycleMs };
  return { settings, source, clusters: [source, mirror], folders, features };
}

function featureTopics(cycleMs: number): NewTopic[] {
  const rolling = { "segment.ms": `${cycleMs}` };
  const tiering = {
    ...rolling,
    "remote.storage.enable": "true",
    // Shorter than a fault, so that a follower can fall behind its leader's local log.
    "local.retention.ms": `${Math.ceil(cycleMs / 3)}`,
  };
  const tiered = [SMALL_BULK_TOPIC, SMALL_TRANSACTIONS_TOPIC].map((one) =>
    withConfigs(one, tiering),
  );
  return [...tiered, withConfigs(COMPACTED_TOPIC, rolling), GROUP_TOPIC];
}

function withConfigs(topic: NewTopic, configs: Record<string, string>): NewTopic {
  return { ...topic, configs: { ...topic.configs, ...configs } };
}

function commonConfig(cycleMs: number): string[] {
  const intervals = [
    "remote.log.manager.task.interval.ms",
    "log.retention.check.interval.ms",
    "log.cleaner.backoff.ms",
  ];
  return [
    `listener.security.protocol.map=CONTROLLER:SSL,${PROTOCOLS}`,
    "min.insync.replicas=2",
    "offsets.topic.num.partitions=6",
    "transaction.state.log.num.partitions=3",
    ...intervals.map((key) => `${key}=${Math.ceil(cycleMs / 6)}`),
  ];
}

async function startNodes(
  { folder, cleanup }: TaskResources,
  { settings: { isSecure = false }, config, configOf, release }: DeploymentOptions,
  cluster: ClusterOptions,
): Promise<TestCluster> {
  const nodes = await startCluster({
    ...cluster,
    isSecure,
    config: [...(isSecure ? REPLICATION_OVER_TLS : []), ...config, ...(cluster.config ?? [])],
    ...(configOf && { configOf }),
    // Without `storage` the nodes format themselves, with the cluster id of their configuration.
    ...(release && { software: { name: release.name, kind: "odradek", server: release.server } }),
  });
  cleanup.use(nodes);
  cleanup.defer(() => {
    for (const id of nodes.ids) writeFileSync(join(folder, `node-${id}.log`), nodes.logOf(id));
  });
  return nodes;
}

async function createTopics(nodes: TestCluster, topics: readonly NewTopic[]): Promise<void> {
  await using cluster = connect(nodes.addresses);
  const replicated = topics.map((topic) =>
    withConfigs({ ...topic, replicationFactor: 3 }, { "min.insync.replicas": "2" }),
  );
  await ensureTopics(cluster.admin, replicated);
  // The first use of a coordinator creates its internal topic, which is not a stall under load.
  await cluster.admin.listGroupOffsets(GROUP_TOPIC.name);
  await using producer = cluster.producer({ transactionalId: "warm-up" });
  await producer.transaction(() => undefined);
}
