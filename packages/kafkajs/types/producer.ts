// The producer as programs see it.

import type { PartitionMetadata } from "./cluster.ts";
import type { CompressionTypes } from "./enums.ts";
import type {
  ConnectEvent,
  DisconnectEvent,
  InstrumentationEvent,
  RemoveInstrumentationEventListener,
  RequestEvent,
  RequestQueueSizeEvent,
  RequestTimeoutEvent,
} from "./events.ts";
import type { Anything } from "./anything.ts";
import type { RetryOptions } from "./kafka.ts";
import type { Logger } from "./logging.ts";
import type { Offsets } from "./offsets.ts";

export interface ProducerConfig {
  createPartitioner?: ICustomPartitioner;
  retry?: RetryOptions;
  /** In ms. Default: 5 minutes. */
  metadataMaxAge?: number;
  /** Default: true. */
  allowAutoTopicCreation?: boolean;
  /** Idempotence: retries never duplicate a message. */
  idempotent?: boolean;
  /** Required for `transaction()`. */
  transactionalId?: string;
  /** In ms. Default: 60 s. */
  transactionTimeout?: number;
  /** Per connection. Default: no limit. */
  maxInFlightRequests?: number;
}

export interface IHeaders {
  [key: string]: Buffer | string | (Buffer | string)[] | undefined;
}

export interface Message {
  key?: Buffer | string | null;
  /** Null deletes the key in a compacted topic. */
  value: Buffer | string | null;
  partition?: number;
  headers?: IHeaders;
  /** Epoch ms. Default: now. */
  timestamp?: string;
}

export interface PartitionerArgs {
  topic: string;
  partitionMetadata: PartitionMetadata[];
  message: Message;
}

export type ICustomPartitioner = () => (args: PartitionerArgs) => number;
export type DefaultPartitioner = ICustomPartitioner;
export type LegacyPartitioner = ICustomPartitioner;

export interface ProducerRecord {
  topic: string;
  messages: Message[];
  /** -1: all in-sync replicas; 1: the leader; 0: none, and there is no response. Default: -1. */
  acks?: number;
  /** How long the leader waits for the other replicas, in ms. Default: 30 s. */
  timeout?: number;
  compression?: CompressionTypes;
}

export interface TopicMessages {
  topic: string;
  messages: Message[];
}

export interface ProducerBatch {
  acks?: number;
  timeout?: number;
  compression?: CompressionTypes;
  topicMessages?: TopicMessages[];
}

/** The result of a send for one partition. */
export type RecordMetadata = {
  topicName: string;
  partition: number;
  errorCode: number;
  offset?: string;
  timestamp?: string;
  /** The offset of the first message. */
  baseOffset?: string;
  /** Epoch ms; "-1" if the messages keep their create time. */
  logAppendTime?: string;
  logStartOffset?: string;
};

export type Sender = {
  send(record: ProducerRecord): Promise<RecordMetadata[]>;
  sendBatch(batch: ProducerBatch): Promise<RecordMetadata[]>;
};

export type ProducerEvents = {
  CONNECT: "producer.connect";
  DISCONNECT: "producer.disconnect";
  REQUEST: "producer.network.request";
  REQUEST_TIMEOUT: "producer.network.request_timeout";
  REQUEST_QUEUE_SIZE: "producer.network.request_queue_size";
};

interface EventByName {
  "producer.connect": ConnectEvent;
  "producer.disconnect": DisconnectEvent;
  "producer.network.request": RequestEvent;
  "producer.network.request_timeout": RequestTimeoutEvent;
  "producer.network.request_queue_size": RequestQueueSizeEvent;
}

export type Producer = Sender & {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
  isIdempotent(): boolean;
  readonly events: ProducerEvents;
  on<Name extends keyof EventByName>(
    eventName: Name,
    listener: (event: EventByName[Name]) => void,
  ): RemoveInstrumentationEventListener<Name>;
  on(
    eventName: keyof EventByName,
    listener: (event: InstrumentationEvent<Anything>) => void,
  ): RemoveInstrumentationEventListener<typeof eventName>;
  transaction(): Promise<Transaction>;
  logger(): Logger;
};

export type Transaction = Sender & {
  sendOffsets(offsets: Offsets & { consumerGroupId: string }): Promise<void>;
  commit(): Promise<void>;
  abort(): Promise<void>;
  isActive(): boolean;
};
