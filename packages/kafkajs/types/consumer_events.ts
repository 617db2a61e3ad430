// The events of consumers. All durations are in ms.

import type { InstrumentationEvent } from "./events.ts";
import type { TopicOffsets } from "./offsets.ts";

export type ConsumerEvents = {
  HEARTBEAT: "consumer.heartbeat";
  COMMIT_OFFSETS: "consumer.commit_offsets";
  GROUP_JOIN: "consumer.group_join";
  FETCH_START: "consumer.fetch_start";
  FETCH: "consumer.fetch";
  START_BATCH_PROCESS: "consumer.start_batch_process";
  END_BATCH_PROCESS: "consumer.end_batch_process";
  CONNECT: "consumer.connect";
  DISCONNECT: "consumer.disconnect";
  STOP: "consumer.stop";
  CRASH: "consumer.crash";
  REBALANCING: "consumer.rebalancing";
  RECEIVED_UNSUBSCRIBED_TOPICS: "consumer.received_unsubscribed_topics";
  REQUEST: "consumer.network.request";
  REQUEST_TIMEOUT: "consumer.network.request_timeout";
  REQUEST_QUEUE_SIZE: "consumer.network.request_queue_size";
};

export type ConsumerHeartbeatEvent = InstrumentationEvent<{
  groupId: string;
  memberId: string;
  groupGenerationId: number;
}>;

export type ConsumerCommitOffsetsEvent = InstrumentationEvent<{
  groupId: string;
  memberId: string;
  groupGenerationId: number;
  topics: TopicOffsets[];
}>;

/** Partitions by topic. */
export interface IMemberAssignment {
  [key: string]: number[];
}

export type ConsumerGroupJoinEvent = InstrumentationEvent<{
  duration: number;
  groupId: string;
  isLeader: boolean;
  leaderId: string;
  /** The name of the assigner. */
  groupProtocol: string;
  memberId: string;
  memberAssignment: IMemberAssignment;
}>;

export type ConsumerFetchStartEvent = InstrumentationEvent<{ nodeId: number }>;

export type ConsumerFetchEvent = InstrumentationEvent<{
  /** Always 0. */
  numberOfBatches: number;
  duration: number;
  nodeId: number;
}>;

export interface IBatchProcessEvent {
  topic: string;
  partition: number;
  highWatermark: string;
  /** The number of offsets after the last message. */
  offsetLag: string;
  /** The number of offsets after the first message. */
  offsetLagLow: string;
  /** Number of messages. */
  batchSize: number;
  firstOffset: string;
  lastOffset: string;
}

export type ConsumerStartBatchProcessEvent = InstrumentationEvent<IBatchProcessEvent>;

export type ConsumerEndBatchProcessEvent = InstrumentationEvent<
  IBatchProcessEvent & { duration: number }
>;

export type ConsumerCrashEvent = InstrumentationEvent<{
  error: Error;
  groupId: string;
  /** Whether the consumer restarts automatically. */
  restart: boolean;
}>;

export type ConsumerRebalancingEvent = InstrumentationEvent<{
  groupId: string;
  memberId: string;
}>;

/** The member was assigned topics that it has not subscribed to. They stay unconsumed. */
export type ConsumerReceivedUnsubcribedTopicsEvent = InstrumentationEvent<{
  groupId: string;
  generationId: number;
  memberId: string;
  assignedTopics: string[];
  topicsSubscribed: string[];
  topicsNotSubscribed: string[];
}>;
