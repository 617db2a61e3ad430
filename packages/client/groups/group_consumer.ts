// The consumer as a member of a group. The members share the partitions of the topics, and each
// partition is read from the offset that the group has committed.
//
// A program that does not ask for more in time loses its partitions, and others continue with the
// records in its hands.

import { Fault, keyOf, type TopicPartition } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { checkStart } from "../consumer/consumer.ts";
import { Fetcher } from "../consumer/fetcher.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import { decodedRecord } from "../consumer/records/decoding.ts";
import { type BatchOf, batchOf, type RecordOf } from "../consumer/records/record_batch.ts";
import type { TopicSelection } from "../consumer/subscribed_topics.ts";
import { type AnyTopic, topicsByName } from "../serdes/topic.ts";
import { wrongArgument } from "../settings.ts";
import { tracedHandler } from "../telemetry/traced_handler.ts";
import { TracedLoop } from "../telemetry/traced_loop.ts";
import { assignorOf } from "./assignors.ts";
import { Commits, notOurs, passing } from "./commits.ts";
import { type GroupReading, READING } from "./group_reading.ts";
import type { AssignedPartition, ConsumerHealth, SeekPosition } from "./consumer_state.ts";
import { Handling } from "./handling.ts";
import { HeldPartitions } from "./held_partitions.ts";
import { eachBatch, eachRecord, type LoopParts } from "./member_loops.ts";
import { MemberReader } from "./member_reader.ts";
import { Membership } from "./membership.ts";
import type { GroupOffset } from "./offsets.ts";
import {
  consumerSettings,
  type GroupConsumerOptions,
  type GroupConsumerSettings,
} from "./options.ts";
import { LEAVE_MS_MAX, Rebalancing } from "./rebalancing.ts";
import { RecordRun } from "./running/record_run.ts";
import type { HandlerContext } from "./running/record_task.ts";
import { type RunOptions, runSettings } from "./running/run_options.ts";

export interface GroupConsumeOptions {
  /** A topic, a list of topics, or a function that selects topics by name. */
  readonly topic: TopicSelection;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined;
}

/** A member of a consumer group. It joins when it starts consuming, and leaves on `close`. */
export class GroupConsumer implements AsyncDisposable {
  readonly #loop: LoopParts;
  readonly #fetcher: Fetcher;
  readonly #membership: Membership;
  readonly #held: HeldPartitions;
  readonly #commits: Commits;
  readonly #rebalancing: Rebalancing;
  readonly #reader: MemberReader;
  readonly #handling = new Handling();
  /** For transactions that commit offsets of this consumer. */
  readonly [READING]: GroupReading;
  readonly #closing = new AbortController();
  readonly #settings: GroupConsumerSettings;
  readonly #metered: Disposable;
  #run: RecordRun | undefined;
  #running: Promise<void> | undefined;

  constructor(cluster: Connections, options: GroupConsumerOptions) {
    const all = consumerSettings(options);
    this.#settings = all;
    const { autoCommitMs, instanceId = null, rebalanceTimeoutMs } = all;
    const assignors = all.assignors.map(assignorOf);
    const fetcher = new Fetcher(cluster, all);
    const handling = this.#handling;
    const held = new HeldPartitions({ startOf: (which) => fetcher.startOf(which) });
    const membership = new Membership(
      cluster,
      { ...all, assignors, instanceId },
      {
        changed: () => this.#reader.interrupt(),
        sharing: () => void commits.inPassing(handling.place),
        lateMs: () => handling.sinceMs + rebalanceTimeoutMs,
        late: () => this.#rebalancing.giveWay(),
      },
    );
    const commits = new Commits({ clock: cluster.clock, held, membership, autoCommitMs });
    this.#rebalancing = new Rebalancing({
      ...all,
      ...{ cluster, fetcher, held, membership, commits, handling },
      onRebalance: all.onRebalance ?? all.rebalanced,
    });
    const rebalancing = this.#rebalancing;
    const parts = { cluster, fetcher, membership, rebalancing, commits, handling };
    const reader = new MemberReader(parts);
    this.#reader = reader;
    const traced = new TracedLoop({ cluster, groupId: all.groupId });
    this.#loop = { cluster, reader, fetcher, held, handling, traced };
    this.#fetcher = fetcher;
    this.#held = held;
    this.#membership = membership;
    this.#commits = commits;
    this[READING] = this.#readingOf(all);
    this.#metered = cluster.meter.watch(all.groupId, () => this.assigned);
  }

  /** The partitions assigned to this member, each with its position and lag. */
  get assigned(): readonly AssignedPartition[] {
    return this.#held.positions.map(({ offset, ...which }) => {
      const end = this.#fetcher.endOf(which);
      const lag = offset === undefined || end === undefined ? undefined : Math.max(0, end - offset);
      return { ...which, offset, lag };
    });
  }

  /** The consumer's current state, for health checks. */
  get health(): ConsumerHealth {
    const membership = this.#membership;
    if (this.#reader.hasFailed || this.#closing.signal.aborted || membership.hasFailed)
      return "ended";
    if (!this.#reader.isReading) return "idle";
    if (this.#rebalancing.isGivingWay) return "late";
    if (membership.isCutOff) return "unreachable";
    return membership.mustJoin ? "joining" : "reading";
  }

  /**
   * Seeks to an offset, a time, or the start or end, before the next record or batch. Without
   * `topic` and `partition` it applies to all assigned partitions; for later ones, call it in
   * `onRebalance`. Throws Fault "configuration" if no matching partition is assigned.
   */
  seek({ topic, partition, offset }: SeekPosition): void {
    checkStart(offset);
    const wanted = this.#held.all.filter(
      (one) => (topic ?? one.topic) === one.topic && (partition ?? one.partition) === one.partition,
    );
    if (wanted.length === 0) {
      const what = `${topic ?? "any topic"}${partition === undefined ? "" : `-${partition}`}`;
      const remedy = "Call it in onRebalance, when partitions are assigned";
      throw new Fault("configuration", `Cannot seek in ${what}: it is not assigned. ${remedy}`);
    }
    this.#rebalancing.seek(wanted.map((which) => ({ ...which, offset })));
    this.#reader.interrupt();
  }

  /**
   * Pauses these partitions (default: all) until the result is disposed, even if they are assigned
   * later. The member stays in its group.
   */
  pause(partitions?: TopicPartition | readonly TopicPartition[]): Disposable {
    const keys = partitions && new Set([partitions].flat().map(keyOf));
    const pause = this.#fetcher.pause((which) => keys === undefined || keys.has(keyOf(which)));
    return {
      [Symbol.dispose]: () => {
        pause[Symbol.dispose]();
        this.#run?.resumed();
      },
    };
  }

  /**
   * Consumes the assigned partitions, in order within each, until the signal aborts, the loop
   * exits, or the consumer is closed. A record counts as processed when the loop advances or exits,
   * even with an error; `seek(record)` redelivers it. Only one loop can run at a time. Throws
   * BrokerRefused if a broker or the coordinator rejects the client, with FENCED_INSTANCE_ID if
   * another member has taken its `instanceId`. Throws Fault "corrupt" for corrupt records, and
   * Fault "configuration" for an invalid topic. Network failures are retried.
   */
  consume({ topic, signal }: GroupConsumeOptions): AsyncGenerator<ConsumerRecord, void, undefined> {
    return eachRecord(this.#loop, { topic, signal: this.#signalOf(signal) });
  }

  /**
   * Like `consume`, but yields batches, which takes a fraction of the CPU time. A batch counts as
   * processed when the loop advances. If the loop exits first, the batch is redelivered unless
   * `commit` is called.
   */
  async *batches<T extends AnyTopic>(
    topics: T | readonly T[],
    { signal }: { readonly signal?: AbortSignal | undefined } = {},
  ): AsyncGenerator<BatchOf<T>, void, undefined> {
    const byName = topicsByName(topics);
    const options = { topic: [...byName.keys()], signal: this.#signalOf(signal) };
    for await (const records of eachBatch(this.#loop, options)) {
      yield batchOf(records, byName);
    }
  }

  /**
   * Calls the handler for each record, up to `concurrency` at a time. Resolves when the signal
   * aborts or the consumer is closed. A record counts as processed when its handler succeeds or it
   * is dead-lettered. Offsets are committed up to the first unprocessed record. The member keeps
   * its partitions however long handlers take.
   *
   * Throws like `consume`. Without `deadLetters`, throws RecordError if a record fails permanently.
   */
  async run<T extends AnyTopic>(
    topics: T | readonly T[],
    handler: (record: RecordOf<T>, context: HandlerContext) => unknown,
    options: RunOptions = {},
  ): Promise<void> {
    const byName = topicsByName(topics);
    if (typeof handler !== "function") throw wrongArgument("handler", handler, "a function");
    const { groupId, partitionBytesMax, rebalanceTimeoutMs, autoCommitMs } = this.#settings;
    const run = new RecordRun({
      ...runSettings(options, { topics: byName, usualTimeoutMs: rebalanceTimeoutMs }),
      ...this.#loop,
      ...{ groupId, heldBackBytesMax: partitionBytesMax, commits: this.#commits },
      member: autoCommitMs === false ? undefined : this,
      decode: (record) => decodedRecord(record, byName.get(record.topic) as AnyTopic),
      handle: tracedHandler(this.#loop.cluster, groupId, handler),
    });
    this.#reader.begin([...byName.keys()]);
    this.#run = run;
    this.#running = run.run(this.#signalOf(options.signal));
    try {
      await this.#running;
    } catch (error) {
      throw this.#reader.failed(error);
    } finally {
      this.#run = undefined;
      this.#reader.end();
    }
  }

  /**
   * Commits these offsets; by default, all records that the loop has received, including the last.
   * Throws BrokerRefused if a partition is no longer assigned or a rebalance is in progress.
   */
  async commit(offsets?: readonly GroupOffset[]): Promise<void> {
    await (offsets === undefined ? this.#commits.commitAll() : this.#commits.commit(offsets));
  }

  /**
   * Commits all processed records and leaves the group. With `commit: false` or `autoCommitMs:
   * false` it only leaves. The shared cluster stays open. It waits for the handlers of `run`, so a
   * handler must not await it.
   */
  async close({ commit = true }: { readonly commit?: boolean } = {}): Promise<void> {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    this.#metered[Symbol.dispose]();
    await this.#rebalancing.gaveWay();
    if (this.#running !== undefined) {
      // The process may be killed before all handlers have ended.
      if (commit) await this.#commits.inPassing();
      // The caller that runs it hears of its failure.
      await this.#running.catch(() => undefined);
    }
    if (commit) await this.#commits.inPassing(this.#handling.unfinished);
    // If that fails, the group drops the member after its session timeout.
    await passing(() => this.#membership.leave(LEAVE_MS_MAX));
    this.#membership.close();
    this.#fetcher.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #signalOf(until: AbortSignal | undefined): AbortSignal {
    const closing = this.#closing.signal;
    return until === undefined ? closing : AbortSignal.any([until, closing]);
  }

  #readingOf({ groupId, autoCommitMs }: GroupConsumerSettings): GroupReading {
    const held = this.#held;
    const membership = this.#membership;
    const { signal: closing } = this.#closing;
    return {
      coordinator: membership.aside,
      get isClosed() {
        return closing.aborted;
      },
      commitsItself: autoCommitMs !== false,
      committer: () => {
        if (membership.isLost) throw notOurs(groupId);
        return membership.committer;
      },
      offsets: () => {
        if (this.#run === undefined) return held.uncommitted();
        const why = "run() may process several records concurrently";
        throw new Fault("configuration", `Cannot commit in a transaction: ${why}. Use batches()`);
      },
      withEpoch: (offset) => held.withEpoch(offset),
      committed: (offsets) => {
        for (const offset of offsets) held.committed(offset);
      },
      refused: (error) => membership.note(error),
      goBack: () => {
        this.#rebalancing.goBack();
        this.#reader.interrupt();
      },
    };
  }
}
