// The consumer as programs see it.

import type { Anything } from "./anything.ts";
import type { PartitionAssigner } from "./assigners.ts";
import type {
  ConsumerCommitOffsetsEvent,
  ConsumerCrashEvent,
  ConsumerEndBatchProcessEvent,
  ConsumerEvents,
  ConsumerFetchEvent,
  ConsumerFetchStartEvent,
  ConsumerGroupJoinEvent,
  ConsumerHeartbeatEvent,
  ConsumerRebalancingEvent,
  ConsumerReceivedUnsubcribedTopicsEvent,
  ConsumerStartBatchProcessEvent,
} from "./consumer_events.ts";
import type {
  ConnectEvent,
  DisconnectEvent,
  InstrumentationEvent,
  RemoveInstrumentationEventListener,
  RequestEvent,
  RequestQueueSizeEvent,
  RequestTimeoutEvent,
} from "./events.ts";
import type { GroupDescription } from "./groups.ts";
import type { RetryOptions } from "./kafka.ts";
import type { Logger } from "./logging.ts";
import type { Batch, KafkaMessage } from "./messages.ts";
import type {
  Offsets,
  TopicOffsets,
  TopicPartitionOffset,
  TopicPartitionOffsetAndMetadata,
  TopicPartitions,
} from "./offsets.ts";

/** All times in ms. */
export interface ConsumerConfig {
  groupId: string;
  /** In order of preference. Default: round robin. */
  partitionAssigners?: PartitionAssigner[];
  /** Default: 5 minutes. */
  metadataMaxAge?: number;
  /** Time without a heartbeat after which the group drops the member. Default: 30 s. */
  sessionTimeout?: number;
  /** How long members may take to rejoin in a rebalance. Default: 60 s. */
  rebalanceTimeout?: number;
  /** Default: 3 s. */
  heartbeatInterval?: number;
  /** Default: 1 MiB. */
  maxBytesPerPartition?: number;
  /** Default: 1. */
  minBytes?: number;
  /** Default: 10 MiB. */
  maxBytes?: number;
  /** How long a broker waits for `minBytes`. Default: 5 s. */
  maxWaitTimeInMs?: number;
  /** Default: 5 retries. */
  retry?: RetryOptions & { restartOnFailure?: (error: Error) => Promise<boolean> };
  /** Default: true. */
  allowAutoTopicCreation?: boolean;
  maxInFlightRequests?: number;
  /** Default: false. */
  readUncommitted?: boolean;
  /** The consumer's rack, for follower fetching if the brokers allow it (KIP-392). */
  rackId?: string;
}

export interface OffsetsByTopicPartition {
  topics: TopicOffsets[];
}

export interface EachMessagePayload {
  topic: string;
  partition: number;
  message: KafkaMessage;
  /** Rejects when the group rebalances. Long handlers need not call it to stay in the group. */
  heartbeat(): Promise<void>;
  /** Pauses the partition. Returns a function that resumes it. */
  pause(): () => void;
}

export interface EachBatchPayload {
  batch: Batch;
  /** Marks all messages up to this one as processed. */
  resolveOffset(offset: string): void;
  /** See `EachMessagePayload.heartbeat`. */
  heartbeat(): Promise<void>;
  pause(): () => void;
  /** Without offsets, commits according to `autoCommitInterval` and `autoCommitThreshold`. */
  commitOffsetsIfNecessary(offsets?: Offsets): Promise<void>;
  uncommittedOffsets(): OffsetsByTopicPartition;
  isRunning(): boolean;
  /** True after a seek: the application should skip the rest of the batch. */
  isStale(): boolean;
}

export type ConsumerEachMessagePayload = EachMessagePayload;

export type ConsumerEachBatchPayload = EachBatchPayload;

export type EachBatchHandler = (payload: EachBatchPayload) => Promise<void>;
export type EachMessageHandler = (payload: EachMessagePayload) => Promise<void>;

export type ConsumerRunConfig = {
  /** Default: true. */
  autoCommit?: boolean;
  /** Also commits within a batch, after this many ms. */
  autoCommitInterval?: number | null;
  /** Also commits within a batch, after this many messages. */
  autoCommitThreshold?: number | null;
  /** Whether the whole batch counts as processed when `eachBatch` succeeds. Default: true. */
  eachBatchAutoResolve?: boolean;
  /** Default: 1. */
  partitionsConsumedConcurrently?: number;
  eachBatch?: EachBatchHandler;
  eachMessage?: EachMessageHandler;
};

/** @deprecated use `topics` */
export type ConsumerSubscribeTopic = { topic: string | RegExp; fromBeginning?: boolean };

/** `fromBeginning` applies if the group has no committed offset. Default: start at the end. */
export type ConsumerSubscribeTopics = { topics: (string | RegExp)[]; fromBeginning?: boolean };

/** The event types that `on` passes to listeners. */
interface EventByName {
  "consumer.heartbeat": ConsumerHeartbeatEvent;
  "consumer.commit_offsets": ConsumerCommitOffsetsEvent;
  "consumer.group_join": ConsumerGroupJoinEvent;
  "consumer.fetch_start": ConsumerFetchStartEvent;
  "consumer.fetch": ConsumerFetchEvent;
  "consumer.start_batch_process": ConsumerStartBatchProcessEvent;
  "consumer.end_batch_process": ConsumerEndBatchProcessEvent;
  "consumer.connect": ConnectEvent;
  "consumer.disconnect": DisconnectEvent;
  "consumer.stop": InstrumentationEvent<null>;
  "consumer.crash": ConsumerCrashEvent;
  "consumer.rebalancing": ConsumerRebalancingEvent;
  "consumer.received_unsubscribed_topics": ConsumerReceivedUnsubcribedTopicsEvent;
  "consumer.network.request": RequestEvent;
  "consumer.network.request_timeout": RequestTimeoutEvent;
  "consumer.network.request_queue_size": RequestQueueSizeEvent;
}

export type Consumer = {
  connect(): Promise<void>;
  /** Stops, and closes all connections. */
  disconnect(): Promise<void>;
  /** Regular expressions match the topics that exist at the moment. */
  subscribe(subscription: ConsumerSubscribeTopics | ConsumerSubscribeTopic): Promise<void>;
  /** Stops processing and leaves the group. `run` can be called again. */
  stop(): Promise<void>;
  /** Resolves when the consumer has joined its group. */
  run(config?: ConsumerRunConfig): Promise<void>;
  /** `offset` is that of the next message to consume. */
  commitOffsets(topicPartitions: Array<TopicPartitionOffsetAndMetadata>): Promise<void>;
  /** The offset may be -1, the end of the partition, or -2, its beginning. */
  seek(topicPartitionOffset: TopicPartitionOffset): void;
  describeGroup(): Promise<GroupDescription>;
  /** Without `partitions`, pauses the whole topic. */
  pause(topics: Array<{ topic: string; partitions?: number[] }>): void;
  paused(): TopicPartitions[];
  resume(topics: Array<{ topic: string; partitions?: number[] }>): void;
  on<Name extends keyof EventByName>(
    eventName: Name,
    listener: (event: EventByName[Name]) => void,
  ): RemoveInstrumentationEventListener<Name>;
  on(
    eventName: keyof EventByName,
    listener: (event: InstrumentationEvent<Anything>) => void,
  ): RemoveInstrumentationEventListener<typeof eventName>;
  logger(): Logger;
  readonly events: ConsumerEvents;
};
