// The configuration of three combined nodes in three racks, by chance where it matters.

import type { Random } from "@odradek/base";
import { type Properties, propertiesText, REACTORS } from "../node/properties.ts";
import { between, oneOf, weighted } from "../workload/chances.ts";

export const NODES = [1, 2, 3] as const;
export const CLIENT_PORT = 9092;

export function hostOf(id: number): string {
  return `node-${id}`;
}

export function rackOf(id: number): string {
  return `rack-${id}`;
}

/** The node that runs on a machine. */
export function idOf(host: string): number {
  return Number(host.slice(hostOf(0).length - 1));
}

/** The directories of each node. Each is a volume of its own. */
export interface Layout {
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
}

const LAYOUTS: readonly Layout[] = [
  { logDirs: ["/data"], metadataLogDir: "/data" },
  { logDirs: ["/data"], metadataLogDir: "/metadata" },
  { logDirs: ["/data1", "/data2"], metadataLogDir: "/data1" },
  { logDirs: ["/data1", "/data2"], metadataLogDir: "/metadata" },
];

export function volumesOf({ logDirs, metadataLogDir }: Layout): string[] {
  return [...new Set([...logDirs, metadataLogDir])];
}

export interface ClusterProperties {
  textOf(id: number, more?: Properties): string;
  readonly layout: Layout;
  readonly cleanerBytesPerSecond: number;
  /** Undefined: the default, which is longer than a seed. */
  readonly scrubIntervalMs: number | undefined;
  /** Every node syncs before it acknowledges: then losses of power lose nothing. */
  readonly isSynced: boolean;
}

/** Where they are small, who was away for some seconds must fetch a snapshot. */
function metadataSizes(random: Random, times: number): Readonly<Record<string, number>> {
  return {
    "metadata.log.max.record.bytes.between.snapshots": times * between(random, 200, 3000),
    "metadata.max.retention.bytes": between(random, 500, 25_000),
    "internal.metadata.log.segment.bytes": times * between(random, 500, 8000),
  };
}

/** Segments roll so often that the internal topics are compacted several times in a seed. */
function compaction(random: Random): Readonly<Record<string, number>> {
  return {
    "log.roll.ms": between(random, 60_000, 200_000),
    "log.cleaner.backoff.ms": between(random, 1000, 10_000),
    "log.retention.check.interval.ms": between(random, 100, 1000),
    "log.cleaner.threads": between(random, 1, 2),
    "log.cleaner.dedupe.buffer.size": 65_536,
    "log.cleaner.io.buffer.size": 65_536,
    "log.segment.delete.delay.ms": between(random, 0, 10_000),
  };
}

/** `reactors`: of each node; undefined: by chance. */
export function clusterProperties(
  random: Random,
  reactors?: number,
  isSynced = random.below(2) === 0,
): ClusterProperties {
  const layout = oneOf(random, LAYOUTS);
  const scrubIntervalMs = oneOf(random, [undefined, between(random, 20_000, 30_000)]);
  const cleanerBytesPerSecond = oneOf(random, [10_000, 50_000, 1_000_000]);
  const shared = {
    "process.roles": "broker,controller",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": NODES.map((id) => `${id}@${hostOf(id)}:9093`).join(","),
    // Who is away is asked again and again: seconds of that are as good as minutes.
    "controller.quorum.retry.backoff.ms": between(random, 20, 300),
    "cluster.id": "AAAAAAAAQACAAAAAAAAAAQ",
    "log.dirs": layout.logDirs.join(","),
    "metadata.log.dir": layout.metadataLogDir,
    "auto.create.topics.enable": false,
    "default.replication.factor": 3,
    "min.insync.replicas": 2,
    "offsets.topic.num.partitions": 3,
    "transaction.state.log.num.partitions": 3,
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": between(random, 500, 4000),
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    // Sometimes so little that it takes a follower many fetches to catch up.
    "replica.fetch.max.bytes": weighted(random, [[2, 1_048_576], [1, between(random, 100, 3000)]]),
    "replica.fetch.wait.max.ms": between(random, 500, 4000),
    "replica.lag.time.max.ms": between(random, 5000, 15_000),
    "metadata.max.idle.interval.ms": between(random, 1000, 10_000),
    "metadata.log.segment.ms": between(random, 5000, 60_000),
    "metadata.log.max.snapshot.interval.ms": between(random, 10_000, 60_000),
    ...weighted(random, [[2, metadataSizes(random, 10)], [1, metadataSizes(random, 1)]]),
    ...compaction(random),
    "log.cleaner.io.max.bytes.per.second": cleanerBytesPerSecond,
    ...(scrubIntervalMs && { "odradek.scrub.interval.ms": scrubIntervalMs }),
    "odradek.connection.queued.max.response.bytes": oneOf(random, [1024, 65_536]),
    "replica.high.watermark.checkpoint.interval.ms": between(random, 500, 8000),
    "odradek.fsync": isSynced ? "always" : "kafka",
    "odradek.reactors": oneOf(random, reactors === undefined ? REACTORS : [reactors]),
  };
  return {
    isSynced,
    layout,
    scrubIntervalMs,
    cleanerBytesPerSecond,
    textOf(id, more) {
      const own = {
        "node.id": id,
        "broker.rack": rackOf(id),
        "listeners": `PLAINTEXT://${hostOf(id)}:${CLIENT_PORT},CONTROLLER://${hostOf(id)}:9093`,
      };
      return propertiesText({ ...shared, ...more, ...own });
    },
  };
}
