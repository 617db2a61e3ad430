// All state that Odradek adds to Kafka's metadata. It is stored in configs, so Kafka and older
// releases can replay the metadata log. This table determines which keys are hidden, which nodes
// may register, and what the rollback check reports. See "Add extension state" in CONTRIBUTING.md.

import { TEXT_CODEC, UUID_CODEC } from "./codec.ts";
import {
  BROKER_IDS_CODEC,
  DETACHED_TOPIC_CODEC,
  FENCE_CODEC,
  ID_RANGES_CODEC,
  LINK_CODEC,
  MIRROR_CODEC,
  MOVES_CODEC,
  POLICIES_CODEC,
  PREFIXES_CODEC,
  QUOTA_CODEC,
  UNCOPIED_GROUPS_CODEC,
} from "./formats.ts";
import type { StateKind } from "./kind.ts";

/** Keys with these prefixes are hidden even if no row has them: a newer release wrote them. */
export const RESERVED_PREFIXES: readonly string[] = ["odradek.mirroring.", "odradek.extension."];

export const EXTENSION_STATE = {
  /** Part of the key of each remote object of a tiered topic. */
  tieringId: {
    resource: "topic",
    key: "odradek.tiering.id",
    access: "hidden",
    codec: UUID_CODEC,
    version: 1,
    requires: { level: 2, roles: ["broker", "controller"], condition: "is tiered" },
    rollback: {
      effect: "blocks",
      code: "tiered-topic",
      noun: "tiered topic",
      problem: "Kafka cannot read the remote segments of",
      remedy:
        "Copy the records that you need to an untiered topic. Then set " +
        "remote.storage.enable=false and remote.log.delete.on.disable=true, which deletes the " +
        "remote data",
    },
    ifUnreadable: {
      effect: "The topic is offline, and its objects are kept",
      repair: "set it to the id in the topic's object keys, and restart its brokers",
    },
  },
  /** Prefixes whose objects must be deleted. The key ends with the first one's tiering id. */
  sweep: {
    resource: "cluster",
    key: "odradek.tiered.sweep.",
    access: "hidden",
    codec: PREFIXES_CODEC,
    version: 1,
    rollback: {
      effect: "warns",
      code: "odradek-config",
      problem: "Kafka does not delete the remaining objects of formerly tiered topics",
      remedy: "Wait until `odradek tiered status` shows none awaiting deletion",
    },
    ifUnreadable: {
      effect: "The objects that it lists are not deleted",
      repair: "delete it, which leaves those objects in the store",
    },
  },
  /** Marks an incomplete copy, and describes its source to users. */
  copySource: {
    resource: "topic",
    key: "odradek.copy.source",
    access: "hidden",
    codec: TEXT_CODEC,
    version: 1,
    requires: { level: 3, roles: ["broker"], condition: "is being restored" },
    rollback: {
      effect: "blocks",
      code: "incomplete-restore",
      noun: "topic",
      problem: "Kafka would serve the partly restored logs of",
      remedy: "Let `odradek restore` finish, run it again if it has stopped, or delete the topics",
    },
  },
  /** Marks a read-only mirror. */
  mirror: {
    resource: "topic",
    key: "odradek.mirroring.source",
    access: "hidden",
    codec: MIRROR_CODEC,
    version: 1,
    requires: { level: 4, roles: ["broker", "controller"], condition: "is a mirror" },
    rollback: {
      effect: "blocks",
      code: "mirror",
      noun: "mirrored topic",
      problem: "Kafka would accept writes to",
      remedy:
        "Run `odradek mirror promote NAME`, or `odradek mirror failover NAME` " +
        "if the source is lost",
    },
    ifUnreadable: {
      effect: "The topic stays read-only, and does not follow its source",
      repair: "delete it, which makes the topic writable",
    },
  },
  /** Marks a topic that rejects producers during a switch or a resync. */
  fence: {
    resource: "topic",
    key: "odradek.extension.fence",
    access: "hidden",
    codec: FENCE_CODEC,
    version: 1,
    requires: { level: 5, roles: ["broker", "controller"], condition: "is fenced" },
    rollback: {
      effect: "blocks",
      code: "mirror",
      noun: "fenced topic",
      problem: "Kafka would accept writes to",
      remedy: "Complete `odradek mirror reverse`, or run `odradek mirror unfence`",
    },
    ifUnreadable: {
      effect: "The topic stays read-only, and is not truncated",
      repair: "delete it, which makes the topic writable",
    },
  },
  /** The key ends with the link's name. A link can create a mirror at any time. */
  link: {
    resource: "cluster",
    key: "odradek.mirroring.link.",
    access: "hidden",
    codec: LINK_CODEC,
    version: 1,
    rollback: {
      effect: "blocks",
      code: "mirror",
      noun: "mirror link",
      problem: "Kafka cannot run",
      remedy: "Promote the link's topics, and then run `odradek mirror delete NAME`",
    },
    ifUnreadable: {
      effect: "The link copies nothing, and its topics stay read-only",
      repair: "delete it, and then run `odradek mirror create` again or `odradek mirror failover`",
    },
  },
  /** The key ends with `<link>.<topic>`. */
  detachedTopic: {
    resource: "cluster",
    key: "odradek.mirroring.detached.",
    access: "hidden",
    codec: DETACHED_TOPIC_CODEC,
    version: 1,
    rollback: { effect: "none", reason: "It is deleted with its link" },
    ifUnreadable: {
      effect: "The link treats the topic as promoted",
      repair: "exclude the topic from the link, and delete the key",
    },
  },
  /** A quota that a link has created. The key ends with `<link>.<quota>`. */
  mirroredQuota: {
    resource: "cluster",
    key: "odradek.mirroring.quota.",
    access: "hidden",
    codec: QUOTA_CODEC,
    version: 1,
    rollback: { effect: "none", reason: "It is deleted with its link" },
    ifUnreadable: {
      effect: "The link does not change the quota",
      repair: "delete it, which makes the quota a local one",
    },
  },
  /** The groups that a link cannot copy. The key ends with `<link>.<offsets partition>`. */
  uncopiedGroups: {
    resource: "cluster",
    key: "odradek.mirroring.groups.",
    access: "hidden",
    codec: UNCOPIED_GROUPS_CODEC,
    version: 1,
    rollback: { effect: "none", reason: "It is deleted with its link" },
    ifUnreadable: {
      effect: "A failover cannot name the groups that it lists",
      repair: "delete it, and the link writes it again",
    },
  },
  /** The producer ids that this cluster issued before each jump to a new range. */
  issuedProducerIds: {
    resource: "cluster",
    key: "odradek.mirroring.producer.ids",
    access: "hidden",
    codec: ID_RANGES_CODEC,
    version: 1,
    rollback: { effect: "none", reason: "Kafka continues from the last ProducerIdsRecord" },
    ifUnreadable: {
      effect: "No link can be created, and all earlier producer ids count as issued here",
      repair: "delete it, and restart this cluster's producers before a promotion",
    },
  },
  /** Marks a topic whose compaction was disabled. The key ends with its id, or with `all`. */
  formerCompaction: {
    resource: "cluster",
    key: "odradek.mirroring.compacted.",
    access: "hidden",
    codec: TEXT_CODEC,
    version: 1,
    rollback: {
      effect: "warns",
      code: "odradek-config",
      problem: "Kafka lists the marks of formerly compacted topics as sensitive broker defaults",
      remedy:
        "After the rollback, delete the cluster-wide broker configs odradek.mirroring.compacted.*",
    },
  },
  /** Marks a cluster-wide `min.insync.replicas=1` that a client has set. */
  chosenMinIsr: {
    resource: "cluster",
    key: "odradek.extension.chosen.min.isr",
    access: "hidden",
    codec: TEXT_CODEC,
    version: 1,
    rollback: { effect: "none", reason: "Kafka always applies the cluster's value" },
  },
  /** The creation time, in ms, of a topic that awaits the other brokers of a new cluster. */
  earlyTopic: {
    resource: "topic",
    key: "odradek.extension.early.topic",
    access: "hidden",
    codec: TEXT_CODEC,
    version: 1,
    rollback: { effect: "none", reason: "The topic keeps the replicas that it has" },
  },
  /** The reassignments and throttles that continuous balancing has started. */
  balancerMoves: {
    resource: "cluster",
    key: "odradek.balancing.state",
    access: "kept",
    codec: MOVES_CODEC,
    version: 1,
    rollback: {
      effect: "blocks",
      code: "balancing",
      problem: "Continuous balancing has unfinished moves, whose throttles Kafka would not remove",
      remedy: "Set odradek.balancing.enable=false, and wait until the moves have completed",
    },
    ifUnreadable: {
      effect: "The balancer skips the invalid entries",
      repair: "delete it, and remove any throttles that remain",
    },
  },
  maintenance: {
    resource: "cluster",
    key: "odradek.maintenance.brokers",
    access: "kept",
    codec: BROKER_IDS_CODEC,
    version: 1,
    rollback: {
      effect: "warns",
      code: "odradek-config",
      problem: "A Kafka controller elects brokers that are in maintenance mode",
      remedy: "End it with `odradek maintenance`",
    },
    ifUnreadable: {
      effect: "Only its valid entries are in maintenance mode",
      repair: "set it to a list of broker ids, or delete it",
    },
  },
  /** The balances and decommissions that have neither completed nor been cancelled. */
  operations: {
    resource: "cluster",
    key: "odradek.operations",
    access: "kept",
    codec: TEXT_CODEC,
    version: 1,
    rollback: { effect: "none", reason: "Only the commands and the console read it" },
  },
  topicPolicies: {
    resource: "cluster",
    key: "odradek.topic.policies",
    access: "kept",
    codec: POLICIES_CODEC,
    version: 1,
    rollback: {
      effect: "warns",
      code: "odradek-config",
      problem: "Kafka does not enforce odradek.topic.policies",
      remedy: "Protect the topics with ACLs or policy classes",
    },
    ifUnreadable: { effect: "These policies are not enforced", repair: "set it again" },
  },
  shareGroupConfigs: {
    resource: "group",
    key: "odradek.share.",
    access: "ordinary",
    codec: TEXT_CODEC,
    version: 1,
    rollback: {
      effect: "warns",
      code: "odradek-config",
      noun: "group",
      problem: "Kafka ignores the odradek.* configs of",
      remedy: "Delete them first: it may drop them, or reject other config changes of the group",
    },
  },
  schemaValidation: {
    resource: "topic",
    key: "confluent.",
    access: "ordinary",
    codec: TEXT_CODEC,
    version: 1,
    rollback: {
      effect: "warns",
      code: "odradek-config",
      noun: "topic",
      problem: "Kafka validates no schemas, and ignores the confluent.* configs of",
      remedy: "Delete them first: it may drop them, or reject other config changes of the topic",
    },
  },
} as const satisfies Record<string, StateKind>;

export const STATE_KINDS: readonly StateKind[] = Object.values(EXTENSION_STATE);

/** The level of the feature `odradek.extensions` that this release implements. */
export const EXTENSIONS_LEVEL: number = Math.max(
  ...STATE_KINDS.map(({ requires }) => requires?.level ?? 0),
);
