// Starts the cluster of a soak. With all features, it also starts MinIO and a second cluster that
// mirrors the first.

import { backupConfig } from "../../../backup/bucket.ts";
import { untilHealthy } from "../../../harness/health.ts";
import type { ClusterOptions } from "../../../harness/layout.ts";
import { startMinio } from "../../../harness/minio.ts";
import { REPLICATION_OVER_TLS, SECURE_LISTENERS } from "../../../harness/security.ts";
import type { Checkout } from "../../../harness/software.ts";
import { ensureTopics } from "../../../harness/topics.ts";
import { eventually } from "../../../harness/wait.ts";
import { linkConfig, MIRROR_CLUSTER_ID } from "../../../mirroring/links.ts";
import { odradek } from "../../commands.ts";
import type { RunState } from "../../run_state.ts";
import { connectTo, type ProcessSite } from "../../site.ts";
import { startSite } from "../../start_site.ts";
import type { Workload } from "../../workloads/workload.ts";
import { grantAccess } from "./access.ts";
import { APPLICATION_USER, SHORT_TIMEOUTS, secureEndpoint } from "./connection.ts";
import { GROUP_TOPIC } from "./workloads.ts";

export interface FeatureOptions extends Pick<ClusterOptions, "configOf"> {
  /** Their topics get ACLs and are mirrored. */
  readonly workloads: readonly Workload[];
  /** The interval at which tiered segments roll. */
  readonly cycleMs: number;
  readonly backupRetentionMs: number;
  /** Runs the nodes and creates the link. Default: this checkout. */
  readonly release?: Checkout;
}

export interface FeatureSite extends ProcessSite {
  /** Its node ids are 4 to 6. */
  readonly mirror: ProcessSite;
  /** The configuration that gives access to the backups. */
  readonly bucket: readonly string[];
  readonly cycleMs: number;
  /** The folders of both clusters and of MinIO. */
  readonly folders: readonly string[];
}

export const LINK = "scram512";
const PROTOCOLS = ["PLAINTEXT", ...Object.keys(SECURE_LISTENERS)].map((name) => `${name}:${name}`);

export async function deployPlain(run: RunState, options: ClusterOptions): Promise<ProcessSite> {
  const config = options.isSecure ? REPLICATION_OVER_TLS : [];
  const site = await startSite(run, { ...options, config });
  const application = options.isSecure
    ? secureEndpoint(site.nodes, "admin", SHORT_TIMEOUTS)
    : { addresses: site.nodes.addresses, options: SHORT_TIMEOUTS };
  return { ...site, application };
}

export async function deployFeatures(run: RunState, options: FeatureOptions): Promise<FeatureSite> {
  const { cycleMs, release } = options;
  const minio = run.cleanup.use(await startMinio());
  const bucket = backupConfig(minio, "soak");
  const source = await startSecure(run, options, {
    config: [
      ...bucket,
      // The cache fills during the warm-up, and later reads reach the bucket.
      `rsm.config.fetch.chunk.cache.size=${32 << 20}`,
      `odradek.backup.interval.ms=${2 * cycleMs}`,
      `odradek.backup.retention.ms=${options.backupRetentionMs}`,
      `odradek.backup.verify.interval.ms=${20 * cycleMs}`,
    ],
  });
  const topics = options.workloads.flatMap((workload) => workload.topics);
  const names = topics.map(({ name }) => name);
  await using cluster = connectTo({ addresses: source.nodes.addresses });
  await ensureTopics(cluster.admin, topics);
  await grantAccess(source.nodes, names);
  const mirror = await startSecure(run, options, {
    nodes: [{ id: 4 }, { id: 5 }, { id: 6 }],
    quorum: "dynamic",
    config: [...(await linkConfig(source.nodes)), MIRROR_CLUSTER_ID],
  });
  await untilHealthy(mirror.nodes, mirror.nodes.ids.length);
  const selection = `--topics ${names.join("|")} --groups ${GROUP_TOPIC.name} --acls`;
  // The mirror is not tiered, so with the source's `segment.ms` its files would grow without limit.
  const layout = "--replication-factor 3 --topic-config segment.ms=604800000";
  const create = `mirror create --link ${LINK} ${selection} ${layout} --execute`;
  await odradek(mirror.nodes, create, release);
  await eventually(() => odradek(mirror.nodes, `topics --describe --topic ${GROUP_TOPIC.name}`));
  // An upgrade pauses no node.
  const timeouts = release === undefined ? SHORT_TIMEOUTS : {};
  const application = secureEndpoint(source.nodes, APPLICATION_USER, timeouts);
  const folders = [source.nodes, mirror.nodes, minio].map(({ folder }) => folder);
  return { ...source, application, mirror, bucket, cycleMs, folders };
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

function startSecure(
  run: RunState,
  { cycleMs, configOf, release }: FeatureOptions,
  cluster: ClusterOptions,
): Promise<ProcessSite> {
  return startSite(run, {
    ...cluster,
    isSecure: true,
    config: [...REPLICATION_OVER_TLS, ...commonConfig(cycleMs), ...(cluster.config ?? [])],
    ...(configOf && { configOf }),
    // Without `storage` the nodes format themselves, with the cluster id of their configuration.
    ...(release && { software: { name: release.name, kind: "odradek", server: release.server } }),
  });
}
