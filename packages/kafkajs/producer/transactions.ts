// The transactions of a producer: one at a time, and each ends when the program says so.

import { sleep } from "@odradek/base";
import {
  BrokerRefused,
  type Cluster,
  Coordinator,
  mayRetry,
  NOBODY,
  type Sender,
  TransactionSession,
} from "@odradek/client/internal";
import type { TransactionCommit, GroupCommits } from "../connection/group_commits.ts";
import { KafkaJSError, KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { Offsets, PartitionOffset } from "../types/offsets.ts";
import type { ProducerBatch, RecordMetadata, Transaction } from "../types/producer.ts";
import { batchOf } from "./checked_batch.ts";

export interface TransactionsOptions {
  readonly cluster: Cluster;
  readonly transactionalId: string;
  readonly transactionTimeoutMs: number;
  /** Sends for transactions alone. */
  readonly sender: Sender;
  readonly send: (batch: ProducerBatch) => Promise<RecordMetadata[]>;
  /** Returns what a call of the program rejects with. */
  readonly errorOf: (thrown: unknown) => unknown;
  /** Told of the offsets that are committed. */
  readonly commits: Pick<GroupCommits, "tell">;
}

/** As long as Kafka's Java client waits. */
const BUSY_MS_MAX = 60_000;
const BUSY_PAUSE_MS = 100;

type CommittedPartition = PartitionOffset & { readonly metadata?: string | null };

const ONGOING =
  "There is already an ongoing transaction for this producer. " +
  "Please end the transaction before beginning another.";

export class OwnTransactions {
  readonly #options: TransactionsOptions;
  readonly #session: TransactionSession;
  /** Group coordinators, by group. */
  readonly #groups = new Map<string, Coordinator>();
  #open: OpenTransaction | "beginning" | undefined;

  constructor(options: TransactionsOptions) {
    this.#options = options;
    this.#session = new TransactionSession(options.cluster, options);
  }

  async begin(): Promise<Transaction> {
    if (this.#open !== undefined) throw new KafkaJSNonRetriableError(ONGOING);
    this.#open = "beginning";
    try {
      await this.#beginSession();
      this.#options.sender.begin(this.#session);
      this.#open = new OpenTransaction();
      return this.#scope(this.#open);
    } catch (error) {
      this.#open = undefined;
      throw this.#options.errorOf(error);
    }
  }

  /** Waits for what another producer has left open, which its coordinator aborts first. */
  async #beginSession(): Promise<void> {
    const { clock } = this.#options.cluster;
    const untilMs = clock.monotonic() + BUSY_MS_MAX;
    for (;;) {
      try {
        return await this.#session.begin();
      } catch (error) {
        const isBusy = error instanceof BrokerRefused && error.error === "CONCURRENT_TRANSACTIONS";
        if (!isBusy || clock.monotonic() >= untilMs) throw error;
        await sleep(clock, BUSY_PAUSE_MS);
      }
    }
  }

  /** Aborts what is open, if it can: else its coordinator does so in time. */
  async close(): Promise<void> {
    const open = this.#open;
    if (open instanceof OpenTransaction) await this.#abort(open).catch(() => undefined);
    this.#options.sender.close();
  }

  #scope(open: OpenTransaction): Transaction {
    const isActive = () => this.#open === open;
    /** As functions of a transaction: they reject once it has ended. */
    const guarded =
      <Args extends unknown[], T>(action: (...args: Args) => Promise<T>) =>
      async (...args: Args): Promise<T> => {
        if (!isActive()) {
          throw new KafkaJSNonRetriableError("Cannot continue to use transaction once ended");
        }
        return await action(...args).catch((error) => {
          throw this.#options.errorOf(error);
        });
      };
    const send = (batch: ProducerBatch) => open.watch(this.#options.send(batch));
    return {
      send: guarded((record) => send(batchOf(record))),
      sendBatch: guarded(send),
      sendOffsets: guarded((offsets) => open.watch(this.#sendOffsets(offsets, open))),
      commit: guarded(() => this.#commit(open)),
      abort: guarded(() => this.#abort(open)),
      isActive,
    };
  }

  async #commit(open: OpenTransaction): Promise<void> {
    await open.settled();
    // Without all of its messages it would not be what the program meant.
    if (open.failure !== undefined) throw open.failure;
    if (open.isUsed) await this.#session.commit();
    this.#open = undefined;
    for (const [groupId, offsets] of open.offsets) this.#options.commits.tell(groupId, offsets);
  }

  async #abort(open: OpenTransaction): Promise<void> {
    const { sender } = this.#options;
    sender.halt(new KafkaJSNonRetriableError("The transaction is aborted"));
    await sender.flush();
    await open.settled();
    try {
      if (open.isUsed) await this.#session.abort();
    } catch (error) {
      // The next transaction tries again to abort this one. That would be refused for ever after a
      // commit whose answer was lost.
      if (!mayRetry(error)) this.#session.renew();
      throw error;
    } finally {
      this.#open = undefined;
    }
  }

  async #sendOffsets(
    { consumerGroupId, topics }: Offsets & { consumerGroupId: string },
    open: OpenTransaction,
  ): Promise<void> {
    if (!consumerGroupId) throw new KafkaJSNonRetriableError("Missing consumerGroupId");
    if (!topics) throw new KafkaJSNonRetriableError("Missing offset topics");
    const offsets = topics.flatMap(({ topic, partitions }) =>
      partitions.map(({ partition, offset, metadata }: CommittedPartition) => ({
        topic,
        partition,
        offset: Number(offset),
        metadata: metadata ?? "",
      })),
    );
    const coordinator = this.#groupOf(consumerGroupId);
    const group = { coordinator, committer: () => NOBODY };
    await this.#session.commitOffsets(group, offsets, new AbortController().signal);
    open.offsets.set(consumerGroupId, [...(open.offsets.get(consumerGroupId) ?? []), ...offsets]);
  }

  #groupOf(groupId: string): Coordinator {
    const { cluster } = this.#options;
    return this.#groups.getOrInsertComputed(groupId, () => new Coordinator(cluster, groupId));
  }
}

/** What a transaction has done so far. */
class OpenTransaction {
  /** Those that it commits, by group. */
  readonly offsets = new Map<string, readonly TransactionCommit[]>();
  /** Its coordinator may know of it. */
  isUsed = false;
  /** Why it cannot commit. */
  failure: unknown;
  readonly #under = new Set<Promise<unknown>>();

  async watch<T>(action: Promise<T>): Promise<T> {
    this.#under.add(action);
    try {
      const done = await action;
      if (!Array.isArray(done) || done.length > 0) this.isUsed = true;
      return done;
    } catch (error) {
      // What was wrong before anything was sent spoils nothing.
      if (error instanceof KafkaJSError) throw error;
      this.isUsed = true;
      this.failure ??= error;
      throw error;
    } finally {
      this.#under.delete(action);
    }
  }

  /** Resolves when nothing is in flight any more. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#under);
  }
}
