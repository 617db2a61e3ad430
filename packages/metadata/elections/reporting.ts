// The feature with which a broker registers that it reports the logs of partitions without a
// leader. Kafka and 0.5.0 do not. It is never finalized.

import type { RegisteredFeature } from "../compatibility.ts";
import type { ClusterImage, PartitionImage } from "../image.ts";

export const LOG_REPORTS_FEATURE: RegisteredFeature = {
  name: "odradek.log.reports",
  minSupportedVersion: 0,
  maxSupportedVersion: 1,
};

/** Whether a partition has several replicas, and all of their registered brokers report logs. */
export function isComparable({ brokers }: ClusterImage, { replicas }: PartitionImage): boolean {
  return (
    replicas.length > 1 &&
    replicas.every((id) => brokers.get(id)?.features.has(LOG_REPORTS_FEATURE.name) !== false)
  );
}
