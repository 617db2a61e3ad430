// Metrics of share sessions and of the share partitions that this broker leads.

import { counter, type Family, gauge } from "../../family.ts";
import type { Figures } from "../../figures.ts";

const ACKNOWLEDGEMENTS = [
  ["Accept", "shareRecordsAccepted"],
  ["Release", "shareRecordsReleased"],
  ["Reject", "shareRecordsRejected"],
  ["Renew", "shareRecordsRenewed"],
] as const;

export function sharePartitionFamilies(figures: Pick<Figures, "total">): Family[] {
  return [
    {
      name: "kafka_server_sharegroupmetrics_recordacknowledgements_total",
      help: "Records that share consumers have acknowledged.",
      type: "counter",
      samples: ACKNOWLEDGEMENTS.map(([ackType, total]) => ({
        labels: { ackType },
        value: figures.total(total),
      })),
    },
    gauge(
      "kafka_server_sharepartitionmetrics_inflightmessagecount",
      "Offsets in the in-flight windows of share partitions.",
      figures.total("shareInFlightRecords"),
    ),
    counter(
      "kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total",
      "Records whose acquisition lock has expired.",
      figures.total("shareLockTimeouts"),
    ),
    gauge(
      "kafka_server_sharesessioncache_sharesessionscount",
      "Share sessions.",
      figures.total("shareSessions"),
    ),
    gauge(
      "kafka_server_sharesessioncache_sharepartitionscount",
      "Partitions in share sessions.",
      figures.total("shareSessionPartitions"),
    ),
    counter(
      "odradek_share_partition_loads_total",
      "Share partitions loaded from the share coordinator.",
      figures.total("shareLoads"),
    ),
    counter(
      "odradek_share_partition_load_seconds_total",
      "Time taken by loads of share partitions, in seconds.",
      figures.total("shareLoadMs") / 1000,
    ),
    counter(
      "odradek_share_partition_loads_beyond_log_end_total",
      "Loads that found a share group's state beyond the log end offset.",
      figures.total("shareLoadsBeyondLogEnd"),
    ),
  ];
}
