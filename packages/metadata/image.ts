// The image holds all metadata of a cluster at one offset of the metadata log. It is immutable:
// each record makes a new version, which shares all unchanged parts with the one before.
// Controllers decide on it, and brokers follow it.

import type { Epoch, NodeId, Uuid } from "@odradek/base";
import type { DelegationTokenRecord } from "@odradek/protocol/schemas/metadata/mod";
import type { AclImage } from "./access/acls.ts";
import type { ScramUserRecords } from "./access/scram_users.ts";
import { PersistentMap } from "./persistent_map.ts";
import type { ClientQuotaImages } from "./quotas/client_quotas.ts";

export interface PartitionImage {
  readonly partition: number;
  /** All replicas, the preferred leader first. */
  readonly replicas: readonly NodeId[];
  /** The in-sync replicas. */
  readonly isr: readonly NodeId[];
  /** Replicas that a reassignment adds. */
  readonly adding: readonly NodeId[];
  /** Replicas that a reassignment removes. */
  readonly removing: readonly NodeId[];
  /** -1: the partition has no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: Epoch;
  /** Grows by one with every change. */
  readonly partitionEpoch: number;
  /**
   * Whether the leader was elected uncleanly and has not confirmed its log yet. Without a leader
   * and an ELR, it also marks that the last in-sync replica has crashed.
   */
  readonly isRecovering: boolean;
  /** The log directory of each replica, in the order of `replicas` (KIP-858). */
  readonly directories: readonly Uuid[];
  /** Replicas that are not in sync, but have all committed records (KIP-966). */
  readonly eligibleLeaderReplicas: readonly NodeId[];
  /** The last in-sync replica, if there is none now (KIP-966). */
  readonly lastKnownElr: readonly NodeId[];
}

/** The leader recovery states in records and requests (KIP-704): see `isRecovering`. */
export const RECOVERED = 0;
export const RECOVERING = 1;

export interface TopicImage {
  readonly id: Uuid;
  readonly name: string;
  /** All partitions; the index is the partition's number. */
  readonly partitions: readonly PartitionImage[];
}

export interface EndpointImage {
  /** The listener's name. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

/** The lowest and highest level of a feature that a node supports. */
export interface SupportedRange {
  readonly min: number;
  readonly max: number;
}

export interface BrokerImage {
  readonly id: NodeId;
  /** The offset of its registration record. */
  readonly epoch: number;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  readonly features: ReadonlyMap<string, SupportedRange>;
  readonly rack: string | null;
  readonly isFenced: boolean;
  readonly isInControlledShutdown: boolean;
  readonly directories: readonly Uuid[];
  /** Directories that take no new replicas (KIP-1066); null: the broker has not reported any. */
  readonly cordonedDirectories: readonly Uuid[] | null;
}

export interface ControllerImage {
  readonly id: NodeId;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  readonly features: ReadonlyMap<string, SupportedRange>;
}

/** All metadata of a cluster at one offset. */
export interface ClusterImage {
  /** The image contains all records of the metadata log below this offset. */
  readonly endOffset: number;
  /** Leader epoch of the last record in the image. */
  readonly epoch: number;
  /** Topics by id. */
  readonly topics: PersistentMap<TopicImage>;
  /** Topic ids by name. */
  readonly topicIds: PersistentMap<Uuid>;
  readonly brokers: ReadonlyMap<NodeId, BrokerImage>;
  readonly controllers: ReadonlyMap<NodeId, ControllerImage>;
  /** The quorum's finalized `kraft.version`: 1 if its voters can change (KIP-853). */
  readonly kraftVersion: number;
  /** Finalized levels by feature; features at level 0 are absent. */
  readonly features: ReadonlyMap<string, number>;
  /** Configuration values by key, by `configKey` of their resource. */
  readonly configs: PersistentMap<ReadonlyMap<string, string>>;
  /** The first producer id that is not allocated to a broker. */
  readonly nextProducerId: number;
  /** ACLs by id. */
  readonly acls: PersistentMap<AclImage>;
  readonly scramUsers: ScramUserRecords;
  readonly clientQuotas: ClientQuotaImages;
  /** Delegation tokens by id. */
  readonly delegationTokens: PersistentMap<DelegationTokenRecord>;
}

export const EMPTY_IMAGE: ClusterImage = {
  endOffset: 0,
  epoch: 0,
  topics: PersistentMap.empty(),
  topicIds: PersistentMap.empty(),
  brokers: new Map(),
  controllers: new Map(),
  kraftVersion: 0,
  features: new Map(),
  configs: PersistentMap.empty(),
  nextProducerId: 0,
  acls: PersistentMap.empty(),
  scramUsers: PersistentMap.empty(),
  clientQuotas: PersistentMap.empty(),
  delegationTokens: PersistentMap.empty(),
};

/** Types of resources that have a configuration, with their numbers in DescribeConfigs. */
export const CONFIG_RESOURCE = {
  topic: 2,
  broker: 4,
  clientMetrics: 16,
  group: 32,
} as const;

/** The key of a resource in `ClusterImage.configs`; the cluster default of brokers has no name. */
export function configKey(resourceType: number, name: string): string {
  return `${resourceType} ${name}`;
}

/** The topic with a name; undefined: there is none. */
export function topicNamed(image: ClusterImage, name: string): TopicImage | undefined {
  const id = image.topicIds.get(name);
  return id === undefined ? undefined : image.topics.get(id);
}

/**
 * The number of in-sync replicas that writes require: `wanted`, which is `min.insync.replicas`, or
 * all replicas if there are fewer. Replicas that are being added do not count, since writers would
 * otherwise have to wait for their first copy.
 */
export function inSyncMinOf({ replicas, adding }: PartitionImage, wanted: number): number {
  return Math.min(wanted, Math.max(1, replicas.length - adding.length));
}

/** Whether a broker can lead partitions: it is neither fenced nor shutting down. */
export function isActive(broker: BrokerImage): boolean {
  return !broker.isFenced && !broker.isInControlledShutdown;
}

/** Whether the controller may elect the replica although unclean elections are disabled. */
export function isElectable(image: PartitionImage, id: NodeId): boolean {
  const { isr, eligibleLeaderReplicas, lastKnownElr } = image;
  return isr.includes(id) || eligibleLeaderReplicas.includes(id) || lastKnownElr.includes(id);
}
