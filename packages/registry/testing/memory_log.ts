// `_schemas` in memory, with compaction and planned failures, for tests of the registry.

import { type Clock, randomUuid, sleep, systemRandom, type Uuid } from "@odradek/base";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import type { SchemaLog } from "@odradek/protocol/messages/odradek/schema_log";
import { buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";

interface StoredRecord extends RecordDraft {
  readonly offset: number;
}

const RECORDS_PER_FETCH = 50;

export class MemoryLog implements SchemaLog {
  /** While set, all requests fail with it. */
  failure: ErrorName | undefined;
  /** The number of next appends that succeed, but whose response is a timeout. */
  lostResponses = 0;
  /** The duration of a request on the log's clock. */
  latencyMs = 1;
  readonly #clock: Clock | undefined;
  #topicId: Uuid = randomUuid(systemRandom);
  #records: StoredRecord[] = [];
  #endOffset = 0;
  #conflicts = 0;

  /** Without a clock, a request takes one event loop iteration. */
  constructor(clock?: Clock) {
    this.#clock = clock;
  }

  /** Each record's key and value. */
  get texts(): [string, string | null][] {
    return this.#records.map(({ key, value }) => [textOf(key) ?? "", textOf(value)]);
  }

  /** Appends a record as another registry would. Objects are written as JSON. */
  produce(
    key: object | string | null,
    value: object | string | null,
    headers: NonNullable<RecordDraft["headers"]> = [],
  ): void {
    const [keyBytes, valueBytes] = [key, value].map((one) =>
      one === null ? null : Buffer.from(typeof one === "string" ? one : JSON.stringify(one)),
    );
    this.#records.push({
      offset: this.#endOffset++,
      key: keyBytes ?? null,
      value: valueBytes ?? null,
      headers,
    });
  }

  /** Keeps the last record of each key, and no tombstone unless `keepsTombstones`. */
  compact({ keepsTombstones = false } = {}): void {
    const last = new Map(this.#records.map((record) => [textOf(record.key), record]));
    this.#records = this.#records.filter(
      (record) => last.get(textOf(record.key)) === record && (keepsTombstones || record.value),
    );
  }

  /** Replaces the topic with a copy whose offsets are contiguous from `first`. */
  copy(first: number): void {
    this.#topicId = randomUuid(systemRandom);
    this.#records = this.#records.map((record, at) => ({ ...record, offset: first + at }));
    this.#endOffset = first + this.#records.length;
  }

  readonly fetch: SchemaLog["fetch"] = async ({ topicId, offset }) => {
    await this.#roundTrip();
    const isOther = offset >= 0n && topicId !== this.#topicId;
    const batches = this.#records
      .filter((record) => record.offset >= offset)
      .slice(0, RECORDS_PER_FETCH)
      .map((record) => buildBatch([record], { baseOffset: record.offset }));
    return {
      ...errorOf(this.failure ?? (isOther ? "OFFSET_OUT_OF_RANGE" : "NONE")),
      topicId: this.#topicId,
      highWatermark: BigInt(this.#endOffset),
      batches: new Uint8Array(Buffer.concat(batches)),
    };
  };

  readonly append: SchemaLog["append"] = async ({ topicId, offset, records }) => {
    await this.#roundTrip();
    const failure = this.failure ?? (topicId === this.#topicId ? undefined : "OFFSET_OUT_OF_RANGE");
    const isAppended = failure === undefined && Number(offset) === this.#endOffset;
    if (isAppended)
      this.#records.push(...records.map((one) => ({ ...one, offset: this.#endOffset++ })));
    else this.#conflicts++;
    const isLost = isAppended && this.lostResponses > 0;
    if (isLost) this.lostResponses--;
    const error = errorOf(failure ?? (isLost ? "REQUEST_TIMED_OUT" : "NONE"));
    return { ...error, isAppended: isAppended && !isLost, conflicts: this.#conflicts };
  };

  #roundTrip(): Promise<void> {
    return this.#clock
      ? sleep(this.#clock, this.latencyMs)
      : new Promise((resolve) => setImmediate(resolve));
  }
}

function errorOf(name: ErrorName) {
  return { errorCode: errors[name].code, errorMessage: null };
}

function textOf(bytes: Uint8Array | null | undefined): string | null {
  return bytes ? Buffer.from(bytes).toString() : null;
}
