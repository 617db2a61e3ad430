// The configuration of a node on archived data.

export const PRODUCER_EXPIRATION_MS = 2_147_483_647;

/** Nothing expires or is compacted while a test reads it. */
export const KEEP_ALL: readonly string[] = [
  "log.retention.ms=-1",
  `producer.id.expiration.ms=${PRODUCER_EXPIRATION_MS}`,
  "log.cleaner.enable=false",
  "offsets.retention.minutes=2147483647",
  "transaction.max.timeout.ms=2147483647",
];
