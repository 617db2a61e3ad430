// Records as consumers see them.

import type { TimestampType } from "@odradek/protocol/records/batch";
import type { RecordHeader } from "@odradek/protocol/records/record";

/** A consumed record. Its key and value are bytes, or the values that a serde deserialized. */
export interface ConsumerRecord<K = Uint8Array, V = Uint8Array> {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Epoch ms; -1 if the record has no timestamp. */
  readonly timestamp: number;
  /** Whether the timestamp is the producer's create time or the broker's log append time. */
  readonly timestampType: TimestampType;
  /** Epoch of the leader that wrote the record; -1: unknown. */
  readonly leaderEpoch: number;
  readonly key: K | null;
  /** Null for a tombstone, which deletes the key in a compacted topic. */
  readonly value: V | null;
  readonly headers: readonly RecordHeader[];
}

/** Whether to read the records of aborted and open transactions (KIP-98). */
export type IsolationLevel = "read_uncommitted" | "read_committed";

/** The start of a partition, its end, an offset, or the first record at or after a time. */
export type StartOffset = "earliest" | "latest" | number | Date;
