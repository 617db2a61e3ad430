// Images of a cluster for tests, from as little as a test wants to say.

import { epoch, type NodeId, nodeId, type Uuid, uuidFromBytes } from "@odradek/base";
import {
  type BrokerImage,
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  EMPTY_IMAGE,
  EXTENSIONS_FEATURE,
  METADATA_VERSION,
  type PartitionImage,
  PersistentMap,
} from "@odradek/metadata";

/** The same id for the same number, from 1. */
export function testUuid(number: number): Uuid {
  const bytes = new Uint8Array(16);
  new DataView(bytes.buffer).setUint32(0, 0x01000000 + number);
  return uuidFromBytes(bytes);
}

export interface PartitionSketch {
  readonly partition?: number;
  readonly replicas?: readonly number[];
  /** All replicas if absent. */
  readonly isr?: readonly number[];
  readonly adding?: readonly number[];
  /** The first replica if absent. */
  readonly leader?: number;
  readonly leaderEpoch?: number;
  readonly directories?: readonly Uuid[];
  readonly eligibleLeaderReplicas?: readonly number[];
  readonly lastKnownElr?: readonly number[];
}

export function partitionImage(draft: PartitionSketch = {}): PartitionImage {
  const replicas = (draft.replicas ?? [1]).map(nodeId);
  return {
    partition: draft.partition ?? 0,
    replicas,
    isr: draft.isr?.map(nodeId) ?? replicas,
    adding: (draft.adding ?? []).map(nodeId),
    removing: [],
    leader: nodeId(draft.leader ?? replicas[0] ?? -1),
    leaderEpoch: epoch(draft.leaderEpoch ?? 0),
    partitionEpoch: 0,
    isRecovering: false,
    directories: draft.directories ?? [],
    eligibleLeaderReplicas: (draft.eligibleLeaderReplicas ?? []).map(nodeId),
    lastKnownElr: (draft.lastKnownElr ?? []).map(nodeId),
  };
}

export interface BrokerSketch {
  readonly id: number;
  /** By listener. `PLAINTEXT` on `b<id>:9092` if absent. */
  readonly endpoints?: Readonly<Record<string, { readonly host: string; readonly port: number }>>;
  readonly rack?: string | null;
  readonly epoch?: number;
  /** None are known if absent. */
  readonly directories?: readonly Uuid[];
  readonly isFenced?: boolean;
  readonly isInControlledShutdown?: boolean;
  /** Whether it has registered without this project's extensions. */
  readonly isKafka?: boolean;
}

export function brokerImage(draft: BrokerSketch): BrokerImage {
  const endpoints = draft.endpoints ?? { PLAINTEXT: { host: `b${draft.id}`, port: 9092 } };
  return {
    id: nodeId(draft.id),
    epoch: draft.epoch ?? 0,
    incarnationId: testUuid(1000 + draft.id),
    endpoints: Object.entries(endpoints).map(([name, { host, port }]) => ({
      name,
      host,
      port,
      securityProtocol: 0,
    })),
    features: new Map(draft.isKafka === true ? [] : [[EXTENSIONS_FEATURE, { min: 0, max: 1 }]]),
    rack: draft.rack ?? null,
    isFenced: draft.isFenced ?? false,
    isInControlledShutdown: draft.isInControlledShutdown ?? false,
    directories: draft.directories ?? [],
    cordonedDirectories: null,
  };
}

export interface TopicDraft {
  readonly name: string;
  readonly id: Uuid;
  /** One on broker 1 if absent. */
  readonly partitions?: readonly PartitionSketch[];
  readonly configs?: Readonly<Record<string, string>>;
}

/** Drafts topic `t` with these partitions. Its id is `testUuid(1)`. */
export function testTopic(...partitions: readonly PartitionSketch[]): TopicDraft {
  return { name: "t", id: testUuid(1), partitions };
}

export interface ImageDraft {
  readonly topics?: readonly TopicDraft[];
  /** Broker 1 if absent. */
  readonly brokers?: readonly BrokerSketch[];
  readonly endOffset?: number;
  /** Level of `metadata.version`. */
  readonly level?: number;
}

export function clusterImage(draft: ImageDraft = {}): ClusterImage {
  const topics = draft.topics ?? [];
  const brokers = (draft.brokers ?? [{ id: 1 }]).map(brokerImage);
  return {
    ...EMPTY_IMAGE,
    endOffset: draft.endOffset ?? 1,
    features: new Map(draft.level === undefined ? [] : [[METADATA_VERSION, draft.level]]),
    brokers: new Map<NodeId, BrokerImage>(brokers.map((broker) => [broker.id, broker])),
    topics: PersistentMap.from(topics.map(({ id, name, partitions = [{}] }) => {
      const images = partitions.map((one, partition) => partitionImage({ partition, ...one }));
      return [id, { id, name, partitions: images }];
    })),
    topicIds: PersistentMap.from(topics.map(({ id, name }) => [name, id])),
    configs: PersistentMap.from(
      topics.flatMap(({ name, configs }) =>
        configs === undefined
          ? []
          : [[configKey(CONFIG_RESOURCE.topic, name), new Map(Object.entries(configs))] as const]
      ),
    ),
  };
}
