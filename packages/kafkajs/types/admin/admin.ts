// The admin client as programs see it.

import type { AclEntry, AclFilter, DeleteAclResponse, DescribeAclResponse } from "./acls.ts";
import type { Anything } from "../anything.ts";
import type { PartitionMetadata } from "../cluster.ts";
import type {
  DescribeConfigResponse,
  IResourceConfig,
  IResourceConfigEntry,
  ResourceConfigQuery,
} from "./configs.ts";
import type {
  ConnectEvent,
  DisconnectEvent,
  InstrumentationEvent,
  RemoveInstrumentationEventListener,
  RequestEvent,
  RequestQueueSizeEvent,
  RequestTimeoutEvent,
} from "../events.ts";
import type { DeleteGroupsResult, GroupDescriptions, GroupOverview } from "../groups.ts";
import type { RetryOptions } from "../kafka.ts";
import type { Logger } from "../logging.ts";
import type { PartitionOffset, TopicPartitions } from "../offsets.ts";

export interface AdminConfig {
  retry?: RetryOptions;
}

export interface ReplicaAssignment {
  partition: number;
  /** Node ids, the preferred leader first. */
  replicas: Array<number>;
}

export interface ITopicConfig {
  topic: string;
  /** Default: the broker configuration, which also applies to `replicationFactor`. */
  numPartitions?: number;
  replicationFactor?: number;
  /** Replaces `numPartitions` and `replicationFactor`. */
  replicaAssignment?: ReplicaAssignment[];
  configEntries?: IResourceConfigEntry[];
}

export interface ITopicPartitionConfig {
  topic: string;
  /** The new total, not the number to add. */
  count: number;
  /** Node ids for each new partition. Default: the brokers choose. */
  assignments?: Array<Array<number>>;
}

export interface ITopicMetadata {
  name: string;
  partitions: PartitionMetadata[];
}

export type SeekEntry = PartitionOffset;

/** `offset` is -1 if the group has no committed offset for the partition. */
export type FetchOffsetsPartition = PartitionOffset & { metadata: string | null };

export interface PartitionReassignment {
  topic: string;
  partitionAssignment: Array<ReplicaAssignment>;
}

export interface OngoingPartitionReassignment {
  partitionIndex: number;
  /** Includes the replicas being added and removed. */
  replicas: number[];
  addingReplicas?: number[];
  removingReplicas?: number[];
}

export interface OngoingTopicReassignment {
  topic: string;
  partitions: OngoingPartitionReassignment[];
}

export interface ListPartitionReassignmentsResponse {
  topics: OngoingTopicReassignment[];
}

export type AdminEvents = {
  CONNECT: "admin.connect";
  DISCONNECT: "admin.disconnect";
  REQUEST: "admin.network.request";
  REQUEST_TIMEOUT: "admin.network.request_timeout";
  REQUEST_QUEUE_SIZE: "admin.network.request_queue_size";
};

type Removal<Name extends keyof AdminEvents> = RemoveInstrumentationEventListener<
  AdminEvents[Name]
>;

/** The admin client. Each `timeout` is the time that a broker may take, in ms. Default: 5 s. */
export type Admin = {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
  listTopics(): Promise<string[]>;
  /** Resolves with false if all of the topics already exist. */
  createTopics(options: {
    validateOnly?: boolean;
    /** Default: true. */
    waitForLeaders?: boolean;
    timeout?: number;
    topics: ITopicConfig[];
  }): Promise<boolean>;
  deleteTopics(options: { topics: string[]; timeout?: number }): Promise<void>;
  createPartitions(options: {
    validateOnly?: boolean;
    timeout?: number;
    topicPartitions: ITopicPartitionConfig[];
  }): Promise<boolean>;
  /** Default: all topics. */
  fetchTopicMetadata(options?: { topics: string[] }): Promise<{ topics: Array<ITopicMetadata> }>;
  /** Without `topics`, returns all topics for which the group has a committed offset. */
  fetchOffsets(options: {
    groupId: string;
    topics?: string[];
    /** Resolves the earliest or latest placeholders of `resetOffsets`, and commits the result. */
    resolveOffsets?: boolean;
  }): Promise<Array<{ topic: string; partitions: FetchOffsetsPartition[] }>>;
  /** `offset` and `high` are the end offset of the partition; `low` is its start offset. */
  fetchTopicOffsets(topic: string): Promise<Array<SeekEntry & { high: string; low: string }>>;
  /** The offset of the first message at or after the timestamp, or the end offset if none. */
  fetchTopicOffsetsByTimestamp(topic: string, timestamp?: number): Promise<Array<SeekEntry>>;
  describeCluster(): Promise<{
    brokers: Array<{ nodeId: number; host: string; port: number }>;
    controller: number | null;
    clusterId: string;
  }>;
  /** The group must have no active members, as for `resetOffsets`. */
  setOffsets(options: { groupId: string; topic: string; partitions: SeekEntry[] }): Promise<void>;
  resetOffsets(options: { groupId: string; topic: string; earliest: boolean }): Promise<void>;
  describeConfigs(configs: {
    resources: ResourceConfigQuery[];
    includeSynonyms: boolean;
  }): Promise<DescribeConfigResponse>;
  /** Replaces a resource's whole configuration: omitted keys revert to their defaults. */
  alterConfigs(configs: { validateOnly: boolean; resources: IResourceConfig[] }): Promise<Anything>;
  listGroups(): Promise<{ groups: GroupOverview[] }>;
  deleteGroups(groupIds: string[]): Promise<DeleteGroupsResult[]>;
  describeGroups(groupIds: string[]): Promise<GroupDescriptions>;
  describeAcls(options: AclFilter): Promise<DescribeAclResponse>;
  deleteAcls(options: { filters: AclFilter[] }): Promise<DeleteAclResponse>;
  createAcls(options: { acl: AclEntry[] }): Promise<boolean>;
  /** Deletes the messages before the offsets; -1 deletes all messages. */
  deleteTopicRecords(options: { topic: string; partitions: SeekEntry[] }): Promise<void>;
  alterPartitionReassignments(request: {
    topics: PartitionReassignment[];
    timeout?: number;
  }): Promise<void>;
  /** Without `topics`, lists the reassignments of all topics. */
  listPartitionReassignments(request: {
    topics?: TopicPartitions[];
    timeout?: number;
  }): Promise<ListPartitionReassignmentsResponse>;
  logger(): Logger;
  on(name: AdminEvents["CONNECT"], listener: (event: ConnectEvent) => void): Removal<"CONNECT">;
  on(
    name: AdminEvents["DISCONNECT"],
    listener: (event: DisconnectEvent) => void,
  ): Removal<"DISCONNECT">;
  on(name: AdminEvents["REQUEST"], listener: (event: RequestEvent) => void): Removal<"REQUEST">;
  on(
    name: AdminEvents["REQUEST_QUEUE_SIZE"],
    listener: (event: RequestQueueSizeEvent) => void,
  ): Removal<"REQUEST_QUEUE_SIZE">;
  on(
    name: AdminEvents["REQUEST_TIMEOUT"],
    listener: (event: RequestTimeoutEvent) => void,
  ): Removal<"REQUEST_TIMEOUT">;
  on(
    name: AdminEvents[keyof AdminEvents],
    listener: (event: InstrumentationEvent<Anything>) => void,
  ): Removal<keyof AdminEvents>;
  readonly events: AdminEvents;
};
