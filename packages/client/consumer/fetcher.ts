// Fetches partitions from their leaders, or from replicas in the same rack, ahead of the consumer.
// One request per node is in flight, or two if one waits for records, and at most one chunk per
// partition lies ready. The fetcher follows leaders and resolves "earliest" and "latest". A
// consumer assigns the partitions.
//
// It goes through all partitions only when half of the ready chunks are taken, and when all are. So
// the cost of a chunk does not grow with the number of partitions.

import { Fault, keyOf, type TopicPartition } from "@odradek/base";
import { Fetch } from "@odradek/protocol/messages/fetch";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Connections } from "../cluster/connections.ts";
import { backoffMs } from "../cluster/backoff.ts";
import type { ClusterView } from "../cluster/view.ts";
import { refusalOf } from "../refused.ts";
import { type Chunk, chunkOf } from "./chunk.ts";
import { failureAt, type FetchFailure, fetchFateOf } from "./fetch_fate.ts";
import { FetchWarnings } from "./fetch_warnings.ts";
import {
  fetchDraft,
  fetchedIn,
  type FetchedPartition,
  type FetcherHooks,
  type FetcherOptions,
  type FetchPosition,
  fetchVersionMax,
  readableEndIn,
  sessionDraft,
} from "./fetch_request.ts";
import { checkPositions, epochIn, isRecreated, isUnchecked } from "./positions/position_check.ts";
import { type PartitionCursor, newFetched, nextRetryAtMs, settingsFor } from "./fetched.ts";
import { beginFetch } from "./positions/fetch_start.ts";
import { EndRefresh } from "./positions/end_refresh.ts";
import { findLeaders, leaderOf } from "./positions/leader_search.ts";
import { type PauseRule, ReadyChunks } from "./ready_chunks.ts";
import type { StartOffset } from "./record.ts";
import { findStarts } from "./positions/start_search.ts";
import { type FetchWay, FetchWays } from "./sessions/fetch_ways.ts";
import { SESSIONS_SINCE } from "./sessions/reading_session.ts";

/** The low-level consumer API: fetches chunks of assigned partitions. See also `Consumer`. */
export class Fetcher {
  readonly #cluster: Connections;
  readonly #options: FetcherOptions;
  readonly #resetOf: (topic: string) => FetcherOptions["reset"];
  readonly #hooks: FetcherHooks;
  readonly #ways: FetchWays;
  /** In the order of requests: a partition whose records have come goes to the end. */
  readonly #partitions = new Map<string, PartitionCursor>();
  readonly #ready = new ReadyChunks();
  /** The number of ready chunks at which more are fetched. */
  #fewReady = 0;
  #failure: FetchFailure | undefined;
  #thrown: FetchFailure | undefined;
  #isFinding = false;
  #isChecking = false;
  #isSeeking = false;
  readonly #warnings: FetchWarnings;
  readonly #ends: EndRefresh;
  #wake: () => void = () => undefined;
  readonly #fail = (one: PartitionCursor, error: unknown): void => this.#failed(one, error);

  constructor(cluster: Connections, options: FetcherOptions, hooks: FetcherHooks = {}) {
    this.#cluster = cluster;
    this.#options = options;
    this.#resetOf = hooks.resetOf ?? (() => options.reset);
    this.#hooks = hooks;
    this.#ways = new FetchWays(cluster);
    this.#warnings = new FetchWarnings(cluster);
    this.#ends = new EndRefresh(cluster, this.#partitions, options);
  }

  /** Drops all partitions, and closes the fetcher's connections. */
  close(): void {
    this.#partitions.clear();
    this.#ends.stop();
    this.#ways.close();
  }

  /**
   * Starts fetching a partition, or seeks to another position. `leaderEpoch` is the epoch of the
   * record before the position, if known.
   */
  assign(which: TopicPartition, position: StartOffset, leaderEpoch = -1): void {
    this.#begin(newFetched(which, position, leaderEpoch));
  }

  /** Like `assign`, but resumes after records already consumed, so `startOf` is unchanged. */
  readOn(which: TopicPartition, offset: number, leaderEpoch: number): void {
    const one = newFetched(which, offset, leaderEpoch);
    const { start = offset, topicId, clusterId } = this.#partitions.get(one.key) ?? {};
    Object.assign(one, { start, topicId, clusterId });
    this.#begin(one);
  }

  #begin(one: PartitionCursor): void {
    one.assignedTopicId = this.#hooks.topicIdOf?.(one.topic);
    this.#partitions.set(one.key, one);
    if (this.#hooks.refreshesEnds === true) this.#ends.start();
    this.#fewReady = this.#ready.length;
    this.#wake();
  }

  /** The offset at which fetching of a partition started; undefined if not known yet. */
  startOf(which: TopicPartition): number | undefined {
    return this.#partitions.get(keyOf(which))?.start;
  }

  /** The offset after the last readable record, if known. */
  endOf(which: TopicPartition): number | undefined {
    return this.#partitions.get(keyOf(which))?.end;
  }

  /** The highest number of consecutive failures of any partition. */
  get failureCount(): number {
    return this.#partitions.values().reduce((most, { failures }) => Math.max(most, failures), 0);
  }

  /** The offset of the next fetch, if known. A ready chunk lies before it. */
  positionOf(which: TopicPartition): number | undefined {
    const position = this.#partitions.get(keyOf(which))?.position;
    return typeof position === "number" ? position : undefined;
  }

  /** Withholds a partition's chunks until `letGo`. One chunk is prefetched meanwhile. */
  hold(which: TopicPartition): void {
    const one = this.#partitions.get(keyOf(which));
    if (one !== undefined) one.isHeld = true;
  }

  letGo(which: TopicPartition): void {
    const one = this.#partitions.get(keyOf(which));
    if (one === undefined) return;
    one.isHeld = false;
    this.#ready.release([one]);
    this.#wake();
  }

  /** Like `hold` for all matching partitions, even later ones, until the result is disposed. */
  pause(matches: PauseRule): Disposable {
    const rule: PauseRule = (which) => matches(which);
    this.#ready.pause(rule);
    return {
      [Symbol.dispose]: () => {
        if (!this.#ready.endPause(rule)) return;
        this.#ready.release(this.#partitions.values());
        this.#wake();
      },
    };
  }

  isPaused(which: TopicPartition): boolean {
    return this.#ready.isPaused(which);
  }

  /** Whether the chunk's partition was reassigned or unassigned after the fetch. */
  isStale(chunk: Chunk): boolean {
    return this.#partitions.get(keyOf(chunk)) !== chunk.of;
  }

  /** Stops fetching a partition, and drops its ready chunk. */
  unassign(which: TopicPartition): void {
    this.#partitions.delete(keyOf(which));
  }

  /**
   * Waits for the next chunk of any partition. Throws BrokerRefused for non-retriable errors, Fault
   * "corrupt" for corrupt records, and the signal's reason when it aborts. Network failures are
   * retried.
   */
  async next(signal?: AbortSignal): Promise<Chunk> {
    for (;;) {
      signal?.throwIfAborted();
      const chunk = this.take();
      if (chunk !== undefined) return chunk;
      await this.wait(signal);
    }
  }

  /** The next chunk, if one is ready. Throws like `next`, but each error only once. */
  take(): Chunk | undefined {
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) {
      this.#thrown = failure;
      throw failure.error;
    }
    const chunk = this.#ready.shift((one) => this.isStale(one));
    if (chunk === undefined) return undefined;
    (chunk.of as PartitionCursor).isBusy = false;
    if (this.#ready.length <= this.#fewReady) this.prefetch();
    return chunk;
  }

  /** The last error that `take` threw, if any. */
  get thrown(): FetchFailure | undefined {
    return this.#thrown;
  }

  /**
   * Fetches, and resolves when there may be a chunk, at `untilMs` by the monotonic clock, when the
   * signal aborts, or after `interrupt`.
   */
  wait(signal?: AbortSignal, untilMs = Number.POSITIVE_INFINITY): Promise<void> {
    const { clock } = this.#cluster;
    const now = clock.monotonic();
    this.prefetch(now);
    const dueMs = Math.min(untilMs, nextRetryAtMs(this.#partitions.values(), now));
    return new Promise((resolve) => {
      const timer = Number.isFinite(dueMs) ? clock.schedule(dueMs - now, () => wake()) : undefined;
      const wake = (): void => {
        timer?.cancel();
        signal?.removeEventListener("abort", wake);
        resolve();
      };
      this.#wake = wake;
      signal?.addEventListener("abort", wake, { once: true });
    });
  }

  /** Makes a pending `wait` resolve. */
  interrupt(): void {
    this.#wake();
  }

  /** Sends fetches for the partitions that have no ready chunk and no fetch in flight. */
  prefetch(now = this.#cluster.clock.monotonic()): void {
    this.#fewReady = 0;
    const idle = [...this.#partitions.values()].filter(
      (one) => !one.isBusy && now >= one.retryAtMs,
    );
    const named = idle.filter(({ position }) => typeof position !== "number");
    if (named.length > 0) void this.#find(named);
    const all = idle.filter(({ position }) => typeof position === "number");
    for (const topic of new Set(all.map((one) => one.topic))) this.#cluster.use(topic);
    const { view } = this.#cluster;
    const unchecked = all.filter((one) => isUnchecked(one, epochIn(view, one)));
    if (unchecked.length > 0) void this.#check(unchecked);
    const placed =
      unchecked.length === 0 ? all : all.filter((one) => !isUnchecked(one, epochIn(view, one)));
    // A recreated topic may already be longer than the position, so a fetch would skip records.
    const byNode = Map.groupBy(placed, (one) =>
      isRecreated(view, one) ? undefined : (one.near.at(now) ?? leaderOf(this.#cluster, one)),
    );
    for (const [node, some] of byNode) {
      const way = node === undefined ? undefined : this.#ways.free(node, this.#ready.length === 0);
      if (node === undefined) void this.#seek(some);
      else if (way !== undefined) void this.#fetch(way, some);
    }
  }

  async #seek(some: readonly PartitionCursor[]): Promise<void> {
    if (this.#isSeeking) return;
    this.#isSeeking = true;
    await findLeaders(this.#cluster, some, this.#fail);
    this.#isSeeking = false;
    this.#wake();
  }

  /** Nothing of these partitions is fetched meanwhile. */
  async #check(unchecked: readonly PartitionCursor[]): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    const options = { resetOf: this.#resetOf, failed: this.#fail };
    await checkPositions(this.#cluster, unchecked, options);
    this.#isChecking = false;
    this.#wake();
  }

  async #find(named: readonly PartitionCursor[]): Promise<void> {
    if (this.#isFinding) return;
    this.#isFinding = true;
    await findStarts(this.#cluster, named, { ...this.#options, failed: this.#fail });
    this.#isFinding = false;
    this.#wake();
  }

  async #fetch(way: FetchWay, some: readonly PartitionCursor[]): Promise<void> {
    const { node, lane, session } = way;
    const { view, settings } = this.#cluster;
    const positions = some.map((one) => beginFetch(one, view, this.#hooks.bytesMaxOf?.(one)));
    const wish = settingsFor(some, this.#options, {
      nowMs: this.#cluster.clock.monotonic(),
      hasReadyChunks: this.#ready.length > 0,
      all: this.#partitions.values(),
    });
    way.request = wish.maxWaitMs > 0 ? "waiting for records" : "answered at once";
    const ended = this.#hooks.fetching?.(node);
    for (const one of some) one.isBusy = true;
    try {
      const link = await this.#cluster.link({ node, lane });
      const versionMax = fetchVersionMax(positions, view);
      const hasSessions = (link.versionOf(Fetch, versionMax) ?? 0) >= SESSIONS_SINCE;
      const step = hasSessions ? session.next(positions, view) : undefined;
      const isPartial = step !== undefined && step.sessionEpoch > 0;
      const draft =
        step === undefined ? fetchDraft(positions, view, wish) : sessionDraft(step, view, wish);
      const timeoutMs = settings.requestTimeoutMs + this.#options.maxWaitMs;
      const answer = await link.ask(Fetch, draft, { versionMax, timeoutMs });
      if (step !== undefined && !session.answered(answer))
        for (const one of some) one.isBusy = false;
      else this.#take(positions, answer, { view, isPartial });
    } catch (error) {
      session.restart();
      for (const one of some) this.#failed(one, error);
    }
    way.request = undefined;
    ended?.();
    this.#wake();
  }

  #take(
    positions: readonly (FetchPosition & { readonly one: PartitionCursor })[],
    answer: Response<typeof Fetch>,
    { view, isPartial }: { readonly view: ClusterView; readonly isPartial: boolean },
  ): void {
    const refusal = refusalOf(answer.errorCode);
    if (refusal !== undefined) throw refusal;
    const told = fetchedIn(answer, view);
    // A client over its quota gets no partitions, and has to wait (KIP-219).
    const isThrottled = answer.throttleTimeMs > 0 && answer.responses.length === 0;
    for (const { one, offset } of positions) {
      one.isBusy = false;
      if (isThrottled) {
        one.retryAtMs = this.#cluster.clock.monotonic() + answer.throttleTimeMs;
        continue;
      }
      // It may have been moved, or taken away, meanwhile.
      if (this.#partitions.get(one.key) !== one) continue;
      const part = told(one);
      // In a session, a partition that has nothing new is not in the answer.
      if (part === undefined && isPartial) {
        one.failures = 0;
        one.fetchCount++;
        continue;
      }
      try {
        this.#took(one, offset, part);
      } catch (error) {
        this.#failed(one, error);
      }
    }
    this.#fewReady = this.#ready.length >> 1;
  }

  #took(one: PartitionCursor, offset: number, told: FetchedPartition | undefined): void {
    if (told === undefined) {
      return this.#failed(one, new Fault("network", "The response is missing a partition"));
    }
    const refusal = refusalOf(told.errorCode);
    if (refusal !== undefined) return this.#failed(one, refusal);
    one.failures = 0;
    one.isTold = false;
    const { preferredReadReplica: near = -1 } = told;
    if (near >= 0) one.near.named(near, this.#cluster.clock.monotonic());
    const readableEnd = readableEndIn(told, this.#options.isolationLevel);
    one.end = readableEnd;
    const chunk = chunkOf(told, { of: one, offset, readableEnd });
    one.fetchCount++;
    if (chunk.isEmpty) return;
    this.#cluster.meter.fetched(one.topic, told.records?.length ?? 0);
    one.position = chunk.nextOffset;
    one.leaderEpoch = chunk.leaderEpoch;
    one.isBusy = true;
    this.#ready.push(chunk);
    this.#partitions.delete(one.key);
    this.#partitions.set(one.key, one);
  }

  #failed(one: PartitionCursor, thrown: unknown): void {
    one.isBusy = false;
    if (this.#partitions.get(keyOf(one)) !== one) return;
    const error = thrown as Error;
    const { clock, random, settings } = this.#cluster;
    const reset = this.#resetOf(one.topic);
    const fate = fetchFateOf(error);
    // A near replica may lag behind or have a damaged disk. Only the leader decides what is lost.
    if (!one.near.failed(clock.monotonic())) {
      if (fate === "lost" && reset !== "fail") {
        // Only the log start tells whether "latest" would skip records that are still there.
        const mayBeAhead = reset === "latest" && !isRecreated(this.#cluster.view, one);
        if (mayBeAhead) one.outOfRange ??= Number(one.position);
        else this.#warnings.reset(one, "earliest");
        one.position = "earliest";
        one.topicId = undefined;
        one.leaderEpoch = -1;
        return;
      }
      if (fate === "lost" || fate === "final") {
        this.#failure ??= failureAt(one, error);
        return;
      }
      one.retryAtMs = clock.monotonic() + backoffMs(++one.failures, settings.retryBackoff, random);
    }
    if (fate === "again, told") this.#warnings.tell(one, error);
    this.#cluster.noteFailure(error);
  }
}
