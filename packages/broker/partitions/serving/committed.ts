// Waits until what a leader has appended is committed. All partitions of a request share one
// deadline.

import { Refusal } from "@odradek/protocol/refusal";
import type { Waiters, Watcher } from "../../calls/waiters.ts";
import { WaitingRequest, type WaitingRequests } from "../../calls/waiting_requests.ts";
import { isOffline } from "../../directories/log_directories.ts";
import { checkStillInSync } from "../../replica/isr/checks.ts";
import type { Replica } from "../../replica/replica.ts";
import type { PartitionAccess } from "./partition_access.ts";

export interface CommitTarget {
  readonly partition: Replica;
  /** The leader epoch in which the records were appended. */
  readonly leaderEpoch: number;
  /** Everything below it is to be committed. */
  readonly nextOffset: number;
  /** Whether it suffices that the leader's own log confirms the records, as with acks=1. */
  readonly isLocal?: boolean;
}

export interface CommitTerms {
  readonly timeoutMs: number;
  readonly requests: WaitingRequests;
}

/** Resolves when the in-sync replicas have everything below an offset. Rejects as `check`. */
export async function untilCommitted(
  access: PartitionAccess,
  target: CommitTarget,
  { timeoutMs, requests }: CommitTerms,
): Promise<void> {
  const wait = new CommitWait(target);
  const request = new SingleCommit(requests);
  request.begin([wait], timeoutMs);
  await request;
  wait.check(access);
}

/** A request that resumes when each of its waits has its result, or the time is up. */
export abstract class CommitRequest<T> extends WaitingRequest<T> {
  readonly #requests: WaitingRequests;
  #waits: readonly CommitWait[] | undefined;
  #left = 0;

  constructor(requests: WaitingRequests) {
    super();
    this.#requests = requests;
  }

  begin(waits: readonly CommitWait[], timeoutMs: number): void {
    this.#waits = waits;
    this.#left = waits.length;
    for (const wait of waits) wait.begin(this);
    if (this.#left > 0) this.#requests.add(this, timeoutMs);
  }

  /** Called once by each wait. */
  decided(): void {
    if (--this.#left === 0) this.#requests.end(this);
  }

  expire(): void {
    for (const wait of this.#waits ?? []) wait.end();
  }
}

class SingleCommit extends CommitRequest<void> {
  resume(): void {
    this.resolve();
  }
}

/** The wait for one partition. Its result is fixed at the first change that decides it. */
export class CommitWait implements Watcher {
  readonly #target: CommitTarget;
  readonly #waiters: Waiters;
  /** Undefined before `begin` and after `end`. */
  #request: Pick<CommitRequest<unknown>, "decided"> | undefined;
  #result: "timeout" | "not led" | "committed" | Refusal = "timeout";

  constructor(target: CommitTarget) {
    const { partition, isLocal } = target;
    this.#target = target;
    this.#waiters = isLocal ? partition.activity.syncWaiters : partition.waiters;
  }

  begin(request: Pick<CommitRequest<unknown>, "decided">): void {
    this.#request = request;
    this.#waiters.add(this);
    this.look();
  }

  look(): void {
    const { partition, leaderEpoch, nextOffset, isLocal } = this.#target;
    // False in a later epoch of the same leader: another one may have replaced the records before.
    if (!partition.isLeaderIn(leaderEpoch)) this.#result = "not led";
    else if ((isLocal ? partition.log.confirm() : partition.highWatermark) < nextOffset) return;
    else this.#result = isLocal ? "committed" : resultOfCommit(partition);
    this.end();
  }

  end(): void {
    const request = this.#request;
    if (request === undefined) return;
    this.#request = undefined;
    this.#waiters.remove(this);
    request.decided();
  }

  /**
   * Throws Refusal if this broker has stopped leading, the time was up, or too few replicas were
   * left in sync.
   */
  check(access: PartitionAccess): void {
    const result = this.#result;
    if (result === "committed") return;
    const { topicId, directory } = this.#target.partition;
    if (result === "not led") {
      throw isOffline(directory) ? new Refusal("KAFKA_STORAGE_ERROR") : access.notLed(topicId);
    }
    throw result === "timeout" ? new Refusal("REQUEST_TIMED_OUT") : result;
  }
}

function resultOfCommit(partition: Replica): "committed" | Refusal {
  try {
    checkStillInSync(partition);
    return "committed";
  } catch (error) {
    if (error instanceof Refusal) return error;
    throw error;
  }
}
