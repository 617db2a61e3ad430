// A node that is cut off from the quorum does not learn that it has been fenced, or that other
// brokers now lead its partitions and coordinate its groups. It must not report what it last knew.

import type { QuorumGauges } from "@odradek/controller";
import { asUnknown, type Family, gauge } from "../family.ts";

/** The families that describe the cluster, or this broker's roles in it. */
const NEED_CURRENT_METADATA = [
  /^kafka_controller_kafkacontroller_(\w+broker|global|offline|preferred)/,
  /^kafka_server_replicamanager_(leadercount|under|atminisr|reassigning|partitionswithlate)/,
  /^kafka_(brokers$|broker_info$|cluster_partition_|topic_partition)/,
  /^kafka_(consumergroup|coordinator_group|server_group_coordinator)_/,
  /^odradek_group_lag_seconds$/,
];

export function needsCurrentMetadata(name: string): boolean {
  return NEED_CURRENT_METADATA.some((pattern) => pattern.test(name));
}

/** Adds `odradek_metadata_stale`, and removes the series that are unknown while it is 1. */
export function withStaleness(families: readonly Family[], isStale: boolean): Family[] {
  const isUnknown = ({ name }: Family): boolean => isStale && needsCurrentMetadata(name);
  return [
    ...families.map((family) => (isUnknown(family) ? asUnknown(family) : family)),
    gauge(
      "odradek_metadata_stale",
      "1 if no active controller responds to this node, or it has not caught up since its start.",
      isStale ? 1 : 0,
    ),
  ];
}

export function isMetadataStale(gauges: Pick<QuorumGauges, "value">): boolean {
  if (gauges.value("isLeaderSilent") === 1) return true;
  // `wasCaughtUp` stays 0 for a controller that has all metadata, but is not a voter yet.
  const hasAll = gauges.value("appliedEndOffset") >= Math.max(1, gauges.value("highWatermark"));
  return gauges.value("wasCaughtUp") === 0 && !hasAll;
}
