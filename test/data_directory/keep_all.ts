// The configuration of a node on archived data.

/** Nothing expires or is compacted while a test reads it. */
export const KEEP_ALL: readonly string[] = [
  "log.retention.ms=-1",
  "producer.id.expiration.ms=2147483647",
  "log.cleaner.enable=false",
  "offsets.retention.minutes=2147483647",
  "transaction.max.timeout.ms=2147483647",
];
