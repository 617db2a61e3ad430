// The acquisition locks that a member holds in one partition, and their acknowledgements.
//
// A broker applies a partition's acknowledgements all or nothing, and does not say which one is
// invalid. After such an error, each half is sent by itself, until the lost lock is alone.

import type { TopicPartition, Uuid } from "@odradek/base";

export interface QueuePartition extends TopicPartition {
  readonly topicId: Uuid;
}

export function shareKey(topicId: Uuid, partition: number): string {
  return `${topicId}:${partition}`;
}

const TYPES = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export type LockOutcome = Exclude<keyof typeof TYPES, "renew">;

/** Offsets that one delivery has acquired: a record, or a range without records. */
export interface DeliveredRange {
  readonly firstOffset: number;
  /** Inclusive. */
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** Monotonic ms. */
export interface LockTimes {
  /** When the request that acquired or last renewed the lock was sent. */
  readonly renewedMs: number;
  readonly expiresMs: number;
}

export interface Lock extends DeliveredRange {
  times: LockTimes;
  /** Undefined while the record is being processed. */
  outcome: LockOutcome | undefined;
  /** Changes when the partition gets another leader. */
  holder: PartitionLocks;
  /** Called once, when the outcome is confirmed (without an error) or the lock is lost. */
  onEnd: ((error: Error | undefined) => void) | undefined;
}

export interface SentAcknowledgement {
  readonly lock: Lock;
  readonly type: keyof typeof TYPES;
}

export interface AcknowledgedRange {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly acknowledgeTypes: readonly number[];
}

export class PartitionLocks {
  readonly partition: QueuePartition;
  /** By first offset. */
  readonly #locks = new Map<number, Lock>();
  /** The locks whose outcome or renewal is not sent yet. */
  readonly #due = new Set<Lock>();
  #sent: readonly SentAcknowledgement[] = [];
  /** Halves of rejected requests. The last one is sent next. */
  readonly #suspects: (readonly Lock[])[] = [];
  /** The locks that the next request renews, without any outcome. */
  readonly #renewedFirst = new Set<Lock>();

  constructor(partition: QueuePartition) {
    this.partition = partition;
  }

  get isEmpty(): boolean {
    return this.#locks.size === 0;
  }

  get hasDue(): boolean {
    return this.#due.size > 0;
  }

  /** Whether a lock remains after the acknowledgements in flight. */
  get hasUnsent(): boolean {
    return this.#locks.size > this.#sent.length;
  }

  get hasDueRenewal(): boolean {
    return this.renewsFirst || this.#due.values().some(({ outcome }) => outcome === undefined);
  }

  get renewsFirst(): boolean {
    return this.#renewedFirst.size > 0;
  }

  get hasSentOutcome(): boolean {
    return this.#sent.some(({ type }) => type !== "renew");
  }

  /** Renews the locks of records in progress before any outcome is sent. */
  renewFirst(): void {
    for (const lock of this.#locks.values()) {
      if (lock.outcome === undefined) this.#renewedFirst.add(lock);
    }
  }

  add(range: DeliveredRange, times: LockTimes): Lock {
    const { firstOffset, lastOffset, deliveryCount } = range;
    const earlier = this.#locks.get(firstOffset);
    if (earlier !== undefined) this.#end(earlier, new Error("The record was delivered again"));
    const lock: Lock = {
      firstOffset,
      lastOffset,
      deliveryCount,
      times,
      outcome: undefined,
      holder: this,
      onEnd: undefined,
    };
    this.#locks.set(firstOffset, lock);
    return lock;
  }

  /** Sets the outcome to acknowledge. Does nothing if the lock has one, or is lost. */
  finish(lock: Lock, outcome: LockOutcome): void {
    if (lock.outcome !== undefined || !this.#holds(lock)) return;
    lock.outcome = outcome;
    this.#due.add(lock);
  }

  /** Schedules the renewal of the locks that were last renewed until then. */
  renew(untilMs: number): void {
    for (const lock of this.#locks.values()) {
      if (lock.outcome === undefined && lock.times.renewedMs <= untilMs) this.#due.add(lock);
    }
  }

  /** Ends the locks that have expired. The response decides on an outcome that is in flight. */
  expire(nowMs: number): void {
    const expired = [...this.#locks.values()].filter(({ times }) => times.expiresMs <= nowMs);
    if (expired.length === 0) return;
    const inFlight = new Set(
      this.#sent.flatMap(({ lock, type }) => (type === "renew" ? [] : lock)),
    );
    const error = new Error("The lock has expired");
    for (const lock of expired) if (!inFlight.has(lock)) this.#end(lock, error);
  }

  loseAll(error: Error): void {
    this.#sent = [];
    for (const lock of [...this.#locks.values()]) this.#end(lock, error);
  }

  /**
   * The broker may have lost the locks, so they are renewed or acknowledged again, which lets a new
   * leader grant them. A release is dropped: it is redelivered anyway, and must not count twice.
   */
  reclaim(error: Error): void {
    this.#sent = [];
    for (const lock of [...this.#locks.values()]) {
      if (lock.outcome === "release") this.#end(lock, error);
      else this.#due.add(lock);
    }
  }

  /** Hands all locks to the session with the new leader. */
  moveTo(other: PartitionLocks): void {
    const error = new Error("The partition has a new leader");
    this.reclaim(error);
    for (const lock of [...this.#locks.values()]) {
      if (other.#locks.has(lock.firstOffset)) this.#end(lock, error);
      else {
        lock.holder = other;
        other.#locks.set(lock.firstOffset, lock);
        other.#due.add(lock);
      }
    }
    for (const locks of [this.#locks, this.#due, this.#renewedFirst]) locks.clear();
    this.#suspects.length = 0;
  }

  /** The batches of the next request. One of the four methods below takes its result. */
  send(): AcknowledgedRange[] {
    const { renewsFirst } = this;
    let locks = [...this.#renewedFirst];
    this.#renewedFirst.clear();
    while (locks.length === 0 && this.#suspects.length > 0) {
      locks = this.#suspects.pop()?.filter((lock) => this.#due.has(lock)) ?? [];
    }
    if (locks.length === 0) locks = [...this.#due];
    if (!renewsFirst) for (const lock of locks) this.#due.delete(lock);
    locks.sort((a, b) => a.firstOffset - b.firstOffset);
    this.#sent = locks.map((lock) => ({ lock, type: (!renewsFirst && lock.outcome) || "renew" }));
    return batchesOf(this.#sent);
  }

  /** `times` are those of the renewed locks. */
  confirmed(times: LockTimes): void {
    for (const { lock, type } of this.#takeSent()) {
      if (type !== "renew") this.#end(lock, undefined);
      else {
        lock.times = times;
        if (lock.outcome === undefined) this.#due.delete(lock);
      }
    }
  }

  /** The broker no longer has at least one of the locks that were sent. */
  invalid(error: Error): void {
    const locks = this.#sent.map(({ lock }) => lock);
    const half = Math.floor(locks.length / 2);
    if (half > 0) this.#suspects.push(locks.slice(half), locks.slice(0, half));
    else for (const lock of locks) this.#end(lock, error);
    this.retry();
  }

  /** The acknowledgements were not applied, and are sent again. */
  retry(): void {
    for (const { lock } of this.#takeSent()) if (this.#holds(lock)) this.#due.add(lock);
  }

  /** Like `retry`, but only for outcomes. */
  retryWithoutRenewals(): void {
    this.retry();
    for (const lock of this.#due) if (lock.outcome === undefined) this.#due.delete(lock);
  }

  #takeSent(): readonly SentAcknowledgement[] {
    const sent = this.#sent;
    this.#sent = [];
    return sent;
  }

  #holds(lock: Lock): boolean {
    return this.#locks.get(lock.firstOffset) === lock;
  }

  #end(lock: Lock, error: Error | undefined): void {
    if (!this.#holds(lock)) return;
    this.#locks.delete(lock.firstOffset);
    this.#due.delete(lock);
    this.#renewedFirst.delete(lock);
    lock.onEnd?.(error);
  }
}

/** Joins adjacent offsets with the same type. */
function batchesOf(sent: readonly SentAcknowledgement[]): AcknowledgedRange[] {
  const ranges: { first: number; last: number; type: keyof typeof TYPES }[] = [];
  for (const { lock, type } of sent) {
    const range = ranges.at(-1);
    if (range?.type === type && range.last + 1 === lock.firstOffset) range.last = lock.lastOffset;
    else ranges.push({ first: lock.firstOffset, last: lock.lastOffset, type });
  }
  return ranges.map(({ first, last, type }) => ({
    firstOffset: BigInt(first),
    lastOffset: BigInt(last),
    acknowledgeTypes: [TYPES[type]],
  }));
}
