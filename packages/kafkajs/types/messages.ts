// Messages as consumers get them. They are the program's own: it may write to them.

import type { IHeaders } from "./producer.ts";

/** A message in the format that Kafka had before 0.11. */
export interface MessageSetEntry {
  key: Buffer | null;
  value: Buffer | null;
  timestamp: string;
  attributes: number;
  offset: string;
  size: number;
  headers?: never;
}

export interface RecordBatchEntry {
  key: Buffer | null;
  /** Null for a tombstone, which deletes the key in a compacted topic. */
  value: Buffer | null;
  /** Epoch ms. */
  timestamp: string;
  /** Always 0. */
  attributes: number;
  offset: string;
  /** Headers by key. A repeated key has an array of values. */
  headers: IHeaders;
  size?: never;
}

export type KafkaMessage = MessageSetEntry | RecordBatchEntry;

/** Messages of one partition that were fetched together. */
export type Batch = {
  topic: string;
  partition: number;
  /** The partition's high watermark at the time of the fetch. */
  highWatermark: string;
  messages: KafkaMessage[];
  isEmpty(): boolean;
  /** Null if the batch is empty. */
  firstOffset(): string | null;
  /** Also counts records that are filtered out, such as transaction markers. */
  lastOffset(): string;
  /** The number of offsets after the last message. */
  offsetLag(): string;
  /** The number of offsets after the first message. */
  offsetLagLow(): string;
};
