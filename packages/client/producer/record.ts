// The records that a producer takes, and the places in the log that it returns.

import type { Content } from "../serdes/content.ts";

/** A header of a record to send. */
export interface HeaderContent {
  readonly key: string;
  readonly value: Content;
}

/** A record whose key and value are serialized by the topic's serdes. */
export interface TypedRecord<K = Content, V = Content> {
  /** Default: chosen by the producer's partitioner. */
  readonly partition?: number;
  /** Default: null. */
  readonly key?: K | null;
  /** Null deletes the key in a compacted topic. */
  readonly value: V | null;
  readonly headers?: readonly HeaderContent[];
  /** Epoch ms. Default: now. */
  readonly timestamp?: number;
  /** Queues start the job only after this delay, up to a year. Consumers get it at once. */
  readonly delayMs?: number | undefined;
  /** Like `delayMs`, as a time. */
  readonly deliverAt?: Date | undefined;
}

/** A record that names its topic. */
export interface ProducerRecord<K = Content, V = Content>
  extends Omit<TypedRecord<K, V>, "value"> {
  readonly topic: string;
  /** Default: null, which deletes the key in a compacted topic. */
  readonly value?: V | null;
}

/** The partition and offset of a written record. */
export interface Delivery {
  readonly topic: string;
  readonly partition: number;
  /** -1 if unknown, as with `acks: 0`. */
  readonly offset: number;
  /** Epoch ms: the create time or the log append time, depending on `message.timestamp.type`. */
  readonly timestamp: number;
}

/** Consecutive records of a partition. */
export interface OffsetRange {
  readonly topic: string;
  readonly partition: number;
  /** The offset of the first record; -1 if unknown, as with `acks: 0`. */
  readonly offset: number;
  readonly count: number;
}
