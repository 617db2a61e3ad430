// Records of one partition, as `batches` and `read` yield them.

import { sleep } from "@odradek/base";
import { backoffMs } from "../../cluster/backoff.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { LoopPacer } from "../../dispatch/loop_pacer.ts";
import { RecordError } from "../../record_error.ts";
import { isPromise } from "../../serdes/is_promise.ts";
import { isRetriableSerdeFailure } from "../../serdes/retriable_serde_error.ts";
import type { TopicSource } from "../../serdes/topic_pattern.ts";
import type { ConsumerRecord } from "../record.ts";
import type { BatchReadOptions } from "./batch_options.ts";
import { decodedNow, decodedRecord, type RecordSerdes } from "./decoding.ts";
import type { RawRecords } from "./raw_records.ts";
import type { RecordEvents } from "./record_events.ts";

/**
 * Records of one partition, in order. Each iteration deserializes them again. Use `for await` if a
 * serde is asynchronous; otherwise `for` is faster. Without `onUndecodable`, both throw RecordError
 * at a record that cannot be deserialized.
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
  /** The number of records, including those that `onUndecodable` skips. */
  readonly size: number;
}

/** Gives `topic` the literal type of the topic's name, so that comparing it narrows a union. */
type WithName<Value, T> = T extends { readonly name: infer Name }
  ? string extends Name
    ? Value
    : Value & { readonly topic: Name }
  : Value;

/** The batch type of a topic, or the union for several topics. */
export type BatchOf<T extends TopicSource> =
  T extends RecordSerdes<infer K, infer V> ? WithName<RecordBatch<K, V>, T> : never;

/** The record type of a topic, or the union for several topics. */
export type RecordOf<T extends TopicSource> =
  T extends RecordSerdes<infer K, infer V> ? WithName<ConsumerRecord<K, V>, T> : never;

/** How the batches of one loop handle deserialization errors. */
export interface DecodingContext extends Pick<BatchReadOptions, "onUndecodable" | "signal"> {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly pacer: LoopPacer;
  /** Called with the monotonic ms at which a serde has failed, and without when the wait ends. */
  readonly blocked?: (sinceMs?: number) => void;
  /** The promises of `onUndecodable` that have not been awaited yet. */
  readonly skips: Promise<unknown>[];
}

/** Waits for the calls of `onUndecodable`, and throws the first error. */
export async function awaitSkips({ skips }: DecodingContext): Promise<void> {
  await Promise.all(skips.splice(0));
}

/** Wraps the records with the serdes of their topic, which must be in `topics`. */
export function batchOf<T extends TopicSource>(
  records: RawRecords,
  topics: { get(name: string): TopicSource | undefined },
  context?: DecodingContext,
): BatchOf<T> {
  const batch = new TypedBatch(records, topics.get(records.topic) as TopicSource, context);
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
  readonly #context: DecodingContext | undefined;
  /** The last offset passed to `onUndecodable`. A second iteration does not report it again. */
  #skippedOffset = -1;

  constructor(records: RawRecords, serdes: RecordSerdes<K, V>, context?: DecodingContext) {
    this.topic = records.topic;
    this.partition = records.partition;
    this.firstOffset = records.firstOffset;
    this.nextOffset = records.nextOffset;
    this.lag = records.lag;
    this.#records = records;
    this.#serdes = serdes;
    this.#context = context;
  }

  get size(): number {
    return this.#records.size;
  }

  [Symbol.iterator](): IterableIterator<ConsumerRecord<K, V>, undefined> {
    if (this.#context?.onUndecodable === undefined) return this.#records.walk(this.#serdes);
    return this.#decodable();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<ConsumerRecord<K, V>, void, undefined> {
    const { cluster, pacer, blocked } = this.#context ?? {};
    for (const record of this.#records) {
      let decoded: ConsumerRecord<K, V> | undefined;
      try {
        decoded = await decodedRecord(record, this.#serdes);
      } catch (error) {
        blocked?.(cluster?.clock.monotonic());
        decoded = await this.#recover(record, error).finally(blocked);
      }
      if (decoded !== undefined) yield decoded;
      if (pacer?.mustYieldAfterRecord() === true) await pacer.nextSlice();
    }
  }

  *#decodable(): Generator<ConsumerRecord<K, V>, undefined> {
    for (const record of this.#records) {
      let decoded: ConsumerRecord<K, V>;
      try {
        const key = decodedNow(this.#serdes.key, record, "key");
        decoded = { ...record, key, value: decodedNow(this.#serdes.value, record, "value") };
      } catch (error) {
        this.#skip(record, error);
        continue;
      }
      yield decoded;
    }
    return undefined;
  }

  /** Retries a RetriableSerdeError for `callTimeoutMs`. Undefined: the record is skipped. */
  async #recover(
    record: ConsumerRecord,
    failure: unknown,
  ): Promise<ConsumerRecord<K, V> | undefined> {
    if (this.#context === undefined) throw failure;
    const { cluster, events, signal } = this.#context;
    const { clock, random, settings } = cluster;
    const deadlineMs = clock.monotonic() + settings.callTimeoutMs;
    let error = failure;
    for (let attempt = 1; isRetriableSerdeFailure(error); attempt++) {
      if (clock.monotonic() >= deadlineMs || signal?.aborted === true) throw error;
      events.retried(record, attempt, (error as RecordError).cause);
      await sleep(clock, backoffMs(attempt, settings.retryBackoff, random));
      try {
        return await decodedRecord(record, this.#serdes);
      } catch (next) {
        error = next;
      }
    }
    this.#skip(record, error);
    await awaitSkips(this.#context);
    return undefined;
  }

  /** Reports a skipped record. Rethrows the error if the record must not be skipped. */
  #skip(record: ConsumerRecord, error: unknown): void {
    const { onUndecodable, events, skips } = this.#context ?? {};
    const isInvalid = error instanceof RecordError && !isRetriableSerdeFailure(error);
    if (onUndecodable === undefined || !isInvalid) throw error;
    if (record.offset <= this.#skippedOffset) return;
    const result = onUndecodable(error, record);
    if (isPromise(result)) {
      // `awaitSkips` reports the rejection.
      result.then(undefined, () => undefined);
      skips?.push(result);
    }
    this.#skippedOffset = record.offset;
    events?.skipped(error);
  }
}
