// The tagged fields of DescribeLogDirs with which a tool learns what other retention limits would
// delete. Kafka and older releases ignore this tag (KIP-482).

import { int64, struct } from "../../schema/mod.ts";

/** Far above Kafka's tags, which count up from 0. */
export const RETENTION_TAG = 30_120;

/** In a topic of the request. -1 is no limit. */
export const retentionLimits = struct({ ms: int64, bytes: int64 });

/** In a partition of the response. */
export const retentionPreview = struct({
  /** The log start offset after a check with these limits, one check interval from now. */
  startOffset: int64,
  /** The largest timestamp of the first segment that stays; -1 if it has no records. */
  keptTimestamp: int64,
});
