// Whether a source's retention can be predicted from the timestamps of its records.

/** Kafka and Odradek generate such ids. Redpanda's begin with "redpanda.". */
const KAFKA_CLUSTER_ID = /^[\w-]{22}$/;

/** Another implementation may count from a record's arrival, which no API reports. */
export function expiresByTimestamp(sourceClusterId: string): boolean {
  return KAFKA_CLUSTER_ID.test(sourceClusterId);
}
