// Exactly-once processing: a group consumer whose handlers' output is committed in the same
// transactions as its offsets.
//
//  consumer.run ─▶ handler ─▶ backlog ─▶ transaction: output, dead letters and offsets
//
// Invariant: a record's output enters the backlog at the moment its position advances, and leaves
// it only when it is committed or the member gives up the partition.

import { Fault, reason } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { RecordOf } from "../consumer/records/record_batch.ts";
import { RecordEvents } from "../consumer/records/record_events.ts";
import { TopicSet } from "../consumer/topic_set.ts";
import type { AssignedPartition, ConsumerHealth, PauseTarget } from "../groups/consumer_state.ts";
import { GroupConsumer } from "../groups/group_consumer.ts";
import { READING, type RecordSink, SINK } from "../groups/group_reading.ts";
import type { Rebalance } from "../groups/rebalancing.ts";
import { deadLetterTopicOf, type RunOptions } from "../groups/running/run_options.ts";
import { checkOptions } from "../options/check_options.ts";
import type { TopicSource } from "../serdes/topic_pattern.ts";
import { wrongArgument } from "../settings.ts";
import { TransactionError } from "../transactions/transaction_error.ts";
import { HandlerAttempt, type ProcessorContext } from "./attempt.ts";
import { CommitWriter } from "./commit_writer.ts";
import { BacklogCommitter } from "./committer.ts";
import {
  type ProcessorOptions,
  type ProcessorRunOptions,
  processorSettings,
  PROCESSOR_RUN_NAMES,
} from "./options.ts";
import { OutputSerializer, type StagedOutput } from "./outputs.ts";

export type ProcessorHandler<T extends TopicSource> = (
  record: RecordOf<T>,
  context: ProcessorContext,
) => unknown;

interface HandlerResult {
  readonly outputs: readonly StagedOutput[];
  readonly attempts: number;
}

/** A member of a consumer group that consumes, transforms and produces exactly once. */
export class Processor implements AsyncDisposable {
  readonly #cluster: Connections;
  readonly #consumer: GroupConsumer;
  readonly #writer: CommitWriter;
  readonly #committer: BacklogCommitter;
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  constructor(cluster: Connections, groupId: string, options: ProcessorOptions = {}) {
    const settings = processorSettings(cluster, groupId, options);
    const { onRebalance } = settings.consumer;
    const consumer = new GroupConsumer(cluster, {
      ...settings.consumer,
      onRebalance: async (rebalance) => {
        await this.#rebalanced(rebalance);
        await onRebalance?.(rebalance);
      },
    });
    const shared = { cluster, groupId, reading: consumer[READING] };
    this.#cluster = cluster;
    this.#consumer = consumer;
    this.#writer = new CommitWriter({ ...shared, producer: settings.producer });
    this.#committer = new BacklogCommitter({
      ...shared,
      ...settings.commits,
      events: new RecordEvents(cluster, groupId),
      writer: this.#writer,
      pause: () => consumer.pause(),
    });
  }

  /** The assigned partitions. Their `offset` includes records whose transaction is pending. */
  get assigned(): readonly AssignedPartition[] {
    return this.#consumer.assigned;
  }

  /** Like a consumer's. It is also "stuck" while transactions keep failing. */
  get health(): ConsumerHealth {
    const { health } = this.#consumer;
    const isActive = health === "reading" || health === "joining";
    return isActive && this.#committer.isStuck ? "stuck" : health;
  }

  /** Pauses these topics or partitions (default: all) until the result is disposed. */
  pause(partitions?: PauseTarget | readonly PauseTarget[]): Disposable {
    return this.#consumer.pause(partitions);
  }

  /**
   * Calls the handler for each record, in order within each partition. What it sends is committed
   * atomically with the record's offset. A handler can run more than once for a record, but only
   * one run's output is committed.
   *
   * Resolves when the signal aborts or `close` is called, after the last commit. The processor has
   * then left its group, and cannot run again. Throws like `GroupConsumer.run`, RecordError if a
   * record's output is rejected without `deadLetters`, and TransactionError or BrokerRefused if
   * transactions fail permanently or the last one fails.
   */
  async run<T extends TopicSource>(
    topics: T | readonly T[],
    handler: ProcessorHandler<T>,
    options: ProcessorRunOptions = {},
  ): Promise<void> {
    if (typeof handler !== "function") throw wrongArgument("handler", handler, "a function");
    if (this.#running !== undefined) {
      throw new Fault("configuration", "A processor can run only once: create another one");
    }
    if (this.#closing !== undefined) return;
    const all = checkOptions(options, PROCESSOR_RUN_NAMES);
    this.#writer.deadLetters = deadLetterTopicOf(all.deadLetters, new TopicSet(topics).named);
    this.#running = this.#run(this.#consume(topics, handler, all));
    await this.#running;
  }

  /**
   * Stops the run, commits, and leaves the group. It waits for the running handlers, so a handler
   * must not await it. Every call returns the same promise.
   */
  close(): Promise<void> {
    this.#stopping.abort();
    // The caller of `run` gets its error.
    this.#closing ??= this.#running?.catch(() => undefined) ?? this.#leave();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #consume<T extends TopicSource>(
    topics: T | readonly T[],
    handler: ProcessorHandler<T>,
    options: RunOptions,
  ): Promise<void> {
    const signals = [this.#stopping.signal, ...(options.signal ? [options.signal] : [])];
    const internal = { ...options, signal: AbortSignal.any(signals), [SINK]: this.#sink() };
    const serializer = new OutputSerializer(this.#cluster);
    return this.#consumer.run(
      topics,
      (record, context): HandlerResult | Promise<HandlerResult> => {
        const attempts = context.failures + 1;
        const outputs = new HandlerAttempt(this.#cluster, context, serializer).run((own) =>
          handler(record, own),
        );
        if (Array.isArray(outputs)) return { outputs, attempts };
        return outputs.then((later) => ({ outputs: later, attempts }));
      },
      internal,
    );
  }

  #sink(): RecordSink {
    const committer = this.#committer;
    return {
      commit: (which) => committer.flush([which]),
      done: (record, result) => {
        const { outputs, attempts } = result as HandlerResult;
        committer.add({ record, outputs, attempts, letter: undefined });
      },
      deadLetter: (letter) => {
        const { record, failure } = letter;
        committer.add({ record, outputs: [], attempts: failure.deliveryCount, letter });
      },
    };
  }

  async #run(consuming: Promise<void>): Promise<void> {
    const committer = this.#committer;
    const errors: unknown[] = [];
    const failed = (error: unknown): void => {
      errors.push(error);
      this.#stopping.abort();
    };
    committer.run().catch(failed);
    await consuming.catch(failed);
    const { assigned } = this.#consumer;
    await committer.flush(assigned);
    const count = committer.release(assigned);
    if (count > 0) errors.push(uncommittedError(count, committer.lastError));
    committer.stop();
    await this.#leave();
    if (errors.length > 0) throw errors[0];
  }

  async #leave(): Promise<void> {
    await Promise.all([this.#writer.close(), this.#consumer.close()]);
  }

  async #rebalanced({ type, partitions }: Rebalance): Promise<void> {
    if (type === "assigned") return this.#committer.assigned(partitions);
    if (type === "revoked") await this.#committer.flush(partitions);
    this.#committer.release(partitions);
  }
}

function uncommittedError(count: number, cause: unknown): TransactionError {
  const what = `Stopped with ${count} processed records that may not be committed`;
  const why = cause === undefined ? "no response within transactionTimeoutMs" : reason(cause);
  return new TransactionError("fatal", `${what}: ${why}`, { cause });
}
