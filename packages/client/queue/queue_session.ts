// A member's share session with one broker: it fetches, acknowledges and renews.
//
// Invariants: one request is in flight, because ShareFetch and ShareAcknowledge count one epoch;
// a lock lasts until it expires or a leader denies it, even across connections; a response's
// acknowledgements are applied before its records, which may be the same offsets again.

import { Fault, type Uuid } from "@odradek/base";
import { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Link } from "../cluster/link.ts";
import type { Lane } from "../cluster/links.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import { BrokerRefused, mayRetry, noAnswer, refusalOf, throwIfRefused } from "../refused.ts";
import { type Acquired, acquiredOf } from "./acquired.ts";
import { type FetchSource, type PlannedFetch, PROBE_MS } from "./fetch_plan.ts";
import type { Lock, LockOutcome, LockTimes, PartitionLocks } from "./locks.ts";
import {
  FailureBackoff,
  isFetchable,
  requestTopics,
  type SessionContext,
  type TrackedPartition,
  SessionPartitions,
} from "./session_partitions.ts";
import { requireShareApis } from "./unsupported.ts";

/** A record that the member has acquired. */
export interface QueueDelivery {
  readonly record: ConsumerRecord;
  readonly lock: Lock;
  /** Acknowledges the record. Only the first call counts. */
  readonly finish: (outcome: LockOutcome) => void;
}

export interface QueueSessionOptions extends SessionContext {
  readonly groupId: string;
  readonly memberId: string;
  readonly node: number;
  readonly lane: Lane;
  readonly deliver: (delivery: QueueDelivery) => void;
}

const OPEN_EPOCH = 0;
const CLOSE_EPOCH = -1;
const EPOCH_MAX = 0x7fff_ffff;
const RECORD_LIMIT_MODE = 1;
const MAX_BYTES = 50 * 1024 * 1024;
/** Far more often than a lock needs: a renewal is also how the member learns of a lost lock. */
const RENEW_MS = 1000;
const WAIT_MS_MIN = 2;
/** A fetch of this age frees its handlers for other brokers. Its records then wait for one. */
const LATE_MS = 2000;
/** The interval at which a member that waits for a response checks who leads its partitions. */
const OVERDUE_MS = 2000;

export class QueueSession implements FetchSource {
  readonly partitions: SessionPartitions;
  isBusy = false;
  isProbeDue = true;
  fetchedMs = 0;
  reserved = 0;
  readonly #options: QueueSessionOptions;
  readonly #failures: FailureBackoff;
  #link: Link | undefined;
  #epoch = OPEN_EPOCH;
  #isInFlight = false;
  #hasEnded = false;
  #isWatching = false;
  #isWatchingFetch = false;
  /** The group's lock duration, from the last response. */
  #lockMs = 0;
  /** Monotonic ms at which records were last acquired. */
  #acquiredMs = 0;
  /** Monotonic ms at which the request in flight was sent, or its leader was last checked. */
  #checkedMs = 0;

  constructor(options: QueueSessionOptions) {
    this.#options = options;
    this.partitions = new SessionPartitions(options);
    this.#failures = new FailureBackoff(options);
  }

  /** Whether the session is open, and has partitions to fetch or a fetch in flight. */
  get isSource(): boolean {
    return this.reserved > 0 || (this.#isOpen && this.partitions.fetchable.length > 0);
  }

  /** A fetch cannot carry renewals, or acknowledgements for partitions that it does not read. */
  get isReady(): boolean {
    if (this.#isInFlight) return false;
    return this.partitions.acknowledgeable.every(
      (one) => isFetchable(one) && !one.locks.hasDueRenewal,
    );
  }

  get isSettled(): boolean {
    return !this.#isInFlight && !this.partitions.hasLocks;
  }

  /** Sends the next request, if one is needed and none is in flight. */
  step(fetch: PlannedFetch | undefined, isStopping: boolean): void {
    if (this.#isInFlight || this.#hasEnded || this.#failures.isBackingOff) return;
    const { partitions } = this;
    if (fetch !== undefined) void this.#run(() => this.#fetch(fetch));
    else if (!this.#isOpen) {
      this.#checkConnection();
      const wantsRecords = !isStopping && partitions.fetchable.length > 0;
      if (wantsRecords || partitions.hasLocks) void this.#run(() => this.#open());
    } else if (partitions.acknowledgeable.length > 0) void this.#run(() => this.#acknowledge());
  }

  /** Takes over a partition's locks from the session with its previous leader. */
  adopt(locks: PartitionLocks, previous: QueueSession): void {
    locks.moveTo(this.partitions.track(locks.partition).locks);
    this.#lockMs ||= previous.#lockMs;
    this.#watch();
  }

  /** Closes the session at the broker. Throws Fault "network". */
  async close(): Promise<void> {
    const isOpen = this.#isOpen && !this.#isInFlight;
    const { groupId, memberId } = this.#options;
    this.#hasEnded = true;
    this.#lose(new Error("The queue has stopped"));
    if (!isOpen) return;
    const draft = { groupId, memberId, shareSessionEpoch: CLOSE_EPOCH, topics: [] };
    await this.#link?.ask(ShareAcknowledge, draft);
  }

  get #isOpen(): boolean {
    return this.#epoch !== OPEN_EPOCH && this.#link?.isOpen === true;
  }

  async #run(request: () => Promise<void>): Promise<void> {
    this.#isInFlight = true;
    this.#checkedMs = this.#options.cluster.clock.monotonic();
    try {
      await request();
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#isInFlight = false;
      this.reserved = 0;
      this.#options.wake();
    }
  }

  #fail(error: unknown): void {
    const { node, failed } = this.#options;
    this.#epoch = OPEN_EPOCH;
    this.isBusy = false;
    if (this.#hasEnded) return;
    const isUnknown = error instanceof BrokerRefused && error.error === "UNKNOWN_SERVER_ERROR";
    if (!mayRetry(error) && !isUnknown) {
      this.#hasEnded = true;
      failed(error);
      this.#lose(error as Error);
      return;
    }
    this.#failures.add(`use the share session with broker ${node}`, error);
    if (error instanceof Fault) return this.#reclaim(error);
    // The broker may have kept the locks. The renewals in the next session show whether it has.
    for (const { locks } of this.partitions.all) locks.retry();
    this.partitions.renew(Number.POSITIVE_INFINITY);
  }

  #reclaim(error: Error): void {
    for (const { locks } of this.partitions.all) locks.reclaim(error);
  }

  #lose(error: Error): void {
    for (const { locks } of this.partitions.all) locks.loseAll(error);
  }

  #checkConnection(): void {
    if (this.#link?.isOpen !== false) return;
    this.#link = undefined;
    const { cluster, node } = this.#options;
    this.#reclaim(new Fault("network", `The connection to broker ${node} has closed`));
    if (this.partitions.hasLocks) cluster.invalidate();
  }

  /** Acquires nothing, so that a slow connection attempt reserves no handler. */
  async #open(): Promise<void> {
    const { cluster, node, lane } = this.#options;
    this.#epoch = OPEN_EPOCH;
    this.#link ??= await cluster.link({ node, lane });
    if (this.#hasEnded) return this.#link.close();
    requireShareApis(this.#link);
    const { all } = this.partitions;
    for (const one of all) one.isInSession = isFetchable(one) || !one.locks.isEmpty;
    const listed = all.filter(({ isInSession }) => isInSession);
    const response = await this.#link.ask(ShareFetch, {
      ...this.#header(),
      ...{ maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0, batchSize: 0 },
      shareAcquireMode: RECORD_LIMIT_MODE,
      topics: requestTopics(listed, new Set()),
      forgottenTopicsData: [],
    });
    this.#accept(response);
  }

  async #acknowledge(): Promise<void> {
    const { partitions } = this;
    const pending = new Set(partitions.acknowledgeable);
    const sentMs = this.#options.cluster.clock.monotonic();
    const draft = {
      ...this.#header(),
      isRenewAck: pending.values().some(({ locks }) => locks.hasDueRenewal),
      topics: requestTopics(pending, pending),
    };
    const timeoutMs = this.#timeoutMs;
    const response = await (this.#link as Link).ask(ShareAcknowledge, draft, { timeoutMs });
    this.#accept(response);
    const times = { renewedMs: sentMs, expiresMs: sentMs + this.#lockMs };
    for (const [one, { errorCode, errorMessage }] of this.#partsOf(response.responses)) {
      if (!pending.delete(one)) continue;
      partitions.acknowledged(one, refusalOf(errorCode, errorMessage), times);
    }
    for (const one of pending) partitions.acknowledged(one, noAnswer(), times);
  }

  async #fetch({ maxRecords, maxWaitMs }: PlannedFetch): Promise<void> {
    const { cluster } = this.#options;
    const { partitions } = this;
    const pending = new Set(partitions.acknowledgeable);
    const listed = partitions.fetchable.filter((one) => !one.isInSession || pending.has(one));
    const forgotten = partitions.all.filter((one) => one.isInSession && !isFetchable(one));
    for (const one of partitions.all) one.isInSession = isFetchable(one);
    this.reserved = maxRecords;
    this.fetchedMs = cluster.clock.monotonic();
    const topics = requestTopics(listed, pending);
    const draft = {
      ...this.#header(),
      ...{ maxWaitMs: this.#waitMs(maxWaitMs), minBytes: 1, maxBytes: MAX_BYTES },
      ...{ maxRecords, batchSize: maxRecords, shareAcquireMode: RECORD_LIMIT_MODE, topics },
      forgottenTopicsData: requestTopics(forgotten, new Set()).map((topic) => ({
        topicId: topic.topicId,
        partitions: topic.partitions.map(({ partitionIndex }) => partitionIndex),
      })),
    };
    const timeoutMs = this.#timeoutMs + maxWaitMs;
    this.#watchFetch(LATE_MS);
    const response = await (this.#link as Link).ask(ShareFetch, draft, { timeoutMs });
    this.#accept(response);
    await this.#receive(response, pending);
  }

  /**
   * An acknowledgement waits behind a fetch in flight. While handlers run, a fetch therefore waits
   * only as long as they have taken so far.
   */
  #waitMs(maxWaitMs: number): number {
    if (!this.partitions.all.some(({ locks }) => locks.hasUnsent)) return maxWaitMs;
    const runningMs = Math.max(WAIT_MS_MIN, this.fetchedMs - this.#acquiredMs);
    return Math.ceil(Math.min(maxWaitMs, runningMs, this.#renewMs));
  }

  async #receive(
    response: Response<typeof ShareFetch>,
    pending: Set<TrackedPartition>,
  ): Promise<void> {
    const { cluster } = this.#options;
    const { partitions } = this;
    // A lock begins just before the response. If that was slow, the first renewal is due at once.
    const nowMs = cluster.clock.monotonic();
    const times = { renewedMs: this.fetchedMs, expiresMs: nowMs + this.#lockMs };
    const parts = this.#partsOf(response.responses);
    for (const one of partitions.fetchable) {
      if ((parts.get(one)?.errorCode ?? 0) === 0) one.fetches.reset();
    }
    for (const one of pending) {
      const part = parts.get(one);
      const error = part && refusalOf(part.acknowledgeErrorCode, part.acknowledgeErrorMessage);
      partitions.acknowledged(one, part === undefined ? noAnswer() : error, times);
    }
    const acquired = new Map<TrackedPartition, Acquired[]>();
    for (const [one, part] of parts) {
      const error = refusalOf(part.errorCode, part.errorMessage);
      if (error !== undefined) partitions.fetchFailed(one, error);
      else if (part.acquiredRecords.length > 0) {
        cluster.meter.fetched(one.locks.partition.topic, part.records?.length ?? 0);
        acquired.set(one, await acquiredOf(one.locks.partition, part));
      }
    }
    if (this.#hasEnded) return;
    this.reserved = 0;
    this.isBusy = acquired.size > 0;
    if (this.isBusy) this.#acquiredMs = nowMs;
    else this.#delayProbe();
    for (const [one, ranges] of acquired) this.#hold(one, ranges, times);
    this.#watch();
  }

  #hold({ locks }: TrackedPartition, ranges: readonly Acquired[], times: LockTimes): void {
    const { deliver, wake } = this.#options;
    for (const range of ranges) {
      const lock = locks.add(range, times);
      const finish = (outcome: LockOutcome): void => {
        lock.holder.finish(lock, outcome);
        wake();
      };
      if (typeof range.content === "string") finish(range.content);
      else deliver({ record: range.content, lock, finish });
    }
  }

  /** One timer serves consecutive fetches. */
  #watchFetch(waitMs: number): void {
    const { cluster, timers, wake } = this.#options;
    if (this.#isWatchingFetch || this.reserved === 0) return;
    this.#isWatchingFetch = true;
    timers.schedule(waitMs, () => {
      this.#isWatchingFetch = false;
      const leftMs = this.fetchedMs + LATE_MS - cluster.clock.monotonic();
      if (leftMs >= 1 || this.reserved === 0) return this.#watchFetch(leftMs);
      this.reserved = 0;
      this.isBusy = false;
      wake();
    });
  }

  #delayProbe(): void {
    const { timers, wake } = this.#options;
    if (!this.isProbeDue) return;
    this.isProbeDue = false;
    timers.schedule(PROBE_MS, () => {
      this.isProbeDue = true;
      wake();
    });
  }

  /** A timeout closes the connection, which uses a delivery of every record that is held. */
  get #timeoutMs(): number {
    const { requestTimeoutMs } = this.#options.cluster.settings;
    return Math.max(requestTimeoutMs, this.partitions.hasLocks ? this.#lockMs : 0);
  }

  get #renewMs(): number {
    return Math.min(RENEW_MS, this.#lockMs / 3);
  }

  /** Renews and expires locks for as long as there are any. */
  #watch(): void {
    const { cluster, timers, wake } = this.#options;
    if (this.#isWatching || !this.partitions.hasLocks) return;
    this.#isWatching = true;
    timers.schedule(this.#renewMs / 4, () => {
      const nowMs = cluster.clock.monotonic();
      this.#isWatching = false;
      for (const { locks } of this.partitions.all) locks.expire(nowMs);
      this.partitions.renew(nowMs - this.#renewMs);
      this.#checkLeader(nowMs);
      this.#watch();
      wake();
    });
  }

  /** A leader that fails without closing its connections lets a renewal outlast its locks. */
  #checkLeader(nowMs: number): void {
    const { cluster, node, wake } = this.#options;
    if (!this.#isInFlight || nowMs - this.#checkedMs < OVERDUE_MS) return;
    this.#checkedMs = nowMs;
    const topics = new Set(this.partitions.all.map(({ locks }) => locks.partition.topic));
    // After a failure the next check follows, and the request's own timeout is reported.
    cluster.checkLeader(node, [...topics]).then(wake, wake);
  }

  #header(): { groupId: string; memberId: string; shareSessionEpoch: number } {
    const { groupId, memberId } = this.#options;
    return { groupId, memberId, shareSessionEpoch: this.#epoch };
  }

  /** Advances the epoch. Throws BrokerRefused for an error of the whole request. */
  #accept(response: Response<typeof ShareFetch | typeof ShareAcknowledge>): void {
    throwIfRefused(response.errorCode, response.errorMessage);
    if (this.#epoch !== OPEN_EPOCH) this.#failures.reset();
    this.#epoch = (this.#epoch % EPOCH_MAX) + 1;
    if (response.acquisitionLockTimeoutMs > 0) this.#lockMs = response.acquisitionLockTimeoutMs;
  }

  #partsOf<Part extends { readonly partitionIndex: number }>(
    topics: readonly { readonly topicId: Uuid; readonly partitions: readonly Part[] }[],
  ): Map<TrackedPartition, Part> {
    const parts = new Map<TrackedPartition, Part>();
    for (const { topicId, partitions } of topics) {
      for (const part of partitions) {
        const one = this.partitions.get(topicId, part.partitionIndex);
        if (one !== undefined) parts.set(one, part);
      }
    }
    return parts;
  }
}
