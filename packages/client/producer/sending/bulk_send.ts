// A call of `sendAll`, with one promise for all its records. An iterator is read as buffer space
// becomes free. A collection is read completely before the call returns.

import type { Clock } from "@odradek/base";
import type { AnyTopic } from "../../serdes/topic.ts";
import { wrongArgument } from "../../settings.ts";
import type { OffsetRange } from "../record.ts";
import { HeldRecords } from "./held_records.ts";
import { isCollection } from "./is_collection.ts";
import { type AnyRecord, OutgoingRecord } from "./outgoing_record.ts";
import { SendAllError } from "./send_all_error.ts";
import { memoryOf, WAITING_CALL_BYTES } from "./send_buffer.ts";
import type { EndableCall, WrittenBatch } from "./send_call.ts";

type WritableRange = { -readonly [Name in keyof OffsetRange]: OffsetRange[Name] };

export interface BulkSendOptions {
  readonly topic: AnyTopic;
  readonly records: Iterable<AnyRecord>;
  readonly clock: Clock;
  /** Whether a custom partitioner needs the records as they were passed. */
  readonly needsSources: boolean;
}

/** Records of an iterator that asynchronous serdes convert concurrently. */
const AHEAD_MAX = 256;

export class BulkSend implements EndableCall {
  readonly promise: Promise<OffsetRange[]>;
  record: OutgoingRecord | undefined;
  pending: Promise<void> | undefined;
  readonly #options: Omit<BulkSendOptions, "records">;
  readonly #isCollection: boolean;
  readonly #iterator: Iterator<AnyRecord>;
  /** Filled again for each record, unless serdes need time. */
  #own = new OutgoingRecord();
  /** The records that were read ahead; undefined if there are none. */
  #ahead: HeldRecords | undefined;
  /** Approximate memory of the records that were read ahead. */
  #aheadBytes = 0;
  #takenCount = 0;
  /** Records without an outcome, and one for those that may still come. */
  #openCount = 1;
  #isDrained = false;
  #isOver = false;
  #markEnd: (() => void) | undefined;
  readonly #written: WritableRange[] = [];
  /** The last range of each partition, which may grow. */
  readonly #growing: WritableRange[] = [];
  readonly #failures = new Map<number, unknown>();
  #resolve!: (written: OffsetRange[]) => void;
  #reject!: (error: unknown) => void;

  /** Throws Fault "configuration" unless `records` are iterable. */
  constructor({ records, ...options }: BulkSendOptions) {
    const isIterable = typeof records === "object" && Symbol.iterator in (records ?? {});
    if (!isIterable) throw wrongArgument("records", records, "an iterable of { key, value }");
    this.#options = options;
    this.#isCollection = isCollection(records);
    this.#iterator = records[Symbol.iterator]();
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.advance();
  }

  get waitingBytes(): number {
    return WAITING_CALL_BYTES + this.#aheadBytes;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  own(): void {
    if (this.record === undefined) return;
    if (this.#isCollection) this.#readAhead(undefined);
    else this.record.own();
  }

  advance(): void {
    this.record = this.#shift();
    while (this.record === undefined && !this.#isDrained) {
      const source = this.#pull();
      if (source === undefined) return;
      const record = this.#own;
      const pending = this.#take(record, source.value);
      if (pending === "failed") continue;
      if (pending !== undefined) return this.#readAhead(pending);
      this.record = record;
    }
  }

  written({ topic, partition, offset }: WrittenBatch, at: number, count: number): void {
    const first = offset < 0 ? -1 : offset + at;
    const last = this.#growing[partition];
    const next = last === undefined || last.offset < 0 ? -1 : last.offset + last.count;
    if (last !== undefined && first === next) last.count += count;
    else {
      const range = { topic, partition, offset: first, count };
      this.#growing[partition] = range;
      this.#written.push(range);
    }
    this.#close(count);
  }

  failed(index: number, error: unknown): void {
    this.#failures.set(index, error);
    this.#close(1);
  }

  giveUp(error: unknown): void {
    if (this.pending !== undefined) return this.end(error);
    const { record } = this;
    this.record = undefined;
    if (record !== undefined) this.failed(record.index, error);
    for (let one = this.#shift(); one !== undefined; one = this.#shift()) {
      this.failed(one.index, error);
    }
    if (!this.#isDrained) this.#drained();
  }

  end(reason: unknown): void {
    this.#isOver = true;
    this.#reject(reason);
    this.record = undefined;
    this.pending = undefined;
    this.#ahead = undefined;
    if (!this.#isDrained) this.#drained();
    this.#markEnd?.();
  }

  /** Undefined: there is none left, or the program's iterator has thrown. */
  #pull(): { readonly value: AnyRecord } | undefined {
    try {
      const next = this.#iterator.next();
      // The program may have ended the call in its own iterator.
      if (this.#isOver) this.#endIterator();
      else if (next.done !== true) return next;
    } catch (error) {
      this.#failures.set(this.#takenCount, error);
    }
    if (!this.#isDrained) {
      this.#isDrained = true;
      this.#close(1);
    }
    return undefined;
  }

  #take(record: OutgoingRecord, source: AnyRecord): Promise<void> | undefined | "failed" {
    const { topic, clock } = this.#options;
    record.index = this.#takenCount++;
    this.#openCount++;
    try {
      return record.take(source, topic, clock.now());
    } catch (error) {
      this.failed(record.index, error);
      return "failed";
    }
  }

  /**
   * Takes over the current record and those after it, in order: all of a collection, or AHEAD_MAX
   * of an iterator. `first` is the pending serialization of the current record.
   */
  #readAhead(first: Promise<void> | undefined): void {
    const countMax = this.#isCollection ? Number.POSITIVE_INFINITY : AHEAD_MAX;
    const held = new HeldRecords();
    const converting: Promise<void>[] = [];
    const hold = (pending: Promise<void> | undefined): void => {
      const { index } = this.#own;
      if (pending !== undefined) converting.push(this.#orFail(pending, index));
      this.#hold(held, pending === undefined);
    };
    this.record = undefined;
    hold(first);
    for (let count = 1; count < countMax; count++) {
      const source = this.#pull();
      if (source === undefined) break;
      const pending = this.#take(this.#own, source.value);
      if (pending !== "failed") hold(pending);
    }
    const resume = (): void => {
      if (this.#isOver) return;
      this.pending = undefined;
      this.#ahead = held;
      this.advance();
    };
    if (converting.length === 0 || this.#isOver) return resume();
    // A serde that hangs must not hold up others once the call has ended.
    const ended = new Promise<void>((resolve) => (this.#markEnd = resolve));
    this.pending = Promise.race([Promise.all(converting).then(resume), ended]);
  }

  /** Moves the current record into the queue. */
  #hold(held: HeldRecords, isSerialized: boolean): void {
    const record = this.#own;
    this.#aheadBytes += memoryOf(isSerialized ? record : (record.source ?? record));
    if (isSerialized && !this.#options.needsSources) return held.pack(record);
    if (isSerialized) record.own();
    held.keep(record);
    this.#own = new OutgoingRecord();
  }

  #orFail(pending: Promise<void>, index: number): Promise<void> {
    return pending.catch((error: unknown) => this.failed(index, error));
  }

  /** The next record that was read ahead, and that its serdes have not rejected. */
  #shift(): OutgoingRecord | undefined {
    for (;;) {
      const record = this.#ahead?.shift();
      if (record === undefined || !this.#failures.has(record.index)) return record;
    }
  }

  #drained(): void {
    this.#isDrained = true;
    this.#endIterator();
    this.#close(1);
  }

  #endIterator(): void {
    try {
      this.#iterator.return?.();
    } catch {
      // It is at work, or cannot clean up. The call has its outcome already.
    }
  }

  /** So many have their outcome. With the last one the call has its own. */
  #close(count: number): void {
    this.#openCount -= count;
    if (this.#openCount > 0) return;
    const written = this.#written.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
    if (this.#failures.size === 0) return this.#resolve(written);
    this.#reject(new SendAllError(this.#options.topic.name, written, this.#failures));
  }
}
