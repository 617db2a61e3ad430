// Groups of consumers, classic and new, their coordinator, and the offsets that they commit.

import { INT_MAX, boolean, int, list, long, short, string, table } from "../definition.ts";

export const GROUPS = table({
  // The group coordinator.
  "group.coordinator.rebalance.protocols": list(["classic", "consumer", "streams"],
    { oneOf: ["consumer", "classic", "share", "streams"] },
    "Enabled group protocols. The classic protocol is always enabled."),
  "group.coordinator.threads": int(4, { min: 1, importance: "high", noEffect: true },
    "Group coordinator threads; the reactors do this work."),
  "group.coordinator.background.threads": int(2, { min: 1, importance: "high", noEffect: true },
    "Background threads of the group coordinator."),
  "group.coordinator.append.linger.ms": int(-1, { min: -1 },
    "How long, in ms, the group coordinator batches records before it writes them; -1: automatic."),
  "group.coordinator.cached.buffer.max.bytes": int(1_048_588,
    { min: 524_288, scope: "both", noEffect: true },
    "Largest write buffer, in bytes, that the group coordinator reuses."),

  // Offsets.
  "offsets.topic.num.partitions": int(50, { min: 1, importance: "high" },
    "Partition count of `__consumer_offsets`. Do not change it once the topic exists."),
  "offsets.topic.replication.factor": short(3, { min: 1, importance: "high" },
    "Replication factor of `__consumer_offsets`. If unset, the topic starts with one replica " +
      "per broker, up to the default, and gains replicas as brokers join."),
  "offsets.topic.segment.bytes": int(104_857_600, { min: 1, importance: "high" },
    "Segment size, in bytes, of `__consumer_offsets`. Small segments speed up compaction and " +
      "loading."),
  "offsets.topic.compression.codec": int(0, { importance: "high" },
    "Numeric id of the compression codec of `__consumer_offsets`; 0: none."),
  "offsets.load.buffer.size": int(5_242_880, { min: 1, importance: "high" },
    "Read size, in bytes, for loading groups. A larger batch is still read whole."),
  "offsets.commit.timeout.ms": int(5000, { min: 1, importance: "high" },
    "How long, in ms, an offset commit may wait for replication."),
  "offsets.retention.minutes": int(10_080, { min: 1, importance: "high" },
    "How long, in minutes, the committed offsets of an empty group are retained. While it is " +
      "unset, an offset is also kept for up to a year if its next record is retained."),
  "offsets.retention.check.interval.ms": long(600_000, { min: 1, importance: "high" },
    "How often, in ms, the coordinator checks for expired offsets."),
  "offset.metadata.max.bytes": int(4096, { importance: "high" },
    "Maximum size, in bytes, of the metadata string of a committed offset."),

  // Classic groups.
  "group.initial.rebalance.delay.ms": int(3000, {},
    "How long, in ms, an empty group waits for more members before its first rebalance; at " +
      "least 20."),
  "group.min.session.timeout.ms": int(6000, {},
    "Minimum session timeout, in ms, that a member may request."),
  "group.max.session.timeout.ms": int(1_800_000, {},
    "Maximum session timeout, in ms, that a member may request."),
  "group.max.size": int(INT_MAX, { min: 1 }, "Maximum number of members in a classic group."),

  // Consumer groups (KIP-848).
  "group.consumer.session.timeout.ms": int(45_000, { min: 1 },
    "Time without a heartbeat, in ms, after which a member is removed."),
  "group.consumer.min.session.timeout.ms": int(45_000, { min: 1 },
    "Minimum session timeout, in ms, in a group's config."),
  "group.consumer.max.session.timeout.ms": int(60_000, { min: 1 },
    "Maximum session timeout, in ms, in a group's config."),
  "group.consumer.heartbeat.interval.ms": int(5000, { min: 1 },
    "Heartbeat interval of members, in ms."),
  "group.consumer.min.heartbeat.interval.ms": int(5000, { min: 1 },
    "Minimum heartbeat interval, in ms, in a group's config."),
  "group.consumer.max.heartbeat.interval.ms": int(15_000, { min: 1 },
    "Maximum heartbeat interval, in ms, in a group's config."),
  "group.consumer.assignment.interval.ms": int(1000, { min: 0, scope: "both" },
    "Minimum time, in ms, between two assignments of a group."),
  "group.consumer.min.assignment.interval.ms": int(0, { min: 0 },
    "Minimum assignment interval, in ms, in a group's config."),
  "group.consumer.max.assignment.interval.ms": int(15_000, { min: 0 },
    "Maximum assignment interval, in ms, in a group's config."),
  "group.consumer.max.size": int(INT_MAX, { min: 1 },
    "Maximum number of members in a consumer group."),
  "group.consumer.assignors": list(["uniform", "range"], {},
    "Server-side partition assignors, of `uniform`, `range` and `rack-aware`; the first is the " +
      "default."),
  "group.consumer.assignor.offload.enable": boolean(true, { internal: true, noEffect: true },
    "Whether assignments are computed in the background; large ones always are."),
  "group.consumer.migration.policy": string("bidirectional",
    { oneOf: ["DISABLED", "DOWNGRADE", "UPGRADE", "BIDIRECTIONAL"], anyCase: true },
    "Whether a non-empty group may migrate between the classic and consumer protocols, and in " +
      "which direction."),
  "group.consumer.regex.refresh.interval.ms": int(600_000,
    { min: 10_000, internal: true },
    "How often, in ms, regex subscriptions are resolved again."),
});
