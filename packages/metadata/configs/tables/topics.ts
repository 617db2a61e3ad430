// How topics come and go, how safe they are, and how followers copy them. What a topic may set for
// itself is in topic_keys.ts.

import { NO_LIMIT, boolean, int, javaClass, long, string, table } from "../definition.ts";

export const TOPICS = table({
  // Creation and deletion.
  "auto.create.topics.enable": boolean(true, { importance: "high" },
    "Whether a topic is created automatically when a client first requests its metadata."),
  "delete.topic.enable": boolean(true, { importance: "high" }, "Whether topics may be deleted."),
  "num.partitions": int(1, { min: 1 }, "Default partition count of a new topic."),
  "default.replication.factor": int(1, {},
    "Default replication factor of a new topic. If it is unset, a topic gets one replica per " +
      "registered broker, up to three."),
  "create.topic.policy.class.name": javaClass(null, { importance: "low" },
    "Java policy class that validates new topics. Rejected if set."),
  "alter.config.policy.class.name": javaClass(null, { importance: "low" },
    "Java policy class that validates config changes. Rejected if set."),

  // Safety.
  "min.insync.replicas": int(1, { min: 1, importance: "high", scope: "both" },
    "Minimum number of in-sync replicas (ISR) for a write with acks=all to succeed. If it is " +
      "unset, a topic that gets three replicas or more is given its own value of 2."),
  "unclean.leader.election.enable": boolean(false, { importance: "high", scope: "both" },
    "Enables unclean leader election: an out-of-sync replica becomes leader if no other can. " +
      "This can lose acknowledged records."),

  // Followers.
  "replica.lag.time.max.ms": long(30_000, { importance: "high" },
    "Time, in ms, after which a follower that has not caught up is removed from the ISR."),
  "replica.fetch.wait.max.ms": int(500, { importance: "high" },
    "Maximum time, in ms, that a follower's fetch request waits for new records."),
  "replica.fetch.min.bytes": int(1, { importance: "high" },
    "Bytes at which a leader responds to a follower's fetch before replica.fetch.wait.max.ms " +
      "elapses."),
  "replica.fetch.max.bytes": int(1_048_576, { min: 0 },
    "Maximum bytes per partition in a follower's fetch. A larger batch is still sent whole. " +
      "Unless it is set, a partition with bulk traffic may fill the response."),
  "replica.fetch.response.max.bytes": int(10_485_760, { min: 0 },
    "Maximum bytes in a follower's fetch response. A larger batch is still sent whole. " +
      "The default is lowered if the responses of all leaders would not fit into memory."),
  "replica.fetch.backoff.ms": int(1000, { min: 0 },
    "Backoff, in ms, after a follower fails to fetch a partition."),
  "replica.socket.timeout.ms": int(30_000, { importance: "high" },
    "Timeout, in ms, of a follower's request to its leader."),
  "replica.socket.receive.buffer.bytes": int(65_536, { importance: "high", noEffect: true },
    "Receive buffer, in bytes, of replication sockets; the kernel sizes it."),
  "replica.high.watermark.checkpoint.interval.ms": long(5000, { importance: "high" },
    "Maximum interval, in ms, between checkpoints of the high watermarks. See " +
      "log.flush.offset.checkpoint.interval.ms."),
  "replica.selector.class": string(null, {},
    "Enables follower fetching: with Kafka's RackAwareReplicaSelector, a consumer fetches " +
      "from a replica in its own rack. If unset, it fetches from the leader."),
  "num.replica.fetchers": int(1, { min: 1, importance: "high", scope: "both", noEffect: true },
    "Number of replica fetchers per source broker."),
  "follower.fetch.last.tiered.offset.enable": boolean(true, { scope: "both" },
    "Whether an empty follower copies only the records that are not uploaded. False in Kafka."),

  // Throttles, set while the cluster runs.
  "leader.replication.throttled.rate": long(NO_LIMIT, { min: 0, scope: "both", internal: true },
    "Replication throttle, in bytes per second, for throttled replicas that this broker leads."),
  "follower.replication.throttled.rate": long(NO_LIMIT, { min: 0, scope: "both", internal: true },
    "Replication throttle, in bytes per second, for throttled replicas that this broker follows."),
  "replica.alter.log.dirs.io.max.bytes.per.second": long(NO_LIMIT,
    { min: 0, scope: "both", internal: true },
    "Bytes per second for moving replicas between directories of this broker."),
  "replication.quota.window.num": int(11, { min: 1, importance: "low" },
    "Number of samples over which replication throttles are measured."),
  "replication.quota.window.size.seconds": int(1, { min: 1, importance: "low" },
    "Length, in seconds, of a replication throttle sample."),
  "alter.log.dirs.replication.quota.window.num": int(11,
    { min: 1, importance: "low", noEffect: true },
    "Number of samples for the throttle on moves between log directories."),
  "alter.log.dirs.replication.quota.window.size.seconds": int(1,
    { min: 1, importance: "low", noEffect: true },
    "Length, in seconds, of a sample for the throttle on moves between log directories."),
});
