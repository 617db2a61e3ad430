// Knows the partitions that a fetcher follows, and which of them its next request names: all of
// them in a new session, else those of which there is news.

import type { Clock, PartitionRef } from "@odradek/base";
import type { Replica } from "../replica/replica.ts";
import type { FetchSession } from "./fetch_session.ts";
import type { FollowedPartition } from "./leader.ts";
import { PartitionMap } from "./partition_map.ts";
import type { Throttle } from "../replica/throttle.ts";

/** A partition with what its fetches have shown. */
export interface Followed extends FollowedPartition {
  /** Where the last fetch of it began; undefined: there was none. */
  fetchOffset: number | undefined;
  /** Monotonic ms before which it is not fetched. */
  dueMs: number;
  /** Fetches in a row that have failed. */
  failures: number;
  /** Whether it has about what the leader has. */
  isNear: boolean;
  /** Whether its last response was large. */
  hasBulk: boolean;
}

export interface FollowedPartitionsOptions {
  readonly clock: Clock;
  /** The session of the fetcher with its leader. */
  readonly session: FetchSession;
  /** Limits what this broker gets. */
  readonly throttle: Throttle;
}

/** How long a throttled partition is left out before it is looked at again. */
const HELD_BACK_MS = 100;
/** How long a fetcher waits at most while no partition is left out. */
const IDLE_MS = 60_000;

export class FollowedPartitions {
  readonly #clock: Clock;
  readonly #session: FetchSession;
  readonly #throttle: Throttle;
  readonly #all = new PartitionMap<Followed>();
  /** The partitions that the next request names. */
  readonly #news = new Set<Followed>();
  /** The partitions that are left out for a while. */
  readonly #later = new Set<Followed>();
  /** Counts new sessions. Each begins with another partition, so that all get records. */
  #first = 0;

  constructor({ clock, session, throttle }: FollowedPartitionsOptions) {
    this.#clock = clock;
    this.#session = session;
    this.#throttle = throttle;
  }

  get size(): number {
    return this.#all.size;
  }

  get({ topicId, partition }: PartitionRef): Followed | undefined {
    return this.#all.get(topicId, partition);
  }

  /** Adds a partition in its leader epoch of now. False: it is followed in that epoch already. */
  add(partition: Replica): boolean {
    const { leaderEpoch } = partition;
    const known = this.get(partition);
    if (known?.partition === partition && known.leaderEpoch === leaderEpoch) return false;
    if (known !== undefined) this.#leaveOut(known);
    const fresh = { fetchOffset: undefined, dueMs: 0, failures: 0, isNear: false };
    const followed: Followed = { partition, leaderEpoch, ...fresh, hasBulk: false };
    this.#all.set(partition.topicId, partition.partition, followed);
    this.#news.add(followed);
    return true;
  }

  remove(partition: Replica): void {
    const known = this.get(partition);
    if (known?.partition !== partition) return;
    this.#all.delete(partition);
    this.#leaveOut(known);
  }

  /** Names a partition in the next request. */
  name(followed: Followed): void {
    this.#news.add(followed);
  }

  /** Makes the next fetch a full one, which also returns the offsets of idle partitions. */
  endSession(): void {
    this.#session.failed();
  }

  forgetLags(): void {
    this.endSession();
    for (const { partition } of this.#all.values()) partition.forgetLag();
  }

  /** Leaves a partition out until `dueMs`. */
  postpone(followed: Followed): void {
    // Meanwhile it may be followed in another epoch, or not at all.
    if (this.get(followed.partition) !== followed) return;
    this.#leaveOut(followed);
    this.#later.add(followed);
  }

  /** Whether there is something to fetch now. */
  get isDue(): boolean {
    if (this.#session.isOpen) return true;
    const nowMs = this.#clock.monotonic();
    return this.#all.values().some(({ dueMs }) => dueMs <= nowMs);
  }

  /** Ms until a partition that is left out is due. */
  get nextDueInMs(): number {
    if (this.#later.size === 0) return IDLE_MS;
    const nowMs = this.#clock.monotonic();
    let next = IDLE_MS;
    for (const { dueMs } of this.#later) next = Math.min(next, Math.max(dueMs - nowMs, 1));
    return next;
  }

  /** Takes what the next request names, and leaves out what has to wait. */
  takeNamed(): Followed[] {
    const nowMs = this.#clock.monotonic();
    for (const one of this.#later) {
      if (one.dueMs > nowMs) continue;
      this.#later.delete(one);
      this.#news.add(one);
    }
    const some = this.#session.isNew ? this.#inTurn() : [...this.#news];
    this.#news.clear();
    const named = some.filter((one) => this.#mayFetch(one, nowMs));
    if (named.length === some.length || !some.some((one) => this.#isHeldBack(one))) return named;
    // The session also fetches partitions that the last response had no room for.
    for (const one of this.#all.values()) {
      if (this.#later.has(one) || !this.#isHeldBack(one)) continue;
      one.dueMs = nowMs + HELD_BACK_MS;
      this.postpone(one);
    }
    return named.filter((one) => !this.#later.has(one));
  }

  #inTurn(): Followed[] {
    const all = this.#all.values();
    const first = all.length === 0 ? 0 : this.#first++ % all.length;
    return [...all.slice(first), ...all.slice(0, first)];
  }

  #mayFetch(followed: Followed, nowMs: number): boolean {
    if (followed.dueMs <= nowMs) {
      // A fetch from the end of a failed log would confirm records that may not be on its disk.
      if (followed.partition.log.failure === undefined && !this.#isHeldBack(followed)) return true;
      followed.dueMs = nowMs + HELD_BACK_MS;
    }
    this.postpone(followed);
    return false;
  }

  /**
   * Whether replication has had its share (KIP-73). A partition that is in sync, or about to be, is
   * never held back: the leader waits for it with what it commits.
   */
  #isHeldBack({ partition, isNear }: Followed): boolean {
    return !isNear && !partition.isInSync && this.#throttle.holdsBack(partition);
  }

  #leaveOut(followed: Followed): void {
    this.#news.delete(followed);
    this.#later.delete(followed);
    this.#session.forget(followed.partition);
  }
}
