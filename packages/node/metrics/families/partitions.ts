// Metrics of partitions: what the metadata says of them, and what their logs hold. Of who leads a
// partition and who is in sync its leader tells, so that everything is told once in the cluster.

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

/** A partition that has a replica here. */
export interface Hosted {
  readonly topic: TopicImage;
  readonly partition: PartitionImage;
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

/** Replicas that are being added are not missed yet. */
function isUnderReplicated({ partition: { replicas, adding, isr } }: Hosted): boolean {
  const wanted = replicas.reduce((count, id) => adding.includes(id) ? count : count + 1, 0);
  return isr.length < wanted;
}

const isUnderMin = ({ partition, inSyncMin }: Hosted) => partition.isr.length < inSyncMin;
const isAtMin = ({ partition, inSyncMin }: Hosted) => partition.isr.length === inSyncMin;

type Told = readonly [name: string, help: string, of: (one: Hosted) => number];

const OF_LED: readonly Told[] = [
  ["kafka_cluster_partition_replicascount", "Replicas of a partition that this broker leads.",
    ({ partition }) => partition.replicas.length],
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
    ({ figures }) => figures ? figures.get("highWatermark") - figures.get("lastStableOffset") : 0],
  ["kafka_topic_partition_current_offset", "High watermark of a partition.",
    ({ figures }) => figures?.get("highWatermark") ?? 0],
  ["kafka_topic_partition_oldest_offset", "Oldest readable offset of a partition.",
    ({ figures }) => figures?.get("startOffset") ?? 0],
  ["kafka_topic_partition_leader", "The broker that leads a partition.",
    ({ partition }) => partition.leader],
  ["kafka_topic_partition_leader_is_preferred", "1 if the leader is the preferred replica.",
    ({ partition }) => flag(partition.replicas[0] === partition.leader)],
  ["kafka_topic_partition_replicas", "Replicas of a partition.",
    ({ partition }) => partition.replicas.length],
  ["kafka_topic_partition_in_sync_replica", "In-sync replicas of a partition.",
    ({ partition }) => partition.isr.length],
  ["kafka_topic_partition_under_replicated_partition", "1 if the partition is under-replicated.",
    (one) => flag(isUnderReplicated(one))],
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

export function partitionFamilies(
  hosted: readonly Hosted[],
  { isServing, hasDetails }: ScrapeScope & { readonly isServing: boolean },
): Family[] {
  const led = hosted.filter(({ isLed }) => isLed);
  const open = hosted.filter(({ figures }) => figures !== undefined);
  const count = (is: (one: Hosted) => boolean): number => led.filter(is).length;
  return [
    gauge(`${REPLICAS}_leadercount`, "Partitions that this broker leads.", led.length),
    gauge(`${REPLICAS}_partitioncount`, "Partitions with a replica on this broker.", hosted.length),
    gauge(
      `${REPLICAS}_offlinereplicacount`,
      "Offline replicas on this broker.",
      isServing ? hosted.length - open.length : 0,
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
      open.reduce((sum, { figures }) => sum + (figures?.get("producers") ?? 0), 0),
    ),
    ...(hasDetails ? [...rowsOf(led, OF_LED), ...rowsOf(open, OF_LOGS)] : []),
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

function rowsOf(all: readonly Hosted[], told: readonly Told[]): Family[] {
  const labels = all.map(labelsOf);
  return told.map(([name, help, of]) => ({
    name,
    help,
    type: "gauge",
    samples: [],
    rows: { labels, values: all.map(of) },
    isDetailed: true,
  }));
}

/** The labels of local partitions, which are kept as long as the topic's image is unchanged. */
const known = new WeakMap<TopicImage, Map<number, string>>();

function labelsOf({ topic, partition: { partition } }: Hosted): string {
  const byPartition = known.get(topic) ?? new Map<number, string>();
  let labels = byPartition.get(partition);
  if (labels === undefined) {
    labels = `${labelText("topic", topic.name)},partition="${partition}"`;
    known.set(topic, byPartition.set(partition, labels));
  }
  return labels;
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
