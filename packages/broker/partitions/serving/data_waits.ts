// Lets a fetch wait while there are too few bytes for it. The wait also ends when the client has to
// hear of something else, such as a new leader.

import { Fault } from "@odradek/base";
import type { Later } from "@odradek/base/async/pending";
import type { Replica } from "../../replica/replica.ts";
import type { Throttle } from "../../replica/throttle.ts";
import { bytesFor, type FetchTerms } from "../../replica/reading/fetch.ts";
import type { Partitions } from "../partitions.ts";
import type { FetchCall, WaitTerms } from "../service.ts";
import { type Waiters, type Watcher, waitersOf } from "../../calls/waiters.ts";
import { WaitingRequest, type WaitingRequests } from "../../calls/waiting_requests.ts";

export interface DataWaitsOptions {
  readonly partitions: Partitions;
  readonly requests: WaitingRequests;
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
const RESOLVED = Promise.resolve();

export class DataWaits {
  readonly options: DataWaitsOptions;
  /** How many fetches wait. */
  waiting = 0;

  constructor(options: DataWaitsOptions) {
    this.options = options;
  }

  /** As `PartitionService.waitForData`. Also resolves when the client has gone. */
  untilReady(calls: readonly FetchCall[], terms: WaitTerms): Later<void> {
    const watched: WatchedCall[] = [];
    for (const call of calls) {
      // The next read rejects a partition that is not here.
      const partition = this.options.partitions.get(call.topicId, call.partition);
      if (partition === undefined) continue;
      watched.push({ call, partition, leaderEpoch: partition.leaderEpoch });
    }
    const wait = new DataWait(this, watched, terms);
    wait.begin();
    return wait;
  }
}

class DataWait extends WaitingRequest<void> implements Watcher {
  readonly #owner: DataWaits;
  readonly #watched: readonly WatchedCall[];
  readonly #terms: WaitTerms;
  readonly #reader: FetchTerms;
  /** The lists that this wait is in. */
  readonly #lists: Waiters[] = [];
  #isCheckPlanned = false;
  #hasEnded = false;

  constructor(owner: DataWaits, watched: readonly WatchedCall[], terms: WaitTerms) {
    super();
    const { replicaId, isReadCommitted } = terms;
    const { throttle } = owner.options;
    this.#owner = owner;
    this.#watched = watched;
    this.#terms = terms;
    this.#reader = replicaId >= 0 ? { replicaId, isReadCommitted, throttle } : terms;
  }

  begin(): void {
    this.#owner.waiting++;
    this.#check();
    if (this.#hasEnded) return;
    const { resting, replicaId, signal, timeoutMs } = this.#terms;
    const lists = this.#lists;
    lists.push(waitersOf(signal));
    if (resting !== undefined) lists.push(resting.waiters);
    for (const { partition } of this.#watched) {
      lists.push(partition.waiters);
      if (replicaId >= 0) lists.push(partition.followers.waiters);
    }
    for (const list of lists) list.add(this);
    this.#owner.options.requests.add(this, timeoutMs);
  }

  look(): void {
    if (this.#watched.length <= DIRECT_PARTITIONS_MAX) return this.#check();
    if (this.#isCheckPlanned) return;
    this.#isCheckPlanned = true;
    void RESOLVED.then(() => this.#check());
  }

  expire(): void {
    this.#end(false);
  }

  resume(): void {
    this.resolve();
  }

  #check(): void {
    this.#isCheckPlanned = false;
    if (this.#hasEnded) return;
    const { resting, bytesMin, replicaId, signal } = this.#terms;
    if (resting?.isAwake() === true || bytesForAll(this.#watched, this.#reader) >= bytesMin) {
      // Other appends of the same turn go to a follower in the same response.
      this.#end(replicaId >= 0);
    } else if (signal.aborted) this.#end(false);
  }

  #end(isAfterInput: boolean): void {
    const { requests } = this.#owner.options;
    this.#hasEnded = true;
    this.#owner.waiting--;
    for (const list of this.#lists) list.remove(this);
    if (isAfterInput) requests.endAfterInput(this);
    else requests.end(this);
  }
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
