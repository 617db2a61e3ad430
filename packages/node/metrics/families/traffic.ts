// Metrics of what goes through partitions: of the broker, and of each topic. The broker's go on
// when a topic goes.

import type { TrafficName } from "@odradek/broker";
import type { TopicImage } from "@odradek/metadata";
import { counter, type Family, gauge, labelText } from "../family.ts";
import type { Figures } from "../figures.ts";
import type { Hosted } from "./partitions.ts";

const TOPICS = "kafka_server_brokertopicmetrics";

type Told = readonly [name: string, help: string, of: TrafficName];

const OF_TOPICS: readonly Told[] = [
  ["messagesin", "Records appended as the leader, including internal ones.", "messagesIn"],
  ["bytesin", "Bytes appended as the leader, including internal records.", "bytesIn"],
  ["bytesout", "Bytes sent to consumers.", "bytesOut"],
  ["bytesrejected", "Bytes of batches rejected as too large.", "bytesRejected"],
  ["totalproducerequests", "Produce requests, counted once for each partition.", "produceRequests"],
  ["totalfetchrequests", "Fetch requests, counted once for each partition.", "fetchRequests"],
  [
    "failedproducerequests",
    "Failed appends, except for oversized or corrupt batches, leader changes and storage errors.",
    "failedProduceRequests",
  ],
  [
    "failedfetchrequests",
    "Failed reads, except for offsets out of range, leader changes and storage errors.",
    "failedFetchRequests",
  ],
];

/** Only topics that share groups use have these series. */
const OF_SHARED_TOPICS: readonly Told[] = [
  ["totalsharefetchrequests", "ShareFetch requests, per partition.", "shareFetchRequests"],
  ["failedsharefetchrequests", "Failed ShareFetch requests.", "failedShareFetchRequests"],
  [
    "totalshareacknowledgementrequests",
    "Requests with acknowledgements, per partition.",
    "shareAcknowledgeRequests",
  ],
  [
    "failedshareacknowledgementrequests",
    "Requests whose acknowledgements failed.",
    "failedShareAcknowledgeRequests",
  ],
];

const OF_BROKER: readonly Told[] = [
  ["replicationbytesin", "Bytes fetched from leaders.", "replicationBytesIn"],
  ["replicationbytesout", "Bytes sent to followers.", "replicationBytesOut"],
];

/** Each topic of `hosted` gets its own series. */
export function trafficFamilies(hosted: readonly Hosted[], figures: Figures): Family[] {
  const topics = [...new Set(hosted.map(({ topic }) => topic))];
  const labels = topics.map(labelOf);
  const total = ([name, help, of]: Told): Family =>
    counter(`${TOPICS}_${name}_total`, help, figures.trafficOfAll(of));
  const shared = topics.filter(({ id }) => figures.traffic(id, "shareFetchRequests") > 0);
  return [
    ...OF_TOPICS.map((told) => {
      const values = topics.map(({ id }) => figures.traffic(id, told[2]));
      return { ...total(told), rows: { labels, values } };
    }),
    ...OF_SHARED_TOPICS.map((told) => {
      const values = shared.map(({ id }) => figures.traffic(id, told[2]));
      return { ...total(told), rows: { labels: shared.map(labelOf), values } };
    }),
    ...OF_BROKER.map(total),
    rejectedFamily(topics, figures),
    followerLagFamily(figures),
    gauge(
      "odradek_followers_without_fetch",
      "Local followers that have not fetched from their leader, or whose last fetch failed.",
      figures.total("unknownFollowerLags"),
    ),
    ...waitingFamilies(figures),
    ...changeFamilies(figures),
  ];
}

function rejectedFamily(topics: readonly TopicImage[], figures: Figures): Family {
  const countOf = ({ id }: TopicImage): number => figures.traffic(id, "rejectedProduceRequests");
  const total = figures.trafficOfAll("rejectedProduceRequests");
  const affected = total > 0 ? topics.filter((topic) => countOf(topic) > 0) : [];
  const help = "Appends that a replica has rejected with any error; also by `topic`, if not 0.";
  return {
    ...counter("odradek_rejected_produce_requests_total", help, total),
    rows: { labels: affected.map(labelOf), values: affected.map(countOf) },
  };
}

function followerLagFamily(figures: Figures): Family {
  const lag = figures.most("followerLagMax");
  const isUnknown = lag === 0 && figures.total("unknownFollowerLags") > 0;
  return {
    name: "kafka_server_replicafetchermanager_maxlag",
    help: "Largest lag of a follower on this broker at its last fetch, in records.",
    type: "gauge",
    samples: [{ labels: { clientId: "Replica" }, value: isUnknown ? Number.NaN : lag }],
  };
}

function waitingFamilies(figures: Figures): Family[] {
  const waiting = [
    ["Fetch", "waitingFetches"],
    ["Produce", "waitingProduces"],
    ["DeleteRecords", "waitingDeletes"],
    ["ShareFetch", "waitingShareFetches"],
  ] as const;
  return [{
    name: "kafka_server_delayedoperationpurgatory_purgatorysize",
    help: "Requests in purgatory, waiting for records or followers.",
    type: "gauge",
    samples: waiting.map(([delayedOperation, of]) => ({
      labels: { delayedOperation },
      value: figures.total(of),
    })),
  }];
}

function changeFamilies(figures: Figures): Family[] {
  const replicas = "kafka_server_replicamanager";
  return [
    counter(
      `${replicas}_isrshrinks_total`,
      "ISR shrinks by leaders on this broker.",
      figures.total("inSyncShrinks"),
    ),
    counter(
      `${replicas}_isrexpands_total`,
      "ISR expansions by leaders on this broker.",
      figures.total("inSyncExpands"),
    ),
    counter(
      `${replicas}_failedisrupdates_total`,
      "ISR updates that the controller rejected.",
      figures.total("failedInSyncChanges"),
    ),
    counter(
      "odradek_leadership_changes_total",
      "Times that this broker became leader of a partition that it already hosted.",
      figures.total("leadershipsBegun"),
    ),
    gauge(
      "odradek_unusable_replicas",
      "Replicas in online log directories that cannot be opened or written, or are being repaired.",
      figures.total("offlineReplicas"),
    ),
    counter(
      "odradek_replica_withdrawals_total",
      "Times that a replica left the ISR because it was unusable.",
      figures.total("replicaWithdrawals"),
    ),
    counter(
      "odradek_reactor_partition_moves_total",
      "Partitions that moved from one reactor to another.",
      figures.total("partitionMoves"),
    ),
    counter(
      "odradek_reactor_partition_moves_postponed_total",
      "Moves between reactors that were postponed because the partition was busy or unhealthy.",
      figures.total("postponedMoves"),
    ),
    counter(
      "odradek_reactor_start_failures_total",
      "Failed attempts to start the reactors after the first.",
      figures.total("failedReactorStarts"),
    ),
    gauge(
      "odradek_reactors_gathered",
      "1 while a light load keeps the partitions of all reactors on the first one.",
      figures.total("gatheredLayouts"),
    ),
  ];
}

const known = new WeakMap<TopicImage, string>();

function labelOf(topic: TopicImage): string {
  return known.getOrInsertComputed(topic, ({ name }) => labelText("topic", name));
}

/** Metrics of log directories and their volumes. */
export function directoryFamilies(
  directories: readonly DirectoryView[],
): Family[] {
  type Read = (one: DirectoryView) => number | undefined;
  const each = (name: string, help: string, read: Read): Family => ({
    name,
    help,
    type: "gauge",
    samples: directories.flatMap((one) => {
      const value = read(one);
      return value === undefined ? [] : [{ labels: { dir: one.path }, value }];
    }),
  });
  return [
    gauge(
      "kafka_log_logmanager_offlinelogdirectorycount",
      "Log directories that have failed.",
      directories.filter(({ isOffline }) => isOffline).length,
    ),
    each(
      "odradek_disk_free_bytes",
      "Usable free space of the volume, in bytes.",
      (one) => one.freeBytes,
    ),
    each("odradek_disk_size_bytes", "Size of the volume.", (one) => one.sizeBytes),
    each(
      "odradek_disk_reserve_bytes",
      "Free space below which produced records are rejected.",
      (one) => one.reserveBytes,
    ),
    each("odradek_disk_full", "1 while produced records are rejected.", (one) => +one.isFull),
  ];
}

export interface DirectoryView {
  readonly path: string;
  readonly isOffline: boolean;
  readonly isFull: boolean;
  readonly reserveBytes: number;
  /** Both are 0 if the volume reports an error, and undefined while it does not respond. */
  readonly freeBytes: number | undefined;
  readonly sizeBytes: number | undefined;
}
