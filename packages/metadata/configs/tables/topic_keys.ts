// What a topic may set for itself. `broker` names the key of the broker that gives the default.

import { NO_LIMIT, boolean, double, int, list, long, string, table } from "../definition.ts";
import { form, gzipLevel, throttledReplicas } from "../validity.ts";

const STRATEGY = form(
  "TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy",
  /^(io\.confluent\.kafka\.serializers\.subject\.)?(Topic|Record|TopicRecord)NameStrategy$/,
);

export const TOPIC_KEYS = table({
  "cleanup.policy": list(["delete"], { oneOf: ["compact", "delete"], broker: "log.cleanup.policy" },
    "Cleanup policy: delete applies retention, and compact keeps the latest record of each " +
      "key. Set either, both or neither."),

  // Retention.
  "retention.ms": long(604_800_000, { min: -1, broker: "log.retention.ms" },
    "Retention time, in ms, after which segments are deleted; -1: unlimited."),
  "retention.bytes": long(-1, { broker: "log.retention.bytes" },
    "Retention size: bytes per partition above which the oldest segments are deleted; -1: " +
      "unlimited."),
  "file.delete.delay.ms": long(60_000, { min: 0, broker: "log.segment.delete.delay.ms" },
    "Delay, in ms, before the files of a deleted segment are removed."),

  // Segments.
  "segment.bytes": int(1_073_741_824, { min: 1_048_576, broker: "log.segment.bytes" },
    "Segment size, in bytes, at which a new segment is rolled."),
  "internal.segment.bytes": int(null, { internal: true },
    "For tests: a segment size below the normal minimum."),
  "segment.ms": long(604_800_000, { min: 1, broker: "log.roll.ms" },
    "Age, in ms, at which a segment is rolled even if it is not full."),
  "segment.jitter.ms": long(0, { min: 0, broker: "log.roll.jitter.ms" },
    "Maximum random time, in ms, by which a segment rolls early, so that not all roll at once."),
  "segment.index.bytes": int(10_485_760, { min: 4, broker: "log.index.size.max.bytes" },
    "Maximum size, in bytes, of a segment's index. A full index rolls the segment."),
  "index.interval.bytes": int(4096, { min: 0, broker: "log.index.interval.bytes" },
    "Bytes of records between two index entries."),
  "preallocate": boolean(false, { broker: "log.preallocate", noEffect: true },
    "Whether disk space for a new segment is preallocated."),

  // Records.
  "max.message.bytes": int(1_048_588, { min: 0, broker: "message.max.bytes" },
    "Maximum message size: the largest accepted record batch, in bytes, after compression."),
  "max.decompressed.message.bytes": int(2_147_483_639,
    { min: 1, max: 2_147_483_639, broker: "max.decompressed.message.bytes" },
    "Maximum size, in bytes, of a record after decompression."),
  "compression.type": string("producer",
    {
      oneOf: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"],
      broker: "compression.type",
    },
    "Compression of stored batches: as the producer sent them, uncompressed, or recompressed " +
      "with this codec."),
  "compression.gzip.level": int(-1, { validity: gzipLevel, broker: "compression.gzip.level" },
    "Compression level for gzip, 1 to 9; -1: the codec's default."),
  "compression.lz4.level": int(9,
    { min: 1, max: 17, broker: "compression.lz4.level", noEffect: true },
    "Compression level for lz4."),
  "compression.zstd.level": int(3, { min: -131_072, max: 22, broker: "compression.zstd.level" },
    "Compression level for zstd."),
  "message.timestamp.type": string("CreateTime",
    { oneOf: ["CreateTime", "LogAppendTime"], broker: "log.message.timestamp.type" },
    "Whether a record's timestamp is set by the producer or by the broker on append."),
  "message.timestamp.before.max.ms": long(NO_LIMIT,
    { min: 0, broker: "log.message.timestamp.before.max.ms" },
    "How far, in ms, a record's timestamp may be behind the broker's clock."),
  "message.timestamp.after.max.ms": long(3_600_000,
    { min: 0, broker: "log.message.timestamp.after.max.ms" },
    "How far, in ms, a record's timestamp may be ahead of the broker's clock."),

  // Safety.
  "min.insync.replicas": int(1, { min: 1, broker: "min.insync.replicas" },
    "Minimum number of in-sync replicas (ISR) for a write with acks=all to succeed."),
  "unclean.leader.election.enable": boolean(false, { broker: "unclean.leader.election.enable" },
    "Enables unclean leader election: an out-of-sync replica becomes leader if no other can. " +
      "This can lose acknowledged records."),
  "flush.messages": long(NO_LIMIT, { min: 1, broker: "log.flush.interval.messages" },
    "Number of records after which a partition is flushed to disk (fsync)."),
  "flush.ms": long(NO_LIMIT, { min: 0, broker: "log.flush.interval.ms" },
    "Maximum time, in ms, before records are flushed to disk (fsync)."),

  // Compaction.
  "min.cleanable.dirty.ratio": double(0.5,
    { min: 0, max: 1, broker: "log.cleaner.min.cleanable.ratio" },
    "Minimum dirty (uncompacted) fraction of a log before it is compacted."),
  "delete.retention.ms": long(86_400_000, { min: 0, broker: "log.cleaner.delete.retention.ms" },
    "How long, in ms, tombstones are retained in a compacted topic."),
  "min.compaction.lag.ms": long(0, { min: 0, broker: "log.cleaner.min.compaction.lag.ms" },
    "Minimum age, in ms, before a record can be compacted."),
  "max.compaction.lag.ms": long(NO_LIMIT, { min: 1, broker: "log.cleaner.max.compaction.lag.ms" },
    "Age, in ms, at which a record is compacted regardless of the dirty ratio."),

  // Replication.
  "leader.replication.throttled.replicas": list([], { validity: throttledReplicas },
    "Replicas whose replication is throttled on the leader, as partition:broker; * for all."),
  "follower.replication.throttled.replicas": list([], { validity: throttledReplicas },
    "Replicas whose replication is throttled on the follower, as partition:broker; * for all."),
  "errors.deadletterqueue.group.enable": boolean(false, {},
    "Whether share groups may write dead letters to this topic (KIP-1191)."),

  // Schema validation. Kafka does not have these keys, so they are listed only if they are set.
  "confluent.key.schema.validation": boolean(false, { internal: true },
    "Whether a key must carry the id of a schema that is registered under the topic's subject."),
  "confluent.value.schema.validation": boolean(false, { internal: true },
    "Whether a value must carry the id of a schema that is registered under the topic's subject."),
  "confluent.key.subject.name.strategy": string("TopicNameStrategy",
    { internal: true, validity: STRATEGY },
    "How schema validation derives the subject of a key."),
  "confluent.value.subject.name.strategy": string("TopicNameStrategy",
    { internal: true, validity: STRATEGY },
    "How schema validation derives the subject of a value."),

  // Tiered storage.
  "remote.storage.enable": boolean(false, {},
    "Enables tiered storage for the topic: see docs/operate/tiered_storage.md."),
  "remote.log.copy.disable": boolean(false, {}, "Stops uploads; remote segments stay readable."),
  "remote.log.delete.on.disable": boolean(false, {},
    "Allows disabling tiered storage, which deletes the remote segments."),
  "remote.copy.lag.ms": long(0, { min: -1, broker: "log.remote.copy.lag.ms" },
    "Age, in ms, at which a closed segment is uploaded; -1: the local retention time."),
  "remote.copy.lag.bytes": long(-1,
    { min: -1, broker: "log.remote.copy.lag.bytes" },
    "Bytes after a closed segment at which it is uploaded; -1: the local retention size."),
  "local.retention.ms": long(-2, { min: -2, broker: "log.local.retention.ms" },
    "Local retention time, in ms, of a tiered topic; -2: retention.ms."),
  "local.retention.bytes": long(-2, { min: -2, broker: "log.local.retention.bytes" },
    "Local retention size, in bytes, of a tiered partition; -2: retention.bytes."),
});
