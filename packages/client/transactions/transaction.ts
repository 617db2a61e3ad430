// A transaction while its function runs: takes records and offsets, and notices what fails. It can
// only commit as a whole, so the first failure decides.

import { type Clock, Fault, keyOf } from "@odradek/base";
import { type GroupReader, type GroupReading, READING } from "../groups/group_reading.ts";
import { checkOffsets, type GroupOffset } from "../groups/offsets.ts";
import type { CallOptions } from "../cluster/connections.ts";
import type { Delivery, OffsetRange, ProducerRecord, TypedRecord } from "../producer/record.ts";
import type { RecordTaker } from "../producer/sending/intake.ts";
import type { AnyRecord } from "../producer/sending/outgoing_record.ts";
import type { RecordSender } from "../producer/sending/record_sender.ts";
import type { BrokerRefused } from "../refused.ts";
import { type AnyTopic, isTopic, type Topic } from "../serdes/topic.ts";
import type { ProducerConsumers } from "./consumer_guard.ts";
import { aborted, TransactionError } from "./transaction_error.ts";

/** Writes records and commits offsets atomically. `Producer.transaction` passes it. */
export interface TransactionScope extends RecordSender {
  /**
   * Sends a record like `Producer.send`. The commit waits for it, so await it only if you need its
   * offset. Rejects with TransactionError if the transaction can no longer commit.
   */
  send(record: ProducerRecord): Promise<Delivery>;
  send<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    record: TypedRecord<NoInfer<K>, NoInfer<V>>,
    options?: CallOptions,
  ): Promise<Delivery>;
  /** Sends many records, and resolves with their partitions and offsets in the same order. */
  sendAll(records: Iterable<ProducerRecord>): Promise<Delivery[]>;
  /** Sends many records like `Producer.sendAll`. The commit waits for them. */
  sendAll<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    records: Iterable<TypedRecord<NoInfer<K>, NoInfer<V>>>,
    options?: CallOptions,
  ): Promise<OffsetRange[]>;
  /**
   * Commits offsets of a group with the transaction; by default, those of all records that the
   * consumer's loop has received. If the transaction is aborted, the loop receives them again.
   * Throws Fault "configuration" unless the consumer has `autoCommitMs: false`.
   */
  commit(consumer: GroupReader, offsets?: readonly GroupOffset[]): void;
}

export type TransactionWork<T> = (transaction: TransactionScope) => T | Promise<T>;

export interface OpenTransactionOptions {
  readonly transactionalId: string;
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** The producer's. */
  readonly records: RecordTaker;
  readonly consumers: ProducerConsumers;
}

export class OpenTransaction {
  /** What the program gets: functions that it may also take out of the object. */
  readonly scope: TransactionScope = {
    send: (to: ProducerRecord | AnyTopic, record?: AnyRecord, options?: CallOptions) =>
      this.#write((records, doom) => records.send(to, record, { ...options, doom })),
    sendAll: this.#sendAll.bind(this) as TransactionScope["sendAll"],
    commit: (consumer, offsets) => this.#commit(consumer, offsets),
  };
  /** Something was sent or committed, so that the coordinator may know of the transaction. */
  isUsed = false;
  /** Offsets by consumer, and by partition. */
  readonly offsets = new Map<GroupReading, Map<string, GroupOffset>>();
  readonly #options: OpenTransactionOptions;
  readonly #beganMs: number;
  readonly #doom = new AbortController();
  readonly #interruption: Promise<never>;
  #interrupt: (error: Error) => void = () => undefined;
  #failure: Error | undefined;
  #isOver = false;
  #unsettled = 0;
  readonly #settled: Promise<void>;
  #noneLeft: () => void = () => undefined;

  constructor(options: OpenTransactionOptions) {
    this.#options = options;
    this.#beganMs = options.clock.monotonic();
    this.#interruption = new Promise((_, reject) => (this.#interrupt = reject));
    this.#interruption.catch(() => undefined);
    this.#settled = new Promise((resolve) => (this.#noneLeft = resolve));
  }

  /** Why it cannot commit. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  /** Whether the transaction is waiting for its callback. */
  get isInCallback(): boolean {
    return !this.#isOver;
  }

  /** Aborts when it cannot commit any more. */
  get signal(): AbortSignal {
    return this.#doom.signal;
  }

  /** Notes that it cannot commit. Returns why, which is the first failure. */
  fail(error: unknown): Error {
    this.#failure ??= aborted(this.#options.transactionalId, error);
    this.#doom.abort(this.#failure);
    return this.#failure;
  }

  /** Ends it now, whatever its function does. */
  interrupt(error: unknown): void {
    this.#interrupt(this.fail(error));
  }

  /** Settles as `action`, unless the time is up or the transaction is interrupted before. */
  async within<T>(action: () => Promise<T>): Promise<T> {
    const { clock, timeoutMs } = this.#options;
    const timer = clock.schedule(timeoutMs, () => this.interrupt(this.#late()));
    try {
      return await Promise.race([action(), this.#interruption]);
    } finally {
      timer.cancel();
    }
  }

  /**
   * Takes nothing more, and resolves when each record is written or given up. An interrupted
   * function may return while the transaction is aborted: then both wait.
   */
  over(): Promise<void> {
    this.#isOver = true;
    if (this.#unsettled === 0) this.#noneLeft();
    return this.#settled;
  }

  /** Notes that its coordinator has aborted it already, most likely since its time is up. */
  endedBy(error: BrokerRefused): Error {
    const { clock, timeoutMs } = this.#options;
    const isLate = clock.monotonic() - this.#beganMs >= timeoutMs;
    return this.fail(isLate ? this.#late(error) : error);
  }

  #late(cause?: BrokerRefused): TransactionError {
    const { transactionalId, timeoutMs } = this.#options;
    const what = `Transaction "${transactionalId}" was aborted`;
    const why = `it took longer than transactionTimeoutMs (${timeoutMs} ms)`;
    return new TransactionError("aborted", `${what}: ${why}`, cause === undefined ? {} : { cause });
  }

  #write<T>(write: (records: RecordTaker, doom: AbortSignal) => Promise<T>): Promise<T> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return this.#told(Promise.reject(refusal));
    this.isUsed = true;
    this.#unsettled++;
    const sent = write(this.#options.records, this.signal).then(
      (written) => {
        this.#settle();
        return written;
      },
      (error: unknown) => {
        const failure = this.fail(error);
        this.#settle();
        throw failure;
      },
    );
    return this.#told(sent);
  }

  /**
   * Has Node not complain of a rejection that is not awaited, since the transaction reports it. One
   * that has committed cannot report what comes too late.
   */
  #told<T>(promise: Promise<T>): Promise<T> {
    const isTooLate = this.#isOver && this.#failure === undefined;
    if (!isTooLate) promise.catch(() => undefined);
    return promise;
  }

  #sendAll(
    to: AnyTopic | Iterable<ProducerRecord>,
    some: Iterable<AnyRecord>,
    options?: CallOptions,
  ): Promise<Delivery[] | OffsetRange[]> {
    if (isTopic(to)) {
      return this.#write((records, doom) => records.sendAll(to, some, { ...options, doom }));
    }
    const send = (record: ProducerRecord) =>
      this.#write((records, doom) => records.send(record, undefined, { doom }));
    return this.#told(Promise.all(Array.from(to, send)));
  }

  #commit(consumer: GroupReader, offsets?: readonly GroupOffset[]): void {
    const refusal = this.#refusal();
    if (refusal !== undefined) throw refusal;
    const reading = (consumer as Partial<GroupReader> | undefined)?.[READING];
    if (reading === undefined) {
      const remedy =
        "Pass a GroupConsumer. The transaction itself commits when its function returns";
      throw this.fail(new Fault("configuration", `Cannot commit without a group. ${remedy}`));
    }
    if (reading.commitsItself) {
      const why = "auto-commit is enabled. Create it with autoCommitMs: false";
      throw this.fail(new Fault("configuration", `Cannot commit for this consumer: ${why}`));
    }
    if (!this.#options.consumers.admit(reading)) {
      const why = "its offsets would skip the records of an earlier transaction that failed";
      throw this.fail(new Error(`${why}. The consumer receives those records again`));
    }
    const given = offsets && this.#checked(offsets);
    const known = this.offsets.getOrInsertComputed(reading, () => new Map());
    for (const offset of given ?? reading.offsets()) {
      known.set(keyOf(offset), reading.withEpoch({ ...offset }));
    }
  }

  /** Accepts any iterable. An invalid offset aborts the transaction. */
  #checked(offsets: readonly GroupOffset[]): readonly GroupOffset[] {
    try {
      const all = typeof offsets[Symbol.iterator] === "function" ? [...offsets] : offsets;
      checkOffsets(all);
      return all;
    } catch (error) {
      throw this.fail(error);
    }
  }

  #settle(): void {
    if (--this.#unsettled === 0 && this.#isOver) this.#noneLeft();
  }

  #refusal(): Error | undefined {
    if (this.#failure !== undefined) return this.#failure;
    const why = "The transaction has ended: await every use of it inside its callback";
    return this.#isOver ? new Fault("configuration", why) : undefined;
  }
}
