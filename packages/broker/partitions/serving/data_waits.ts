// Lets a fetch wait while there are too few bytes for it. The wait also ends when the client has to
// hear of something else, such as a new leader.

import { type Clock, Fault } from "@odradek/base";
import type { Replica } from "../../replica/replica.ts";
import type { Throttle } from "../../replica/throttle.ts";
import { bytesFor, type FetchTerms } from "../../replica/reading/fetch.ts";
import type { Partitions } from "../partitions.ts";
import type { FetchCall, WaitTerms } from "../service.ts";
import { type Waitable, Waiters, whenReady } from "../../calls/waiters.ts";

export interface DataWaitsOptions {
  readonly partitions: Partitions;
  readonly clock: Clock;
  /** Holds back what followers get. Undefined: nothing does. */
  readonly throttle: Throttle | undefined;
}

interface WatchedCall {
  readonly call: FetchCall;
  readonly partition: Replica;
  /** The leader epoch at first. A newer one ends the wait, so that the client learns it. */
  readonly leaderEpoch: number;
}

/** Each wakeup checks all partitions, so a wait for more than these coalesces its wakeups. */
const DIRECT_PARTITIONS_MAX = 64;

export class DataWaits {
  readonly #options: DataWaitsOptions;
  /** How many fetches wait. */
  waiting = 0;

  constructor(options: DataWaitsOptions) {
    this.#options = options;
  }

  /** As `PartitionService.waitForData`. Also resolves when the client has gone. */
  untilReady(calls: readonly FetchCall[], terms: WaitTerms): Promise<void> {
    const { clock, throttle } = this.#options;
    const { replicaId, isReadCommitted, resting, bytesMin, timeoutMs, signal } = terms;
    const isFollower = replicaId >= 0;
    const watched = this.#watch(calls);
    const reader = isFollower ? { replicaId, isReadCommitted, throttle } : terms;
    const sources = waitablesOf(watched, terms);
    const relay = watched.length > DIRECT_PARTITIONS_MAX ? coalesced(sources) : undefined;
    const waitables = relay === undefined ? sources : [relay];
    const isReady = (): boolean =>
      resting?.isAwake() === true || bytesForAll(watched, reader) >= bytesMin;
    this.waiting++;
    return new Promise((resolve) =>
      whenReady({ waitables, isReady, timeoutMs, clock, signal }, (end) => {
        this.waiting--;
        relay?.end();
        // Other appends of the same turn go to the follower in the same response.
        if (end === "ready" && isFollower) clock.soon(resolve);
        else resolve();
      }),
    );
  }

  /** Leaves out partitions that are not here. The next fetch will refuse them. */
  #watch(calls: readonly FetchCall[]): WatchedCall[] {
    const watched: WatchedCall[] = [];
    for (const call of calls) {
      const partition = this.#options.partitions.get(call.topicId, call.partition);
      if (partition === undefined) continue;
      watched.push({ call, partition, leaderEpoch: partition.leaderEpoch });
    }
    return watched;
  }
}

/** Wakes once, in a microtask, after any number of changes of the sources. */
function coalesced(sources: readonly Waitable[]): Waitable & { end(): void } {
  const waiters = new Waiters();
  let pending: Promise<void> | undefined;
  const wake = (): void => {
    pending = undefined;
    waiters.wake();
  };
  const watcher = { look: () => void (pending ??= Promise.resolve().then(wake)) };
  for (const source of sources) source.waiters.add(watcher);
  const end = (): void => {
    for (const source of sources) source.waiters.remove(watcher);
  };
  return { waiters, end };
}

function waitablesOf(
  watched: readonly WatchedCall[],
  { resting, replicaId }: WaitTerms,
): Waitable[] {
  const waitables: Waitable[] = resting === undefined ? [] : [resting];
  for (const { partition } of watched) {
    waitables.push(partition);
    if (replicaId >= 0) waitables.push(partition.followers);
  }
  return waitables;
}

function bytesForAll(watched: readonly WatchedCall[], terms: FetchTerms): number {
  let sum = 0;
  for (const { call, partition, leaderEpoch } of watched) {
    if (partition.leaderEpoch !== leaderEpoch) return Number.POSITIVE_INFINITY;
    sum += bytesOrFault(partition, call, terms);
  }
  return sum;
}

/** Ends the wait if the disk fails. The next fetch will report it. */
function bytesOrFault(partition: Replica, call: FetchCall, terms: FetchTerms): number {
  try {
    return bytesFor(partition, call, terms);
  } catch (error) {
    if (error instanceof Fault) return Number.POSITIVE_INFINITY;
    throw error;
  }
}
