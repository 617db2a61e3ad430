// Metrics of partitions: what the metadata says of them, and what their logs hold. Each leader
// reports its partitions, and one broker those without a leader, so that no series exists twice.

import type { NodeId } from "@odradek/base";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import {
  type ClusterImage,
  inSyncMinOf,
  type PartitionImage,
  type TopicImage,
} from "@odradek/metadata";
import { type Family, gauge, labelText, type ScrapeScope } from "../family.ts";
import type { Figures, PartitionFigures } from "../figures.ts";

export interface PartitionsView {
  readonly image: ClusterImage;
  readonly nodeId: NodeId;
  /** `min.insync.replicas` of a topic. */
  readonly inSyncMin: (topic: TopicImage) => number;
  readonly figures: Figures;
}

export interface ReportedPartition {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
}

/** A partition that has a replica here. */
export interface Hosted extends ReportedPartition {
  /** No more than it has replicas. */
  readonly inSyncMin: number;
  readonly isLed: boolean;
  /** Undefined: it cannot be used, or is not open yet. */
  readonly figures: PartitionFigures | undefined;
}

/** The number of partitions that a message names, where there may be many. */
const NAMED_MAX = 5;
const REPLICAS = "kafka_server_replicamanager";
const flag = (is: boolean): number => is ? 1 : 0;

/** Unlike kafka_exporter, Kafka does not count the replicas that are being added. */
function replicationFactor({ partition: { replicas, adding } }: Hosted): number {
  return replicas.length - adding.length;
}

const isUnderReplicated = (one: Hosted) => one.partition.isr.length < replicationFactor(one);
const isUnderMin = ({ partition, inSyncMin }: Hosted) => partition.isr.length < inSyncMin;
const isAtMin = ({ partition, inSyncMin }: Hosted) => partition.isr.length === inSyncMin;

type Told<T = Hosted> = readonly [name: string, help: string, of: (one: T) => number];

const OF_LED: readonly Told[] = [
  ["kafka_cluster_partition_replicascount", "Replicas, without those that are being added.",
    replicationFactor],
  ["kafka_cluster_partition_insyncreplicascount", "In-sync replicas of a partition.",
    ({ partition }) => partition.isr.length],
  ["kafka_cluster_partition_underreplicated", "1 if the partition is under-replicated.",
    (one) => flag(isUnderReplicated(one))],
  ["kafka_cluster_partition_underminisr", "1 if the ISR is smaller than min.insync.replicas.",
    (one) => flag(isUnderMin(one))],
  ["kafka_cluster_partition_atminisr", "1 if the ISR size equals min.insync.replicas.",
    (one) => flag(isAtMin(one))],
  ["kafka_cluster_partition_laststableoffsetlag",
    "Records between the last stable offset and the high watermark.",
    ({ figures }) =>
      figures ? figures.get("highWatermark") - figures.get("lastStableOffset") : Number.NaN],
  ["kafka_topic_partition_current_offset", "High watermark of a partition.",
    ({ figures }) => figures?.get("isCurrent") === 1 ? figures.get("highWatermark") : Number.NaN],
  ["kafka_topic_partition_oldest_offset", "Oldest readable offset of a partition.",
    ({ figures }) => figures?.get("startOffset") ?? Number.NaN],
  ["kafka_topic_partition_leader", "The broker that leads a partition.",
    ({ partition }) => partition.leader],
];

/** These exist for a partition without a leader too. */
const OF_METADATA: readonly Told<ReportedPartition>[] = [
  ["kafka_topic_partition_leader_is_preferred", "1 if the leader is the preferred replica.",
    ({ partition }) => flag(partition.replicas[0] === partition.leader)],
  ["kafka_topic_partition_replicas", "Replicas of a partition.",
    ({ partition }) => partition.replicas.length],
  ["kafka_topic_partition_in_sync_replica", "In-sync replicas of a partition.",
    ({ partition }) => partition.isr.length],
  ["kafka_topic_partition_under_replicated_partition",
    "1 if a replica is not in sync, even one that is being added.",
    ({ partition }) => flag(partition.isr.length < partition.replicas.length)],
];

const OF_LOGS: readonly Told[] = [
  ["kafka_log_log_size", "Size of a local replica's segments, in bytes.",
    ({ figures }) => figures?.get("sizeBytes") ?? 0],
  ["kafka_log_log_numlogsegments", "Its segments.",
    ({ figures }) => figures?.get("segments") ?? 0],
  ["kafka_log_log_logstartoffset", "Log start offset of a local replica.",
    ({ figures }) => figures?.get("startOffset") ?? 0],
  ["kafka_log_log_logendoffset", "Log end offset of a local replica.",
    ({ figures }) => figures?.get("endOffset") ?? 0],
];

export interface PartitionScope extends ScrapeScope {
  /** Whether the broker is running and all reactors have reported their replicas. */
  readonly isServing: boolean;
  /** The partitions without a leader that this broker reports. */
  readonly leaderless?: readonly ReportedPartition[];
}

export function partitionFamilies(
  hosted: readonly Hosted[],
  { isServing, hasDetails, leaderless = [] }: PartitionScope,
): Family[] {
  const led = hosted.filter(({ isLed }) => isLed);
  const open = hosted.filter(({ figures }) => figures !== undefined);
  const producers = open.reduce((sum, { figures }) => sum + (figures?.get("producers") ?? 0), 0);
  const count = (is: (one: Hosted) => boolean): number => led.filter(is).length;
  return [
    gauge(`${REPLICAS}_leadercount`, "Partitions that this broker leads.", led.length),
    gauge(`${REPLICAS}_partitioncount`, "Partitions with a replica on this broker.", hosted.length),
    gauge(
      `${REPLICAS}_offlinereplicacount`,
      "Offline replicas on this broker.",
      isServing ? hosted.length - open.length : Number.NaN,
    ),
    gauge(
      `${REPLICAS}_underreplicatedpartitions`,
      "Under-replicated partitions that this broker leads.",
      count(isUnderReplicated),
    ),
    gauge(
      `${REPLICAS}_underminisrpartitioncount`,
      "Partitions that this broker leads whose ISR is smaller than min.insync.replicas.",
      count(isUnderMin),
    ),
    gauge(
      `${REPLICAS}_atminisrpartitioncount`,
      "Partitions that this broker leads whose ISR size equals min.insync.replicas.",
      count(isAtMin),
    ),
    gauge(
      `${REPLICAS}_reassigningpartitions`,
      "Partitions that this broker leads that are being reassigned.",
      count(({ partition }) => partition.adding.length + partition.removing.length > 0),
    ),
    gauge(
      `${REPLICAS}_produceridcount`,
      "Idempotent producer ids on this broker, counted once per log.",
      isServing ? producers : Number.NaN,
    ),
    ...(hasDetails ? [...leaderRows(led, leaderless), ...rowsOf(open, OF_LOGS)] : []),
  ];
}

function leaderRows(led: readonly Hosted[], leaderless: readonly ReportedPartition[]): Family[] {
  const labels = led.map(labelsOf);
  return [
    ...rowsOf(led, OF_LED, labels),
    ...rowsOf([...led, ...leaderless], OF_METADATA, labels.concat(leaderless.map(labelsOf))),
  ];
}

/** The partitions that a restart would harm: a line for each kind of trouble, with examples. */
export function partitionTroubles(hosted: readonly Hosted[]): string[] {
  const offline = hosted.filter(({ partition: { leader } }) => leader < 0);
  const underMin = hosted.filter((one) => one.isLed && isUnderMin(one));
  return [
    ...someOf(offline, "have a replica here and no leader"),
    ...someOf(underMin, "are led here with fewer in sync than min.insync.replicas"),
  ];
}

function someOf(partitions: readonly Hosted[], what: string): string[] {
  if (partitions.length === 0) return [];
  const names = partitions.slice(0, NAMED_MAX)
    .map(({ topic, partition: { partition } }) => `${topic.name}-${partition}`);
  const more = partitions.length > NAMED_MAX ? ", …" : "";
  return [`${partitions.length} partitions ${what}: ${names.join(", ")}${more}`];
}

function rowsOf<T extends ReportedPartition>(
  all: readonly T[],
  told: readonly Told<T>[],
  labels = all.map(labelsOf),
): Family[] {
  const columns = told.map(([name, help, of]) => {
    return { name, help, of, values: new Float64Array(all.length) };
  });
  // One pass, because the images of many partitions do not fit in the CPU's cache.
  all.forEach((one, row) => {
    for (const { of, values } of columns) values[row] = of(one);
  });
  return columns.map(({ name, help, values }) => ({
    name,
    help,
    type: "gauge",
    samples: [],
    rows: { labels, values },
    isDetailed: true,
  }));
}

/** The labels of local partitions, which are kept as long as the topic's image is unchanged. */
const known = new WeakMap<TopicImage, Map<number, string>>();

function labelsOf({ topic, partition: { partition } }: ReportedPartition): string {
  const byPartition = known.get(topic) ?? new Map<number, string>();
  let labels = byPartition.get(partition);
  if (labels === undefined) {
    labels = `${labelText("topic", topic.name)},partition="${partition}"`;
    known.set(topic, byPartition.set(partition, labels));
  }
  return labels;
}

const leaderlessByTopics = new WeakMap<ClusterImage["topics"], ReportedPartition[]>();

export function* leaderlessPartitions({ topics }: ClusterImage): Steps<ReportedPartition[]> {
  const cached = leaderlessByTopics.get(topics);
  if (cached !== undefined) return cached;
  const found: ReportedPartition[] = [];
  const meter = new WorkMeter();
  for (const topic of topics.values()) {
    for (const partition of topic.partitions) {
      if (meter.isDue()) yield;
      if (partition.leader < 0) found.push({ topic, partition });
    }
  }
  leaderlessByTopics.set(topics, found);
  return found;
}

export function* hostedPartitions(view: PartitionsView): Steps<Hosted[]> {
  const { image, nodeId, inSyncMin, figures } = view;
  const hosted: Hosted[] = [];
  const meter = new WorkMeter();
  for (const topic of image.topics.values()) {
    let min: number | undefined;
    for (const partition of topic.partitions) {
      if (meter.isDue()) yield;
      if (!partition.replicas.includes(nodeId)) continue;
      min ??= inSyncMin(topic);
      hosted.push({
        topic,
        partition,
        inSyncMin: inSyncMinOf(partition, min),
        isLed: partition.leader === nodeId,
        figures: figures.of(topic.id, partition.partition),
      });
    }
  }
  return hosted;
}
