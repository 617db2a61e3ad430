// How partitions are kept on disk: the defaults of what each topic may set for itself (see
// topic_keys.ts), and the work in the background.

import { NO_LIMIT, boolean, double, int, list, long, string, table } from "../definition.ts";
import { gzipLevel } from "../validity.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

export const LOG = table({
  // Segments.
  "log.segment.bytes": int(1_073_741_824, { min: 1_048_576, importance: "high", scope: "both" },
    "Segment size, in bytes, at which a new segment is rolled."),
  "log.roll.ms": long(null,
    { importance: "high", scope: "both", substitutes: [{ name: "log.roll.hours", factor: HOUR }] },
    "Age, in ms, at which a segment is rolled even if it is not full."),
  "log.roll.hours": int(168, { min: 1, importance: "high" },
    "Age, in hours, at which a segment is rolled if log.roll.ms is unset."),
  "log.roll.jitter.ms": long(null,
    {
      importance: "high",
      scope: "both",
      substitutes: [{ name: "log.roll.jitter.hours", factor: HOUR }],
    },
    "Maximum random time, in ms, by which a segment rolls early, so that not all roll at once."),
  "log.roll.jitter.hours": int(0, { min: 0, importance: "high" },
    "Maximum roll jitter, in hours, if log.roll.jitter.ms is unset."),
  "log.index.size.max.bytes": int(10_485_760, { min: 4, scope: "both" },
    "Maximum size, in bytes, of a segment's index. A full index rolls the segment."),
  "log.index.interval.bytes": int(4096, { min: 0, scope: "both" },
    "Bytes of records between two index entries."),
  "log.preallocate": boolean(false, { scope: "both", noEffect: true },
    "Whether disk space for a new segment is preallocated."),
  "log.segment.delete.delay.ms": long(60_000, { min: 0, importance: "high", scope: "both" },
    "Delay, in ms, before the files of a deleted segment are removed."),

  // Retention.
  "log.retention.ms": long(null,
    {
      importance: "high",
      scope: "both",
      substitutes: [
        { name: "log.retention.minutes", factor: MINUTE },
        { name: "log.retention.hours", factor: HOUR },
      ],
    },
    "Retention time, in ms, after which segments are deleted; -1: unlimited."),
  "log.retention.minutes": int(null, { importance: "high" },
    "Retention time, in minutes, if log.retention.ms is unset."),
  "log.retention.hours": int(168, { importance: "high" },
    "Retention time, in hours, if log.retention.ms and log.retention.minutes are unset."),
  "log.retention.bytes": long(-1, { importance: "high", scope: "both" },
    "Retention size: bytes per partition above which the oldest segments are deleted; -1: " +
      "unlimited."),
  "log.retention.check.interval.ms": long(300_000, { min: 1 },
    "How often, in ms, the broker checks for segments to delete."),
  "log.cleanup.policy": list(["delete"], { oneOf: ["compact", "delete"], scope: "both" },
    "Cleanup policy: delete applies retention, and compact keeps the latest record of each " +
      "key. Set either, both or neither."),

  // Flushing: replication is what keeps records, so the defaults leave it to the system.
  "log.flush.interval.messages": long(NO_LIMIT, { min: 1, importance: "high", scope: "both" },
    "Number of records after which a partition is flushed to disk (fsync)."),
  "log.flush.interval.ms": long(null,
    {
      importance: "high",
      scope: "both",
      substitutes: [{ name: "log.flush.scheduler.interval.ms", factor: 1 }],
    },
    "Maximum time, in ms, before records are flushed to disk (fsync). If unset, " +
      "log.flush.scheduler.interval.ms applies."),
  "log.flush.scheduler.interval.ms": long(NO_LIMIT, { importance: "high" },
    "How often, in ms, the broker checks for partitions to flush."),
  "log.flush.offset.checkpoint.interval.ms": int(60_000,
    { min: 0, importance: "high" },
    "Maximum interval, in ms, between checkpoints of the recovery points. All checkpoints are " +
      "written together, at the shortest of their intervals."),
  "log.flush.start.offset.checkpoint.interval.ms": int(60_000,
    { min: 0, importance: "high" },
    "Maximum interval, in ms, between checkpoints of the log start offsets. See " +
      "log.flush.offset.checkpoint.interval.ms."),
  "log.initial.task.delay.ms": long(30_000,
    { min: 0, importance: "low", internal: true, noEffect: true },
    "For tests: delay, in ms, before log maintenance starts."),

  // Records.
  "message.max.bytes": int(1_048_588, { min: 0, importance: "high", scope: "both" },
    "Maximum message size: the largest accepted record batch, in bytes, after compression."),
  "max.decompressed.message.bytes": int(2_147_483_639,
    { min: 1, max: 2_147_483_639, scope: "both" },
    "Maximum size, in bytes, of a record after decompression."),
  "compression.type": string("producer",
    {
      oneOf: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"],
      importance: "high",
      scope: "both",
    },
    "Compression of stored batches: as the producer sent them, uncompressed, or recompressed " +
      "with this codec."),
  "compression.gzip.level": int(-1, { validity: gzipLevel, scope: "both" },
    "Compression level for gzip, 1 to 9; -1: the codec's default."),
  "compression.lz4.level": int(9, { min: 1, max: 17, scope: "both", noEffect: true },
    "Compression level for lz4."),
  "compression.zstd.level": int(3, { min: -131_072, max: 22, scope: "both" },
    "Compression level for zstd."),
  "log.message.timestamp.type": string("CreateTime",
    { oneOf: ["CreateTime", "LogAppendTime"], scope: "both" },
    "Whether a record's timestamp is set by the producer or by the broker on append."),
  "log.message.timestamp.before.max.ms": long(NO_LIMIT, { min: 0, scope: "both" },
    "How far, in ms, a record's timestamp may be behind the broker's clock."),
  "log.message.timestamp.after.max.ms": long(3_600_000, { min: 0, scope: "both" },
    "How far, in ms, a record's timestamp may be ahead of the broker's clock."),

  // Compaction.
  "log.cleaner.enable": boolean(true, {},
    "Enables log compaction. If false, compacted topics keep all records, including " +
      "`__consumer_offsets`."),
  "log.cleaner.threads": int(1, { min: 0, scope: "both" },
    "Number of logs that are compacted concurrently; 0 disables compaction."),
  "log.cleaner.dedupe.buffer.size": long(134_217_728, { scope: "both" },
    "Memory, in bytes, for the offset maps of log compaction, at 16 bytes per key. " +
      "If it is unset, a small node uses less than the default; see docs/deploy/production.md."),
  "log.cleaner.io.buffer.size": int(524_288, { min: 0, scope: "both" },
    "Memory, in bytes, for the I/O buffers of log compaction."),
  "log.cleaner.io.buffer.load.factor": double(0.9, { scope: "both" },
    "Maximum load factor of the offset map. At most 0.95 is used."),
  "log.cleaner.io.max.bytes.per.second": double(Number.MAX_VALUE, { scope: "both" },
    "Throttle for compaction, in bytes per second of reads and writes combined."),
  "log.cleaner.backoff.ms": long(15_000, { min: 0, scope: "both" },
    "Backoff, in ms, when the cleaner finds nothing to compact."),
  "log.cleaner.min.cleanable.ratio": double(0.5, { min: 0, max: 1, scope: "both" },
    "Minimum dirty (uncompacted) fraction of a log before it is compacted."),
  "log.cleaner.delete.retention.ms": long(86_400_000, { min: 0, scope: "both" },
    "How long, in ms, tombstones are retained in a compacted topic."),
  "log.cleaner.min.compaction.lag.ms": long(0, { min: 0, scope: "both" },
    "Minimum age, in ms, before a record can be compacted."),
  "log.cleaner.max.compaction.lag.ms": long(NO_LIMIT, { min: 1, scope: "both" },
    "Age, in ms, at which a record is compacted regardless of the dirty ratio."),
});
