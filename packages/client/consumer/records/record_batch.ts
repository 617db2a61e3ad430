// Records of one partition as programs get them from `batches` and `read`.

import type { AnyTopic, Topic } from "../../serdes/topic.ts";
import { decodedRecord, type RecordSerdes } from "./decoding.ts";
import type { RawRecords } from "./raw_records.ts";
import type { ConsumerRecord } from "../record.ts";

/**
 * Records of one partition, in order. Each iteration deserializes them again. Use `for await` if a
 * serde is asynchronous; otherwise `for` is faster. Both throw RecordError at a record that cannot
 * be deserialized.
 */
export interface RecordBatch<K = string, V = Uint8Array>
  extends Iterable<ConsumerRecord<K, V>>,
    AsyncIterable<ConsumerRecord<K, V>> {
  readonly topic: string;
  readonly partition: number;
  /** The requested offset. The first record is at this offset or a later one. */
  readonly firstOffset: number;
  /** The offset after the last record, where the next batch starts. */
  readonly nextOffset: number;
  /** Consumer lag: the number of offsets after this batch when it was fetched. */
  readonly lag: number;
  /** The number of records. */
  readonly size: number;
}

/** The batch type of a topic, or the union for several topics. */
export type BatchOf<T extends AnyTopic> =
  T extends Topic<infer K, infer V> ? RecordBatch<K, V> : never;

/** The record type of a topic, or the union for several topics. */
export type RecordOf<T extends AnyTopic> =
  T extends Topic<infer K, infer V> ? ConsumerRecord<K, V> : never;

/** The records as a batch of their topic, which is among these. */
export function batchOf<T extends AnyTopic>(
  records: RawRecords,
  topics: ReadonlyMap<string, T>,
): BatchOf<T> {
  const batch = new TypedBatch(records, topics.get(records.topic) as T);
  // The compiler does not see that the topic's own types are those of its serdes.
  return batch as unknown as BatchOf<T>;
}

export class TypedBatch<K, V> implements RecordBatch<K, V> {
  readonly topic: string;
  readonly partition: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
  readonly lag: number;
  readonly #records: RawRecords;
  readonly #serdes: RecordSerdes<K, V>;

  constructor(records: RawRecords, serdes: RecordSerdes<K, V>) {
    this.topic = records.topic;
    this.partition = records.partition;
    this.firstOffset = records.firstOffset;
    this.nextOffset = records.nextOffset;
    this.lag = records.lag;
    this.#records = records;
    this.#serdes = serdes;
  }

  get size(): number {
    return this.#records.size;
  }

  [Symbol.iterator](): IterableIterator<ConsumerRecord<K, V>, undefined> {
    return this.#records.walk(this.#serdes);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord<K, V>, void, undefined> {
    for (const record of this.#records) yield await decodedRecord(record, this.#serdes);
  }
}
