// Deserializes the records of a table. An entry outlives its fetch response, so it gets copies.

import { sleep } from "@odradek/base";
import { backoffMs } from "../cluster/backoff.ts";
import type { Connections } from "../cluster/connections.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import type { BatchReadOptions } from "../consumer/records/batch_options.ts";
import { decodedRecord } from "../consumer/records/decoding.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import { RecordError } from "../record_error.ts";
import { isPromise } from "../serdes/is_promise.ts";
import { isRetriableSerdeFailure } from "../serdes/retriable_serde_error.ts";
import { text } from "../serdes/serde.ts";
import type { Topic } from "../serdes/topic.ts";
import type { TableEntry } from "./table_state.ts";

export interface TableDecoderOptions<K, V> extends Pick<BatchReadOptions, "onUndecodable"> {
  readonly cluster: Connections;
  readonly topic: Topic<K, V>;
  readonly events: RecordEvents;
  readonly signal: AbortSignal;
}

/** Undefined: the record has no usable key. */
type Decoded<K, V> = TableEntry<K, V> | undefined;

export class TableDecoder<K, V> {
  readonly #options: TableDecoderOptions<K, V>;
  /** Consecutive failures to deserialize the current record. */
  failureCount = 0;

  constructor(options: TableDecoderOptions<K, V>) {
    this.#options = options;
  }

  /** Returns a promise only for an asynchronous serde or an error. Throws RecordError. */
  decode(record: ConsumerRecord, failures = 0): Decoded<K, V> | Promise<Decoded<K, V>> {
    const { topic } = this.#options;
    this.failureCount = failures;
    const key = (topic.key as unknown) === text ? record.key : copyOf(record.key);
    const value = (topic.value as unknown) === text ? record.value : copyOf(record.value);
    try {
      const decoded = decodedRecord({ ...record, key, value }, topic);
      if (!isPromise(decoded)) return this.#entryOf(decoded);
      return decoded.then(
        (later) => this.#entryOf(later),
        (error: unknown) => this.#recover(record, failures + 1, error),
      );
    } catch (error) {
      return this.#recover(record, failures + 1, error);
    }
  }

  #entryOf(record: ConsumerRecord<K, V>): Decoded<K, V> {
    const { key, value, partition, offset, timestamp } = record;
    this.failureCount = 0;
    if (key !== null) return { key, value: value ?? null, partition, offset, timestamp };
    this.#options.events.skipped(new RecordError("A table cannot store", record, "it has no key"));
    return undefined;
  }

  async #recover(record: ConsumerRecord, failures: number, error: unknown): Promise<Decoded<K, V>> {
    const { cluster, topic, events, onUndecodable, signal } = this.#options;
    if (!(error instanceof RecordError)) throw error;
    if (isRetriableSerdeFailure(error)) {
      const { clock, settings, random } = cluster;
      events.retried(record, failures, error.cause);
      await sleep(clock, backoffMs(failures, settings.retryBackoff, random), signal);
      return await this.decode(record, failures);
    }
    this.failureCount = 0;
    if (onUndecodable === undefined) throw error;
    await onUndecodable(error, record);
    events.skipped(error);
    // Compaction will delete the key's previous value, so a table that starts later lacks it too.
    try {
      return this.#entryOf(await decodedRecord({ ...record, value: null }, topic));
    } catch {
      // The key itself is undecodable.
      return undefined;
    }
  }
}

/** `slice` would not copy a Buffer. */
function copyOf(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : new Uint8Array(bytes);
}
