// Waits until what a leader has appended is committed. All partitions of a request share one timer
// and one promise.

import type { Clock, Timer } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { Waiters, Watcher } from "../../calls/waiters.ts";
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
  readonly clock: Clock;
}

/** Resolves when the in-sync replicas have everything below an offset. Rejects as `check`. */
export async function untilCommitted(
  access: PartitionAccess,
  target: CommitTarget,
  terms: CommitTerms,
): Promise<void> {
  const wait = new CommitWait(target);
  await new Promise<void>((resolve) => whenDecided([wait], terms, resolve));
  wait.check(access);
}

/** Calls `decided` when each wait has its result, or the time is up. It must not use partitions. */
export function whenDecided(
  waits: readonly CommitWait[],
  { timeoutMs, clock }: CommitTerms,
  decided: () => void,
): void {
  let left = waits.length;
  let timer: Timer | undefined;
  const oneDecided = (): void => {
    if (--left > 0) return;
    timer?.cancel();
    decided();
  };
  for (const wait of waits) wait.begin(oneDecided);
  if (left === 0) return;
  timer = clock.schedule(timeoutMs, () => {
    for (const wait of waits) wait.end();
  });
}

/** The wait for one partition. Its result is fixed at the first change that decides it. */
export class CommitWait implements Watcher {
  readonly #target: CommitTarget;
  /** Undefined before `begin` and after `end`. */
  #decided: (() => void) | undefined;
  #result: "timeout" | "not led" | "committed" | Refusal = "timeout";

  constructor(target: CommitTarget) {
    this.#target = target;
  }

  begin(decided: () => void): void {
    this.#decided = decided;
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

  get #waiters(): Waiters {
    const { partition, isLocal } = this.#target;
    return isLocal ? partition.activity.syncWaiters : partition.waiters;
  }

  end(): void {
    const decided = this.#decided;
    if (decided === undefined) return;
    this.#decided = undefined;
    this.#waiters.remove(this);
    decided();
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
