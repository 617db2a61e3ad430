// Walks the records of fetched batches. Each record is decoded when it is asked for. A consumer
// spends most of its time here, so nothing is made that a record does not need.

import type { TopicPartition } from "@odradek/base";
import type { Batch, TimestampType } from "@odradek/protocol/records/batch";
import { RecordCursor } from "@odradek/protocol/records/record";
import { bytes, type Serde } from "../../serdes/serde.ts";
import { decodedNow, type RecordSerdes } from "./decoding.ts";
import type { ConsumerRecord } from "../record.ts";

/** A batch of the log, or a part of one, with its records decompressed. */
export interface UnpackedBatch {
  readonly batch: Batch;
  readonly records: Uint8Array;
  readonly count: number;
  /** True if `records` is known to contain nothing before the requested offset. */
  readonly isTrimmed?: boolean;
}

export interface WalkedRange extends TopicPartition {
  /** Records before it are skipped: a batch comes whole, wherever the consumer begins. */
  readonly firstOffset: number;
  readonly batches: readonly UnpackedBatch[];
}

/** Leaves keys and values as they are. */
export const AS_BYTES: RecordSerdes<Uint8Array, Uint8Array> = { key: bytes, value: bytes };

const NOTHING = new RecordCursor(new Uint8Array(0));

export class RecordWalk<K, V> implements IterableIterator<ConsumerRecord<K, V>, undefined> {
  readonly #topic: string;
  readonly #partition: number;
  readonly #firstOffset: number;
  readonly #batches: readonly UnpackedBatch[];
  /** Undefined: keys stay bytes. */
  readonly #keys: Serde<K> | undefined;
  readonly #values: Serde<V> | undefined;
  #entered = 0;
  #cursor = NOTHING;
  /** Records of the present batch that are still to come. */
  #left = 0;
  #baseOffset = 0;
  #baseTimestamp = 0;
  /** The time that the broker has set for all records of the batch; undefined: each has its own. */
  #appendTime: number | undefined;
  #timestampType: TimestampType = "CreateTime";
  #leaderEpoch = -1;

  constructor(range: WalkedRange, { key, value }: RecordSerdes<K, V>) {
    this.#topic = range.topic;
    this.#partition = range.partition;
    this.#firstOffset = range.firstOffset;
    this.#batches = range.batches;
    this.#keys = (key as unknown) === bytes ? undefined : key;
    this.#values = (value as unknown) === bytes ? undefined : value;
  }

  [Symbol.iterator](): this {
    return this;
  }

  /**
   * Throws RecordError for a record that cannot be decoded, and Malformed if there are fewer
   * records than the batch says.
   */
  next(): IteratorResult<ConsumerRecord<K, V>, undefined> {
    while (this.#left > 0 || this.#enter()) {
      const cursor = this.#cursor;
      cursor.next();
      this.#left--;
      const offset = this.#baseOffset + cursor.offsetDelta;
      if (offset < this.#firstOffset) continue;
      const { key, value } = cursor;
      const record: ConsumerRecord = {
        topic: this.#topic,
        partition: this.#partition,
        offset,
        timestamp: this.#appendTime ?? this.#baseTimestamp + cursor.timestampDelta,
        timestampType: this.#timestampType,
        leaderEpoch: this.#leaderEpoch,
        key,
        value,
        headers: cursor.headers(),
      };
      return { done: false, value: this.#decoded(record) };
    }
    return { done: true, value: undefined };
  }

  #decoded(record: ConsumerRecord): ConsumerRecord<K, V> {
    const keys = this.#keys;
    const values = this.#values;
    const decoded = record as { -readonly [part in keyof ConsumerRecord]: unknown };
    // The serde of the value sees the record before its key is changed.
    const value = values === undefined ? record.value : decodedNow(values, record, "value");
    if (keys !== undefined) decoded.key = decodedNow(keys, record, "key");
    decoded.value = value;
    return decoded as ConsumerRecord<K, V>;
  }

  /** Goes on to the next batch that has records. False: there is none. */
  #enter(): boolean {
    while (this.#left === 0) {
      const next = this.#batches[this.#entered++];
      if (next === undefined) return false;
      const { batch, records, count } = next;
      this.#cursor = new RecordCursor(records);
      this.#left = count;
      this.#baseOffset = batch.baseOffset;
      this.#baseTimestamp = batch.baseTimestamp;
      this.#timestampType = batch.timestampType;
      this.#appendTime = batch.timestampType === "LogAppendTime" ? batch.maxTimestamp : undefined;
      this.#leaderEpoch = batch.leaderEpoch;
    }
    return true;
  }
}
