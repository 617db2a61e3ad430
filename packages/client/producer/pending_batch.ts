// Records of one partition that travel together, from the first one that is gathered until the
// batch has been answered or given up. Its sequence, once given, stays with it over all tries.

import { safeInteger } from "@odradek/base";
import { addToSequence, BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { RecordCursor } from "@odradek/protocol/records/record";
import { BatchWriter } from "@odradek/protocol/records/writing/batch_writer";
import { RecordForm } from "@odradek/protocol/records/writing/record_form";
import type { ProducerIdentity } from "./identity.ts";
import type { SendBuffer } from "./sending/send_buffer.ts";
import type { BatchedCall } from "./sending/send_call.ts";

/** The numbers by which brokers recognize a batch that they already have (KIP-98). */
export interface Sequence extends ProducerIdentity {
  /** Sequence of the first record. */
  readonly base: number;
}

/** How a batch is written, where that differs from call to call. */
export interface BatchTerms {
  /** As `ProduceSettings.codec`. */
  readonly codec: number;
  /** As `ProduceSettings.timeoutMs`. */
  readonly timeoutMs: number;
}

/** Compresses records, back to back as they stand in a batch. */
export type Pack = (records: Uint8Array) => Promise<Uint8Array>;

export interface BatchPlaceOptions {
  readonly topic: string;
  readonly partition: number;
  /** Counts the batch's bytes until it is settled. */
  readonly buffer: SendBuffer;
  /** How many records of the partition came before it. */
  readonly order: number;
  /** Monotonic. */
  readonly createdMs: number;
  /** The size that it will most likely have. */
  readonly expectedBytes: number;
  /** Undefined: as all of its producer. */
  readonly terms?: BatchTerms | undefined;
}

/** What a broker says of a batch that it has. */
export interface AnsweredBatch {
  readonly baseOffset: bigint;
  readonly logAppendTimeMs: bigint;
  readonly logStartOffset: bigint;
}

const UNTOLD: AnsweredBatch = { baseOffset: -1n, logAppendTimeMs: -1n, logStartOffset: -1n };

export class PendingBatch {
  readonly topic: string;
  readonly partition: number;
  readonly order: number;
  readonly createdMs: number;
  readonly terms: BatchTerms | undefined;
  /** Resolves when it is answered or given up. */
  readonly settled: Promise<void>;
  /** No record is added any more. */
  isSealed = false;
  /** It cannot be sent yet: its program compresses it. */
  isPacking = false;
  /** Monotonic ms of its last try. */
  sentMs = 0;
  /** Ms that it has been under way, in all tries that have failed. */
  triedMs = 0;
  /** A try has ended without an answer: its records may or may not be in the log. */
  isUncertain = false;
  /** Why it is not in the log yet. */
  lastFailure: Error | undefined;
  sequence: Sequence | undefined;
  /** At most, before compression. */
  sizeBytes = BATCH_HEADER_BYTES;
  readonly #buffer: SendBuffer;
  readonly #writer: BatchWriter;
  /** The calls that have brought the records, by record. */
  readonly #calls: BatchedCall[] = [];
  #lastCall: BatchedCall | undefined;
  #callCount = 0;
  /** The records' numbers within their calls. */
  readonly #indexes: number[] = [];
  #encoded: Uint8Array | undefined;
  /** Its records as its program has compressed them, or why it could not. */
  #packed: Uint8Array | Error | undefined;
  #isSettled = false;
  #markSettled: () => void = () => undefined;

  constructor(options: BatchPlaceOptions) {
    const { topic, partition, buffer, order, createdMs, expectedBytes, terms } = options;
    this.topic = topic;
    this.partition = partition;
    this.order = order;
    this.createdMs = createdMs;
    this.terms = terms;
    this.#buffer = buffer;
    this.#writer = new BatchWriter(expectedBytes);
    this.settled = new Promise((resolve) => (this.#markSettled = resolve));
  }

  get recordCount(): number {
    return this.#writer.recordCount;
  }

  /** Copies a record in. `index`: its number within the call, which is told what becomes of it. */
  add(record: RecordForm, call: BatchedCall, index: number): void {
    const { bytesMax } = record;
    this.#writer.add(record);
    const isNew = call !== this.#lastCall;
    this.#lastCall = call;
    if (isNew) this.#callCount++;
    this.#calls.push(call);
    this.#indexes.push(index);
    this.sizeBytes += bytesMax;
    this.#buffer.take(bytesMax, isNew ? 1 : 0);
  }

  /** Whether several calls have brought its records. */
  get isShared(): boolean {
    return this.#calls[0] !== this.#calls.at(-1);
  }

  /**
   * The same records in several batches that take its place, each no larger than this or with one
   * record alone. Sequences stay with their records.
   */
  split(bytesMax: number): PendingBatch[] {
    return this.#divide(bytesMax, (last, bytes) => last.sizeBytes + bytes > bytesMax);
  }

  /** The same in two batches, with half of the calls each. It must be shared. */
  halve(): PendingBatch[] {
    const calls = this.#calls;
    const begins = calls.flatMap((call, i) => (i > 0 && call !== calls[i - 1] ? [i] : []));
    const middle = begins[begins.length >> 1];
    return this.#divide(this.sizeBytes / 2, (_last, _bytes, i) => i === middle);
  }

  /** Whether it has records of a cancelled call, and no broker can have them. */
  get hasCancelled(): boolean {
    if (this.sequence !== undefined || this.isUncertain) return false;
    if (this.#callCount === 1) return this.#lastCall?.isOver === true;
    return this.#calls.some(({ isOver }) => isOver === true);
  }

  /** A batch with the records of the calls that are not cancelled; none if there are none. */
  withoutCancelled(): PendingBatch[] {
    return this.#divide(this.sizeBytes, () => false, true);
  }

  /** `isNext`: whether the record at `i` begins another batch. */
  #divide(
    expectedBytes: number,
    isNext: (last: PendingBatch, bytes: number, i: number) => boolean,
    dropsCancelled = false,
  ): PendingBatch[] {
    const parts: PendingBatch[] = [];
    const form = new RecordForm();
    const cursor = new RecordCursor(this.#writer.records);
    const { baseTimestamp, recordCount } = this.#writer;
    for (let i = 0; i < recordCount; i++) {
      cursor.next();
      if (dropsCancelled && this.#calls[i]?.isOver === true) continue;
      const { key, value, timestampDelta } = cursor;
      const headers = cursor.headers();
      form.fill({ key, value, headers, timestamp: baseTimestamp + timestampDelta });
      let last = parts.at(-1);
      if (last === undefined || isNext(last, form.bytesMax, i)) {
        if (last !== undefined) last.isSealed = true;
        last = this.#part(i, expectedBytes);
        parts.push(last);
      }
      last.add(form, this.#calls[i] as BatchedCall, this.#indexes[i] as number);
    }
    this.#settle();
    void Promise.all(parts.map(({ settled }) => settled)).then(this.#markSettled);
    return parts;
  }

  /** Empty, for the records from one on. */
  #part(from: number, expectedBytes: number): PendingBatch {
    const { topic, partition, order, createdMs, terms, sequence } = this;
    const place = { topic, partition, order: order + from, createdMs, expectedBytes, terms };
    const part = new PendingBatch({ ...place, buffer: this.#buffer });
    part.isSealed = this.isSealed;
    part.isUncertain = this.isUncertain;
    part.lastFailure = this.lastFailure;
    part.sequence = sequence && { ...sequence, base: addToSequence(sequence.base, from) };
    return part;
  }

  /** Has its program compress the records, before it is sent. None is added any more. */
  async pack(pack: Pack): Promise<void> {
    this.isSealed = true;
    this.isPacking = true;
    this.#packed = await pack(this.#writer.records).catch((error: Error) => error);
    this.isPacking = false;
  }

  /** The same bytes at every try under one sequence. Throws where there is no such codec. */
  encode(codec: number): Uint8Array {
    const { sequence } = this;
    if (this.#packed instanceof Error) throw this.#packed;
    this.#encoded ??= this.#writer.finish({
      codec: this.terms?.codec ?? codec,
      stored: this.#packed,
      ...(sequence === undefined ? {} : {
        producerId: sequence.producerId,
        producerEpoch: sequence.epoch,
        baseSequence: sequence.base,
        isTransactional: sequence.isTransactional ?? false,
      }),
    });
    return this.#encoded;
  }

  /** As it was sent last; before that, at most. */
  get sentBytes(): number {
    return this.#encoded?.length ?? this.sizeBytes;
  }

  setSequence(sequence: Sequence | undefined): void {
    this.sequence = sequence;
    this.#encoded = undefined;
  }

  /** All as the broker tells them; -1: not told. */
  resolve({ baseOffset, logAppendTimeMs, logStartOffset }: AnsweredBatch = UNTOLD): void {
    if (!this.#settle()) return this.#markSettled();
    const { topic, partition } = this;
    const offset = safeInteger(baseOffset);
    const written = {
      topic,
      partition,
      offset,
      timestamp: safeInteger(logAppendTimeMs),
      startOffset: safeInteger(logStartOffset),
    };
    const calls = this.#calls;
    for (let from = 0; from < calls.length;) {
      const call = calls[from] as BatchedCall;
      let to = from + 1;
      while (calls[to] === call) to++;
      call.written(written, from, to - from);
      from = to;
    }
    this.#markSettled();
  }

  /** `ofRecords`: what the broker says of some of them, by their place in the batch. */
  reject(error: Error, ofRecords?: ReadonlyMap<number, Error>): void {
    this.#fail(error, ofRecords);
    this.#markSettled();
  }

  /** Whether its records have their outcome, or are in other batches. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /**
   * Fails its records while it is in flight. `settled` of a transactional batch still waits for the
   * response: an abort that overtook the batch would leave it to the next transaction.
   */
  expire(error: Error): void {
    this.#fail(error);
    if (this.sequence?.isTransactional !== true) this.#markSettled();
  }

  #fail(error: Error, ofRecords?: ReadonlyMap<number, Error>): void {
    if (!this.#settle()) return;
    this.#calls.forEach((call, i) =>
      call.failed(this.#indexes[i] as number, ofRecords?.get(i) ?? error)
    );
  }

  /** False: its records have their outcome already, or are in other batches. */
  #settle(): boolean {
    if (this.#isSettled) return false;
    this.#isSettled = true;
    this.#buffer.free(this.sizeBytes - BATCH_HEADER_BYTES, this.#callCount);
    return true;
  }
}
