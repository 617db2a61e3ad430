// A call of `sendAll`: takes its records one after the other as there is room for them, and has one
// promise for all.

import type { Clock } from "@odradek/base";
import type { AnyTopic } from "../../serdes/topic.ts";
import { wrongArgument } from "../../settings.ts";
import type { OffsetRange } from "../record.ts";
import { type AnyRecord, OutgoingRecord } from "./outgoing_record.ts";
import { SendAllError } from "./send_all_error.ts";
import { memoryOf, WAITING_CALL_BYTES } from "./send_buffer.ts";
import type { EndableCall, WrittenBatch } from "./send_call.ts";

type WritableRange = { -readonly [Name in keyof OffsetRange]: OffsetRange[Name] };

export interface BulkSendOptions {
  readonly topic: AnyTopic;
  readonly records: Iterable<AnyRecord>;
  readonly clock: Clock;
}

/** Records that slow serdes convert at the same time. */
const AHEAD_MAX = 256;
/** Records that are looked at to guess the size of all. */
const SAMPLE_COUNT = 16;

export class BulkSend implements EndableCall {
  readonly promise: Promise<OffsetRange[]>;
  record: OutgoingRecord | undefined;
  pending: Promise<void> | undefined;
  readonly #options: BulkSendOptions;
  readonly #iterator: Iterator<AnyRecord>;
  /** Filled again for each record, unless serdes need time. */
  #own = new OutgoingRecord();
  /** Records that are converted, last to first. */
  #ahead: OutgoingRecord[] = [];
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
  constructor(options: BulkSendOptions) {
    const { records } = options;
    const isIterable = typeof records === "object" && Symbol.iterator in (records ?? {});
    if (!isIterable) throw wrongArgument("records", records, "an iterable of { key, value }");
    this.#options = options;
    this.#iterator = records[Symbol.iterator]();
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    this.advance();
  }

  /** What an iterator makes one after the other takes no memory before. */
  get waitingBytes(): number {
    const { records } = this.#options;
    if (!Array.isArray(records)) return WAITING_CALL_BYTES;
    const step = Math.max(1, Math.floor(records.length / SAMPLE_COUNT));
    let bytes = 0;
    let count = 0;
    for (let i = 0; i < records.length; i += step, count++) bytes += memoryOf(records[i] ?? {});
    return count === 0 ? 0 : (bytes / count) * records.length;
  }

  advance(): void {
    this.record = this.#ahead.pop();
    while (this.record === undefined && !this.#isDrained) {
      const source = this.#pull();
      if (source === undefined) return;
      const record = this.#own;
      const pending = this.#take(record, source.value);
      if (pending === "failed") continue;
      if (pending !== undefined) return this.#convertAhead(pending);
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
    for (const { index } of this.#ahead.splice(0)) this.failed(index, error);
    const { records } = this.#options;
    if (this.#isDrained) return;
    if (Array.isArray(records)) {
      for (let i = this.#takenCount; i < records.length; i++) this.#failures.set(i, error);
    }
    this.#drained();
  }

  end(reason: unknown): void {
    this.#isOver = true;
    this.#reject(reason);
    this.record = undefined;
    this.pending = undefined;
    this.#ahead = [];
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

  /** Has serdes that need time convert many records at once. Their order stays. */
  #convertAhead(first: Promise<void>): void {
    const converting = [this.#settled(this.#own, first)];
    this.#own = new OutgoingRecord();
    while (converting.length < AHEAD_MAX) {
      const source = this.#pull();
      if (source === undefined) break;
      const record = new OutgoingRecord();
      const pending = this.#take(record, source.value);
      if (pending !== "failed") converting.push(this.#settled(record, pending));
    }
    if (this.#isOver) return;
    const converted = Promise.all(converting).then((records) => {
      if (this.#isOver) return;
      this.pending = undefined;
      this.#ahead = records.filter((one) => one !== undefined).reverse();
      this.advance();
    });
    // A serde that hangs must not hold up others once the call has ended.
    const ended = new Promise<void>((resolve) => (this.#markEnd = resolve));
    this.pending = Promise.race([converted, ended]);
  }

  async #settled(
    record: OutgoingRecord,
    pending: Promise<void> | undefined,
  ): Promise<OutgoingRecord | undefined> {
    try {
      await pending;
      return record;
    } catch (error) {
      this.failed(record.index, error);
      return undefined;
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
