// Runs the transactions of a producer sequentially. Each commits when its callback returns, and
// aborts when the callback throws or a write fails.

import { AsyncLocalStorage } from "node:async_hooks";
import { Fault } from "@odradek/base";
import type { ErrorName } from "@odradek/protocol/errors";
import type { Connections } from "../cluster/connections.ts";
import type { BatchTransaction } from "../producer/batch_transaction.ts";
import type { RecordTaker } from "../producer/sending/intake.ts";
import { BrokerRefused, mayRetry } from "../refused.ts";
import { ProducerConsumers } from "./consumer_guard.ts";
import { TransactionSession, type TransactionalIdSettings } from "./session.ts";
import { OpenTransaction, type TransactionWork } from "./transaction.ts";
import { fatal, fenced, isFenced, TransactionError } from "./transaction_error.ts";

/** The part of a producer that writes. */
export interface TransactionWriter {
  /** What is written from now on belongs to this transaction. */
  begin(transaction: BatchTransaction): void;
  readonly records: RecordTaker;
  /** Resolves when all records are written or given up. */
  flush(): Promise<void>;
  /** Gives up what is not on its way to a broker. */
  halt(error: Error): void;
}

/** After these the transaction can be aborted, and the next one can begin. */
const ABORTABLE: readonly ErrorName[] = ["TRANSACTION_ABORTABLE", "UNKNOWN_PRODUCER_ID"];

export class Transactions {
  readonly #cluster: Connections;
  readonly #settings: TransactionalIdSettings;
  readonly #writer: TransactionWriter;
  readonly #session: TransactionSession;
  /** Resolves when all transactions so far have ended. */
  #last: Promise<unknown> = Promise.resolve();
  #open: OpenTransaction | undefined;
  /** Why there can be no other transaction. */
  #end: Error | undefined;
  readonly #consumers: ProducerConsumers;
  /** The transaction whose callback has made the current call. */
  readonly #caller = new AsyncLocalStorage<OpenTransaction>();

  constructor(cluster: Connections, settings: TransactionalIdSettings, writer: TransactionWriter) {
    this.#cluster = cluster;
    this.#settings = settings;
    this.#writer = writer;
    this.#session = new TransactionSession(cluster, settings);
    this.#consumers = new ProducerConsumers(cluster.clock);
  }

  /** Runs a transaction after all earlier ones. */
  run<T>(work: TransactionWork<T>): Promise<T> {
    if (this.#caller.getStore()?.isInCallback === true) return Promise.reject(nested());
    const running = this.#last.then(() => this.#runOrRewind(work));
    this.#last = running.catch(() => undefined);
    return running;
  }

  /** Aborts the open transaction, if there is one, and those that wait. */
  async close(): Promise<void> {
    const closed = new Fault("network", "The producer is closed");
    this.#end ??= closed;
    this.#consumers.hasEnded = true;
    this.#open?.interrupt(closed);
    await this.#last;
  }

  async #runOrRewind<T>(work: TransactionWork<T>): Promise<T> {
    try {
      return await this.#run(work);
    } catch (error) {
      this.#consumers.failed();
      throw error;
    }
  }

  async #run<T>(work: TransactionWork<T>): Promise<T> {
    if (this.#end !== undefined) throw this.#end;
    await this.#begin();
    const transaction = this.#newTransaction();
    this.#open = transaction;
    try {
      const result = await transaction.within(() => this.#fill(transaction, work));
      await this.#commit(transaction);
      return result;
    } catch (error) {
      // A commit that has failed permanently leaves nothing to abort.
      const isEnd = error instanceof TransactionError && error === this.#end;
      const thrown = isEnd ? error : await this.#abort(transaction, error);
      throw thrown;
    } finally {
      this.#open = undefined;
    }
  }

  async #begin(): Promise<void> {
    try {
      await this.#session.begin();
    } catch (error) {
      if (isFenced(error)) throw this.#endBy(fenced(this.#settings.transactionalId, error));
      throw error instanceof BrokerRefused ? this.#notBegun(error) : error;
    }
    // It may have been closed meanwhile.
    if (this.#end !== undefined) throw this.#end;
    this.#writer.begin(this.#session);
  }

  #newTransaction(): OpenTransaction {
    const { transactionalId, transactionTimeoutMs: timeoutMs } = this.#settings;
    const { clock } = this.#cluster;
    const { records } = this.#writer;
    const consumers = this.#consumers;
    return new OpenTransaction({ transactionalId, clock, timeoutMs, records, consumers });
  }

  /** Runs the callback, and waits until its records and offsets are written. */
  async #fill<T>(transaction: OpenTransaction, work: TransactionWork<T>): Promise<T> {
    const result = await this.#caller.run(transaction, work, transaction.scope);
    const over = transaction.over();
    await this.#writer.flush();
    await over;
    if (transaction.failure !== undefined) throw transaction.failure;
    for (const [reading, offsets] of transaction.offsets) {
      if (offsets.size === 0) continue;
      transaction.isUsed = true;
      try {
        await this.#session.commitOffsets(reading, [...offsets.values()], transaction.signal);
        // If the partitions were lost meanwhile, the member may have rejoined and read their
        // offsets before this request arrived. `committer` throws in that case.
        reading.committer();
      } catch (error) {
        reading.refused(error);
        throw transaction.fail(error);
      }
    }
    return result;
  }

  async #commit(transaction: OpenTransaction): Promise<void> {
    try {
      if (transaction.isUsed) await this.#session.commit();
    } catch (error) {
      throw this.#notCommitted(transaction, error);
    }
    for (const [reading, offsets] of transaction.offsets) {
      reading.committed([...offsets.values()]);
      this.#consumers.committed(reading);
    }
  }

  #notCommitted(transaction: OpenTransaction, error: unknown): Error {
    const { transactionalId } = this.#settings;
    if (isFenced(error)) return this.#endBy(fenced(transactionalId, error));
    if (error instanceof BrokerRefused) {
      if (error.error === "INVALID_TXN_STATE") return transaction.endedBy(error);
      if (ABORTABLE.includes(error.error)) return transaction.fail(error);
    }
    const what = mayRetry(error)
      ? "The transaction may or may not be committed: its coordinator is not responding"
      : "The transaction cannot be committed";
    return this.#endBy(fatal(transactionalId, what, error));
  }

  /** Returns what the program is told: its own error, or why the transaction could not commit. */
  async #abort(transaction: OpenTransaction, error: unknown): Promise<unknown> {
    const { transactionalId } = this.#settings;
    const isOurs = error === transaction.failure;
    this.#writer.halt(transaction.fail(error));
    await Promise.all([this.#writer.flush(), transaction.over()]);
    let end: TransactionError | undefined;
    try {
      if (transaction.isUsed) await this.#session.abort();
    } catch (failure) {
      if (isFenced(failure)) end = fenced(transactionalId, failure);
      else if (!mayRetry(failure)) {
        end = fatal(transactionalId, "The transaction cannot be aborted", failure);
      }
    }
    if (end !== undefined) this.#endBy(end);
    return isOurs && end !== undefined ? end : error;
  }

  #endBy(error: TransactionError): TransactionError {
    this.#end = error;
    this.#consumers.hasEnded = true;
    return error;
  }

  #notBegun({ error, message }: BrokerRefused): BrokerRefused {
    const what = `Cannot begin transaction "${this.#settings.transactionalId}": ${message}`;
    const remedy = "Lower transactionTimeoutMs, or raise transaction.max.timeout.ms on the brokers";
    return new BrokerRefused(
      error,
      error === "INVALID_TRANSACTION_TIMEOUT" ? `${what}. ${remedy}` : what,
    );
  }
}

/** The inner transaction would wait for the outer one, and the outer one for the inner. */
function nested(): Fault {
  const what = "Cannot begin a transaction inside another transaction of the same producer";
  const remedy = "Use the outer transaction, or begin the next one outside its callback";
  return new Fault("configuration", `${what}. ${remedy}`);
}
