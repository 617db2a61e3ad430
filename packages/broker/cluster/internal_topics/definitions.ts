// The topics that brokers keep for themselves, and how each is made. The state of coordinators is
// in them, so they are to outlive a broker: three replicas each. A replication factor that somebody
// has set is taken literally; else a small cluster begins with what there is, and `growth.ts` adds
// the rest as brokers join.

import { type BrokerImage, type ClusterImage, isActive, isCordoned } from "@odradek/metadata";
import type { BrokerConfigName, ResolvedConfig } from "@odradek/metadata/configs/mod";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";

type KeyOf<Suffix extends string> = BrokerConfigName & `${string}.${Suffix}`;

/** The keys that each is made by. */
export interface InternalTopic {
  readonly name: string;
  /** Absent: one partition. */
  readonly partitions?: KeyOf<"num.partitions">;
  readonly replicationFactor: KeyOf<"replication.factor">;
  readonly segmentBytes: KeyOf<"segment.bytes">;
  /** Absent: that of the cluster counts. */
  readonly inSyncMin?: KeyOf<"min.isr">;
  readonly settings: Readonly<Record<string, string>>;
}

export const OFFSETS_TOPIC: InternalTopic = {
  name: "__consumer_offsets",
  partitions: "offsets.topic.num.partitions",
  replicationFactor: "offsets.topic.replication.factor",
  segmentBytes: "offsets.topic.segment.bytes",
  settings: { "cleanup.policy": "compact", "compression.type": "producer" },
};

export const TRANSACTIONS_TOPIC: InternalTopic = {
  name: "__transaction_state",
  partitions: "transaction.state.log.num.partitions",
  replicationFactor: "transaction.state.log.replication.factor",
  segmentBytes: "transaction.state.log.segment.bytes",
  inSyncMin: "transaction.state.log.min.isr",
  settings: {
    "cleanup.policy": "compact",
    "compression.type": "uncompressed",
    "unclean.leader.election.enable": "false",
  },
};

export const SHARE_STATE_TOPIC: InternalTopic = {
  name: "__share_group_state",
  partitions: "share.coordinator.state.topic.num.partitions",
  replicationFactor: "share.coordinator.state.topic.replication.factor",
  segmentBytes: "share.coordinator.state.topic.segment.bytes",
  inSyncMin: "share.coordinator.state.topic.min.isr",
  settings: { "cleanup.policy": "delete", "compression.type": "producer", "retention.ms": "-1" },
};

export const INTERNAL_TOPICS: readonly InternalTopic[] = [
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
  SHARE_STATE_TOPIC,
];

const BY_NAME = new Map(INTERNAL_TOPICS.map((topic) => [topic.name, topic]));

export function internalTopic(name: string): InternalTopic | undefined {
  return BY_NAME.get(name);
}

const REGISTRY_TOPIC: InternalTopic = {
  name: SCHEMAS_TOPIC,
  replicationFactor: "odradek.schema.registry.topic.replication.factor",
  segmentBytes: "odradek.schema.registry.topic.segment.bytes",
  inSyncMin: "odradek.schema.registry.topic.min.isr",
  settings: {
    "cleanup.policy": "compact",
    "unclean.leader.election.enable": "false",
    // A schema id that a power loss took back would be given to another schema.
    "flush.messages": "1",
    // These apply only if the cleanup policy is changed by mistake.
    "retention.ms": "-1",
    "retention.bytes": "-1",
  },
};

/**
 * The topics that this broker creates and adds replicas to. The registry's is not internal, since
 * clients may write to it, and is left alone unless the registry is enabled: another may own it.
 */
export function managedTopics(config: ResolvedConfig): readonly InternalTopic[] {
  const hasRegistry = Boolean(config.value("odradek.schema.registry.listener"));
  return hasRegistry ? [...INTERNAL_TOPICS, REGISTRY_TOPIC] : INTERNAL_TOPICS;
}

export interface NewInternalTopic {
  readonly numPartitions: number;
  readonly replicationFactor: number;
  readonly settings: ReadonlyMap<string, string>;
}

/** As one that is made now. */
export function newInternalTopic(
  topic: InternalTopic,
  { config, image }: { readonly config: ResolvedConfig; readonly image: ClusterImage },
): NewInternalTopic {
  const replicationFactor = config.isSet(topic.replicationFactor)
    ? Number(config.value(topic.replicationFactor))
    : Math.max(1, replicasPossible(topic, { config, image }));
  const settings = new Map(Object.entries(topic.settings));
  settings.set("segment.bytes", String(config.value(topic.segmentBytes)));
  const { inSyncMin: key } = topic;
  if (key !== undefined) {
    // With fewer replicas a minimum of two would let one that is away stop everything.
    const isWhole = config.isSet(key) || replicationFactor >= replicasWanted(topic, config);
    settings.set("min.insync.replicas", isWhole ? String(config.value(key)) : "1");
  }
  const numPartitions = topic.partitions === undefined ? 1 : Number(config.value(topic.partitions));
  return { numPartitions, replicationFactor, settings };
}

/** How many each partition is to have, where nobody has set anything. */
export function replicasWanted(topic: InternalTopic, config: ResolvedConfig): number {
  return Number(config.value(topic.replicationFactor));
}

/** As many of them as there are brokers for. */
export function replicasPossible(
  topic: InternalTopic,
  { config, image }: { readonly config: ResolvedConfig; readonly image: ClusterImage },
): number {
  return Math.min(replicasWanted(topic, config), openBrokers(image).length);
}

/** Those that live and take new replicas. */
export function openBrokers({ brokers }: ClusterImage): BrokerImage[] {
  return [...brokers.values()].filter((broker) => isActive(broker) && !isCordoned(broker));
}
