// Commits a processor's backlog in transactions, one at a time, while the handlers continue.
//
// A failed transaction is retried from the backlog, without calling handlers again. If the brokers
// reject a record, transactions are split until the input that caused it is alone.

import { reason, sleep, type Timer, type TopicPartition } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { backoffMs } from "../cluster/backoff.ts";
import type { Connections } from "../cluster/connections.ts";
import type { RecordEvents } from "../consumer/records/record_events.ts";
import type { GroupReading } from "../groups/group_reading.ts";
import { smallerLetter, unwrittenLetter } from "../groups/running/dead_letters.ts";
import { RecordError } from "../record_error.ts";
import { TransactionError } from "../transactions/transaction_error.ts";
import { Backlog, type Commit, type Processed } from "./backlog.ts";
import { commitFailureOf } from "./commit_errors.ts";
import type { CommitWriter } from "./commit_writer.ts";
import type { CommitSettings } from "./options.ts";
import { largestEntry, outputsOf, unroutableEntries } from "./rejected_outputs.ts";

/** The interval for positions that advance without a handler, such as over transaction markers. */
const IDLE_COMMIT_MS = 5000;
/** Handlers pause at this many transactions: one in flight, and the next. */
const BACKLOG_LOAD_MAX = 2;
/** Handlers pause at this share of the transaction timeout: synchronous ones delay each request. */
const OLD_TRANSACTION_SHARE = 0.1;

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
  /** The error of the last transaction, if it has failed. */
  lastError: unknown;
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
  #isOld = false;
  /** The last committed output of one input. */
  #writtenOutputs: Processed["outputs"] | undefined;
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

  /** Commits the records and positions of partitions, for at most one transaction timeout. */
  async flush(partitions: readonly TopicPartition[]): Promise<void> {
    const { cluster, reading, transactionTimeoutMs } = this.#options;
    const { promise, resolve } = Promise.withResolvers<void>();
    const check = (): void => {
      const isStopped = this.#stopping.signal.aborted;
      if (isStopped || !this.#backlog.has(partitions, reading.positions())) resolve();
      else this.#commitWithin(0);
    };
    this.#flushes.add(check);
    check();
    await within(cluster.clock, transactionTimeoutMs, promise);
    this.#flushes.delete(check);
  }

  /** Discards the uncommitted output of partitions, and returns the number of its inputs. */
  release(partitions: readonly TopicPartition[]): number {
    const count = this.#backlog.release(partitions);
    if (count === 0) return 0;
    const what = `Gave up partitions with ${count} processed records that may not be committed`;
    this.#options.events.warn("ODRADEK_COMMIT_FAILED", `${what}: the next owner continues`);
    this.#changed();
    return count;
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
      this.lastError = undefined;
      return true;
    } catch (error) {
      signal.throwIfAborted();
      this.lastError = error;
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
    if (offsets.length === 0) return this.#resume();
    try {
      await this.#write(commit);
      this.#committed(commit);
    } catch (error) {
      this.#uncertain = commit;
      this.#dueMs = 0;
      this.#recover(entries, error);
      cluster.meter.transactionEnded(this.#options.groupId, "failed");
    }
  }

  async #write(commit: Commit): Promise<void> {
    const { cluster, writer, transactionTimeoutMs, pause } = this.#options;
    const timer = cluster.clock.schedule(transactionTimeoutMs * OLD_TRANSACTION_SHARE, () => {
      this.#isOld = true;
      this.#pause ??= pause();
    });
    await writer.write(commit).finally(() => timer.cancel());
  }

  /** Prepares the next transaction. Throws unless the failure is due to particular records. */
  #recover(entries: readonly Processed[], error: unknown): void {
    const failure = commitFailureOf(error);
    if (failure === "unroutable") return this.#recoverUnroutable(entries, error);
    const [first] = entries;
    if (entries.length > 1) this.#limit = Math.ceil(entries.length / 2);
    if (first === undefined || (failure !== "too large" && failure !== "invalid")) throw error;
    const cause = error instanceof TransactionError ? error.cause : error;
    if (entries.length === 1) this.#reject(first, cause);
    else if (failure === "too large") this.#backlog.suspect = largestEntry(entries);
  }

  /** If no input has a routable output, the cause is a typo or a missing topic, not a record. */
  #recoverUnroutable(entries: readonly Processed[], error: unknown): void {
    const { cluster, writer } = this.#options;
    const unroutable = unroutableEntries(entries, cluster.view);
    const [first] = unroutable;
    if (first === undefined) throw error;
    const areOthersRoutable =
      this.#writtenOutputs?.every(({ topic }) => cluster.view.topics.has(topic)) === true ||
      entries.some((entry) => outputsOf(entry).length > 0 && !unroutable.has(entry));
    if (areOthersRoutable && writer.deadLetters !== undefined) {
      for (const [entry, cause] of unroutable) this.#reject(entry, cause);
      return;
    }
    const [entry, cause] = first;
    this.#limit = entries.indexOf(entry) || this.#options.maxRecords;
    const { message } = new RecordError("Cannot write the output of", entry.record, cause);
    throw new TransactionError("aborted", message, { cause });
  }

  /** Replaces an output with a dead letter, or that with a smaller one. Throws RecordError. */
  #reject(entry: Processed, cause: unknown): void {
    const { writer } = this.#options;
    const { record, letter, attempts: deliveryCount } = entry;
    if (letter !== undefined) {
      entry.letter = (commitFailureOf(cause) === "too large" && smallerLetter(letter)) || letter;
      if (entry.letter === letter) throw unwrittenLetter(record, cause);
      return;
    }
    const rejected = new RecordError("Cannot write the output of", record, cause);
    if (writer.deadLetters === undefined) throw rejected;
    entry.letter = { record, failure: { error: rejected, deliveryCount } };
  }

  #committed(commit: Commit): void {
    const { cluster, groupId, events, writer, maxRecords } = this.#options;
    this.#backlog.committed(commit);
    this.#limit = Math.min(maxRecords, 2 * this.#limit);
    cluster.meter.transactionEnded(groupId, "committed");
    for (const { record, letter, outputs } of commit.entries) {
      if (letter) events.deadLettered(record, writer.deadLetters ?? "", letter.failure.error);
      else if (outputs.length > 0) this.#writtenOutputs = outputs;
    }
    this.#resume();
  }

  #resume(): void {
    this.#isOld = false;
    this.#changed();
  }

  #changed(): void {
    for (const check of this.#flushes) check();
    if (this.#isOld || this.#backlog.load >= BACKLOG_LOAD_MAX) return;
    // Handlers start synchronously, and may fill the backlog again.
    const pause = this.#pause;
    this.#pause = undefined;
    pause?.[Symbol.dispose]();
  }
}
