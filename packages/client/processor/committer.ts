// Commits a processor's backlog in transactions, one at a time, while the handlers continue.
//
// A failed transaction is retried from the backlog, without calling handlers again. If the brokers
// reject a record, transactions are halved until the input that caused it is alone.

import { reason, sleep, type Timer, type TopicPartition } from "@odradek/base";
import { backoffMs } from "../cluster/backoff.ts";
import type { Connections } from "../cluster/connections.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import type { GroupReading } from "../groups/group_reading.ts";
import { smallerLetter } from "../groups/running/dead_letters.ts";
import { within } from "../groups/running/within.ts";
import { RecordError } from "../record_error.ts";
import { TransactionError } from "../transactions/transaction_error.ts";
import { Backlog, type Commit, type Processed } from "./backlog.ts";
import { commitFailureOf } from "./commit_errors.ts";
import type { CommitWriter } from "./commit_writer.ts";
import type { CommitSettings } from "./options.ts";

/** The interval for positions that advance without a handler, such as over transaction markers. */
const IDLE_COMMIT_MS = 5000;
/** Handlers pause at this many transactions: one in flight, and the next. */
const BACKLOG_LOAD_MAX = 2;

export interface CommitterOptions extends CommitSettings {
  readonly cluster: Connections;
  readonly groupId: string;
  readonly events: RecordEvents;
  readonly reading: Pick<GroupReading, "positions">;
  readonly writer: CommitWriter;
  /** Pauses all handlers. */
  readonly pause: () => Disposable;
}

export class BacklogCommitter {
  readonly #options: CommitterOptions;
  readonly #backlog: Backlog;
  readonly #stopping = new AbortController();
  /** Flushes in progress. Each is called after every change to the backlog. */
  readonly #flushes = new Set<() => void>();
  /** Records per transaction. Halved by a failure, doubled by a success. */
  #limit: number;
  /** The last transaction, if it has failed and may have committed. */
  #uncertain: Commit | undefined;
  #failures = 0;
  /** Monotonic ms at which the first attempt since the last success began. */
  #attemptingSinceMs: number | undefined;
  /** Monotonic ms at which the next transaction is due. */
  #dueMs = 0;
  #timer: Timer | undefined;
  #wake: (() => void) | undefined;
  #pause: Disposable | undefined;

  constructor(options: CommitterOptions) {
    this.#options = options;
    this.#backlog = new Backlog(options.maxRecords);
    this.#limit = options.maxRecords;
  }

  /** Whether no transaction has succeeded for a whole transaction timeout. */
  get isStuck(): boolean {
    return this.#attemptingMs >= this.#options.transactionTimeoutMs;
  }

  /** Commits until `stop`. Rejects if the backlog cannot be committed. */
  async run(): Promise<void> {
    const { signal } = this.#stopping;
    try {
      while (!(await this.#attempt(() => this.#options.writer.initialize())));
      while (!signal.aborted) {
        if (this.#failures === 0) await this.#untilDue();
        if (!signal.aborted) await this.#attempt(() => this.#commitNext());
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.stop();
    }
  }

  stop(): void {
    this.#stopping.abort();
    this.#commitWithin(0);
    this.#changed();
  }

  add(entry: Omit<Processed, "sizeBytes">): void {
    const backlog = this.#backlog;
    backlog.add(entry);
    if (backlog.load >= BACKLOG_LOAD_MAX) this.#pause ??= this.#options.pause();
    if (backlog.load >= 1) this.#commitWithin(0);
    else if (backlog.length === 1) this.#commitWithin(this.#options.commitIntervalMs);
  }

  assigned(partitions: readonly TopicPartition[]): void {
    this.#backlog.assign(partitions);
  }

  /** Commits the records of these partitions, for at most one transaction timeout. */
  async flush(partitions: readonly TopicPartition[]): Promise<void> {
    const { cluster, transactionTimeoutMs } = this.#options;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = (): void => {
      if (this.#stopping.signal.aborted || !this.#backlog.has(partitions)) resolve();
      else this.#commitWithin(0);
    };
    this.#flushes.add(check);
    check();
    await within(cluster.clock, transactionTimeoutMs, promise);
    this.#flushes.delete(check);
  }

  /** Discards the uncommitted output of partitions. Their next owner processes the input again. */
  release(partitions: readonly TopicPartition[]): void {
    const count = this.#backlog.release(partitions);
    if (count === 0) return;
    const what = `Gave up partitions with ${count} processed records that may not be committed`;
    this.#options.events.warn("ODRADEK_COMMIT_FAILED", `${what}: the next owner continues`);
    this.#changed();
  }

  get #attemptingMs(): number {
    const nowMs = this.#options.cluster.clock.monotonic();
    return nowMs - (this.#attemptingSinceMs ?? nowMs);
  }

  #untilDue(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    this.#schedule();
    return promise;
  }

  #commitWithin(ms: number): void {
    const dueMs = this.#options.cluster.clock.monotonic() + ms;
    if (dueMs >= this.#dueMs) return;
    this.#dueMs = dueMs;
    this.#schedule();
  }

  #schedule(): void {
    const { clock } = this.#options.cluster;
    const wake = this.#wake;
    if (wake === undefined) return;
    const fire = (): void => {
      this.#wake = undefined;
      wake();
    };
    const waitMs = this.#dueMs - clock.monotonic();
    this.#timer?.cancel();
    if (waitMs <= 0) fire();
    else this.#timer = clock.schedule(waitMs, fire);
  }

  /** Returns false after a retriable failure and its backoff. */
  async #attempt(action: () => Promise<void>): Promise<boolean> {
    const { cluster, groupId, events, commitTimeoutMs } = this.#options;
    const { clock, settings, random } = cluster;
    const { signal } = this.#stopping;
    this.#attemptingSinceMs ??= clock.monotonic();
    try {
      await action();
      this.#attemptingSinceMs = undefined;
      this.#failures = 0;
      return true;
    } catch (error) {
      signal.throwIfAborted();
      cluster.meter.transactionEnded(groupId, "failed");
      if (error instanceof RecordError || commitFailureOf(error) === "fatal") throw error;
      if (this.#attemptingMs >= commitTimeoutMs) {
        const what = `Cannot commit for group "${groupId}" within commitTimeoutMs`;
        const message = `${what} (${commitTimeoutMs} ms): ${reason(error)}`;
        throw new TransactionError("fatal", message, { cause: error });
      }
      events.warn("ODRADEK_COMMIT_FAILED", `Retrying a transaction: ${reason(error)}`);
      await sleep(clock, backoffMs(++this.#failures, settings.retryBackoff, random), signal);
      return false;
    }
  }

  async #commitNext(): Promise<void> {
    const { cluster, reading, writer, commitIntervalMs } = this.#options;
    const uncertain = this.#uncertain;
    if (uncertain !== undefined && (await writer.hasCommitted(uncertain))) {
      this.#committed(uncertain);
    }
    this.#uncertain = undefined;
    const commit = this.#backlog.next(this.#limit, reading.positions());
    const { entries, offsets } = commit;
    const isAll = entries.length === this.#backlog.length;
    const waitMs = entries.length > 0 ? commitIntervalMs : IDLE_COMMIT_MS;
    this.#dueMs = isAll ? cluster.clock.monotonic() + waitMs : 0;
    if (offsets.length === 0) return;
    try {
      await writer.write(commit);
      this.#committed(commit);
    } catch (error) {
      this.#uncertain = commit;
      this.#dueMs = 0;
      if (entries.length > 1) this.#limit = Math.ceil(entries.length / 2);
      if (!this.#isolateRejected(entries, error)) throw error;
    }
  }

  /** Returns false unless the brokers have rejected a record. Throws RecordError. */
  #isolateRejected(entries: readonly Processed[], error: unknown): boolean {
    const { cluster, groupId, writer } = this.#options;
    const failure = commitFailureOf(error);
    const [entry] = entries;
    if (entry === undefined || (failure !== "too large" && failure !== "invalid")) return false;
    cluster.meter.transactionEnded(groupId, "failed");
    if (entries.length > 1) return true;
    const { record, letter, attempts: deliveryCount } = entry;
    const cause = error instanceof TransactionError ? error.cause : error;
    if (letter !== undefined) {
      entry.letter = (failure === "too large" && smallerLetter(letter)) || letter;
      if (entry.letter === letter)
        throw new RecordError("Cannot write a dead letter for", record, cause);
      return true;
    }
    const rejected = new RecordError("Cannot write the output of", record, cause);
    if (writer.deadLetters === undefined) throw rejected;
    entry.letter = { record, failure: { error: rejected, deliveryCount } };
    return true;
  }

  #committed(commit: Commit): void {
    const { cluster, groupId, events, writer, maxRecords } = this.#options;
    this.#backlog.committed(commit);
    this.#limit = Math.min(maxRecords, 2 * this.#limit);
    cluster.meter.transactionEnded(groupId, "committed");
    for (const { record, letter } of commit.entries) {
      if (letter) events.deadLettered(record, writer.deadLetters ?? "", letter.failure.error);
    }
    this.#changed();
  }

  #changed(): void {
    for (const check of this.#flushes) check();
    if (this.#backlog.load >= BACKLOG_LOAD_MAX) return;
    // Handlers start synchronously, and may fill the backlog again.
    const pause = this.#pause;
    this.#pause = undefined;
    pause?.[Symbol.dispose]();
  }
}
