// The consumer as a member of a group. The members share the partitions of the topics, and each
// partition is read from the offset that the group has committed.
//
// A program that does not ask for more in time loses its partitions, and others continue with the
// records in its hands.

import { Fault } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import type { Connections } from "../cluster/connections.ts";
import { checkStart } from "../consumer/consumer.ts";
import type { FetcherHooks } from "../consumer/fetch_request.ts";
import { Fetcher } from "../consumer/fetcher.ts";
import type { BatchReadOptions } from "../consumer/records/batch_options.ts";
import { decodedRecord } from "../consumer/records/decoding.ts";
import type { BatchOf, RecordOf } from "../consumer/records/record_batch.ts";
import { RecordEvents } from "../consumer/records/record_events.ts";
import { TopicSet } from "../consumer/topic_set.ts";
import { ownedOptions, ownedValue } from "../options/owning.ts";
import type { TopicSource } from "../serdes/topic_pattern.ts";
import { wrongArgument } from "../settings.ts";
import { tracedHandler } from "../telemetry/traced_handler.ts";
import { TracedLoop } from "../telemetry/traced_loop.ts";
import { guardConsumer } from "../transactions/consumer_guard.ts";
import { assignorOf } from "./assignors.ts";
import { Commits, notOurs, passing } from "./commits.ts";
import { type GroupReading, READING, SINK, type SinkOption } from "./group_reading.ts";
import {
  type AssignedPartition,
  checkSeekTarget,
  type ConsumerHealth,
  type PauseTarget,
  pauseRuleOf,
  type SeekPosition,
} from "./consumer_state.ts";
import { Handling } from "./handling.ts";
import { HeldPartitions } from "./held_partitions.ts";
import { decodedBatches, type LoopParts } from "./member_loops.ts";
import { MemberReader } from "./member_reader.ts";
import { Membership } from "./membership.ts";
import { checkOffsets, type GroupOffset } from "./offsets.ts";
import {
  type ConsumerCloseOptions,
  closeSettings,
  consumerSettings,
  type GroupConsumerOptions,
  type GroupConsumerSettings,
} from "./options.ts";
import { LEAVE_MS_MAX, Rebalancing } from "./rebalancing.ts";
import { RecordRun } from "./running/record_run.ts";
import type { HandlerContext } from "../dispatch/record_task.ts";
import { type RunOptions, runSettings } from "./running/run_options.ts";

/** How long `close` waits for each of its requests, including retries. */
const CLOSE_STEP_MS_MAX = 5000;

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
  readonly #events: RecordEvents;
  #closed: Promise<void> | undefined;
  #run: RecordRun | undefined;
  #running: Promise<void> | undefined;

  constructor(
    cluster: Connections,
    options: GroupConsumerOptions,
    hooks: Pick<FetcherHooks, "bytesMaxOf"> = {},
  ) {
    const all = consumerSettings(options);
    const events = new RecordEvents(cluster, all.groupId);
    this.#events = events;
    this.#settings = all;
    const { autoCommitMs, instanceId = null, rebalanceTimeoutMs } = all;
    const assignors = all.assignors.map(assignorOf);
    const topicIdOf = (topic: string) => this.#membership.committer.topicIds?.get(topic);
    const fetcher = new Fetcher(cluster, all, { ...hooks, topicIdOf, refreshesEnds: true });
    const handling = this.#handling;
    const held = new HeldPartitions({ startOf: (which) => fetcher.startOf(which) });
    const membership = new Membership(
      cluster,
      { ...all, assignors, instanceId },
      {
        changed: () => this.#reader.interrupt(),
        sharing: () => this.#commitInBackground(),
        lost: (why) => this.#rebalancing.lost(why),
        lateMs: () => handling.sinceMs + rebalanceTimeoutMs,
        late: () => this.#rebalancing.giveWay(),
      },
    );
    const commits = new Commits({ cluster, events, held, membership, autoCommitMs });
    this.#rebalancing = new Rebalancing({
      ...all,
      ...{ cluster, events, fetcher, held, membership, commits, handling },
    });
    const rebalancing = this.#rebalancing;
    const parts = { cluster, fetcher, membership, rebalancing, commits, handling };
    const reader = new MemberReader(parts);
    this.#reader = reader;
    const traced = new TracedLoop({ cluster, groupId: all.groupId });
    this.#loop = {
      cluster,
      reader,
      fetcher,
      held,
      handling,
      traced,
      commitStart: this.#commitStart,
    };
    this.#fetcher = fetcher;
    this.#held = held;
    this.#membership = membership;
    this.#commits = commits;
    this[READING] = this.#readingOf(all);
    if (autoCommitMs === false) guardConsumer(cluster.clock, this[READING]);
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
    if (this.#run?.isStuck ?? this.#handling.isStuck(this.#loop.cluster.clock)) return "stuck";
    return membership.mustJoin ? "joining" : "reading";
  }

  /**
   * Seeks to an offset, a time, or the start or end, before the next record or batch. Without
   * `topic` and `partition` it applies to all assigned partitions; for later ones, call it in
   * `onRebalance`. Throws Fault "configuration" if no matching partition is assigned.
   */
  seek(position: SeekPosition): void {
    const { topic, partition, offset } = position;
    checkStart(offset);
    checkSeekTarget(position);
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
   * Pauses these topics or partitions (default: all) until the result is disposed, even if they are
   * assigned later. No handler starts for them, not even a retry. The member stays in its group.
   */
  pause(partitions?: PauseTarget | readonly PauseTarget[]): Disposable {
    const pause = this.#fetcher.pause(
      partitions === undefined ? () => true : pauseRuleOf(partitions),
    );
    return {
      [Symbol.dispose]: () => {
        pause[Symbol.dispose]();
        this.#run?.resumed();
      },
    };
  }

  /**
   * Yields batches of the assigned partitions until the signal aborts, the loop exits, or the
   * consumer is closed. A batch counts as processed when the loop advances. If the loop exits
   * first, the batch is redelivered unless `commit` is called. Only one loop can run at a time.
   *
   * Throws BrokerRefused if a broker or the coordinator rejects the client, Fault "corrupt" for
   * corrupt records, and Fault "configuration" for invalid arguments. Network failures are retried.
   */
  batches<T extends TopicSource>(
    topics: T | readonly T[],
    options: BatchReadOptions = {},
  ): AsyncGenerator<BatchOf<T>, void, undefined> {
    const member = { loop: this.#loop, events: this.#events, closing: this.#closing.signal };
    return decodedBatches<T>(member, ownedValue(topics), ownedOptions(options));
  }

  /**
   * Calls the handler for each record, up to `concurrency` at a time. Resolves when the signal
   * aborts or the consumer is closed. A record counts as processed when it is dead-lettered, or its
   * handler returns while the member owns the partition and without having seen its signal abort.
   * Offsets are committed up to the first unprocessed record.
   *
   * Throws like `batches`. Throws RecordError if a record fails permanently and cannot be
   * dead-lettered.
   */
  async run<T extends TopicSource>(
    topics: T | readonly T[],
    handler: (record: RecordOf<T>, context: HandlerContext) => unknown,
    options: RunOptions = {},
  ): Promise<void> {
    const sources = new TopicSet(topics);
    if (typeof handler !== "function") throw wrongArgument("handler", handler, "a function");
    const { cluster } = this.#loop;
    const { groupId, partitionBytesMax, rebalanceTimeoutMs, autoCommitMs } = this.#settings;
    const context = { topics: sources.named, usualTimeoutMs: rebalanceTimeoutMs };
    const settings = runSettings(options, context);
    const run = new RecordRun({
      ...settings,
      ...this.#loop,
      ...{ groupId, rebalanceTimeoutMs, commits: this.#commits, events: this.#events },
      heldBackBytesMax: partitionBytesMax,
      sink: (options as SinkOption)[SINK],
      member: autoCommitMs === false ? undefined : this,
      isSubscribed: (topic) => topic !== settings.deadLetters && sources.get(topic) !== undefined,
      decode: (record) => decodedRecord(record, sources.get(record.topic) as TopicSource),
      handle: tracedHandler(cluster, groupId, handler),
    });
    this.#reader.begin(sources.selection(settings.deadLetters));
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
    if (offsets !== undefined) checkOffsets(offsets);
    await (offsets === undefined ? this.#commits.commitAll() : this.#commits.commit(offsets));
  }

  /**
   * Commits all processed records and leaves the group. With `commit: false` or `autoCommitMs:
   * false` it only leaves. The shared cluster stays open. It waits for the handlers of `run`, so a
   * handler must not await it. Apart from that it takes at most 15 s. Later calls return the
   * promise of the first.
   */
  close(options: ConsumerCloseOptions = {}): Promise<void> {
    try {
      return (this.#closed ??= this.#close(closeSettings(options)));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #close({ commit, drainTimeoutMs }: Required<ConsumerCloseOptions>): Promise<void> {
    const { clock } = this.#loop.cluster;
    const step = (action: Promise<void>) => within(clock, CLOSE_STEP_MS_MAX, action);
    this.#closing.abort();
    this.#metered[Symbol.dispose]();
    try {
      const leaving = step(this.#rebalancing.gaveWay());
      await Promise.all([leaving, this.#drain(commit, drainTimeoutMs)]);
      if (commit) await step(this.#commits.inPassing(this.#handling.place));
      // If that fails, the group drops the member after its session timeout.
      await step(passing(() => this.#membership.leave(LEAVE_MS_MAX)));
    } finally {
      this.#membership.close();
      this.#fetcher.close();
    }
  }

  /** Waits for the handlers of `run`. */
  async #drain(commit: boolean, timeoutMs: number): Promise<void> {
    const run = this.#run;
    if (run === undefined) return;
    // The process may be killed before all handlers have returned.
    if (commit) this.#commitInBackground();
    run.limitDrain(timeoutMs);
    // The caller of `run` gets its error.
    await this.#running?.catch(() => undefined);
  }

  readonly #commitStart: LoopParts["commitStart"] = (which, sink) => {
    const isCommitted = this.#held.get(which)?.committed !== undefined;
    if (isCommitted || this.#settings.reset !== "latest") return undefined;
    return (sink?.commit(which) ?? this.#commits.inPassing()).catch(() => undefined);
  };

  #commitInBackground(): void {
    // An error that is not transient also fails the next commit, which is awaited.
    this.#commits.inPassing(this.#handling.place).catch(() => undefined);
  }

  #signalOf(until: AbortSignal | undefined): AbortSignal {
    const closing = this.#closing.signal;
    return until === undefined ? closing : AbortSignal.any([until, closing]);
  }

  #readingOf({ groupId, autoCommitMs }: GroupConsumerSettings): GroupReading {
    const held = this.#held;
    const membership = this.#membership;
    const handling = this.#handling;
    const { signal: closing } = this.#closing;
    // The identity under which a transaction has last sent offsets.
    let sentAs = membership.committer;
    return {
      coordinator: membership.aside,
      get isClosed() {
        return closing.aborted;
      },
      get deliveries() {
        return handling.deliveries;
      },
      get isProcessing() {
        return handling.isDelivered;
      },
      positions: () => held.uncommitted(),
      commitsItself: autoCommitMs !== false,
      committer: () => {
        if (membership.isLost) throw notOurs(groupId);
        sentAs = membership.committer;
        return sentAs;
      },
      hasStaleEpoch: (error) => membership.hasStaleEpoch(error),
      offsets: () => {
        if (this.#run === undefined) return held.uncommitted();
        const why = "run() may process several records concurrently";
        throw new Fault("configuration", `Cannot commit in a transaction: ${why}. Use batches()`);
      },
      withEpoch: (offset) => held.withEpoch(offset),
      acceptedBy: (node) => membership.coordinator.confirm(node),
      committed: (offsets) => {
        for (const offset of offsets) held.committed(offset);
      },
      refused: (error) => membership.note(error, sentAs),
      goBack: () => {
        this.#rebalancing.goBack();
        this.#reader.interrupt();
      },
    };
  }
}
