// Waits until what a leader has appended is committed. All partitions of a request share one timer
// and one promise.

import type { Clock, Timer } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { Watcher } from "../../calls/waiters.ts";
import { checkStillInSync } from "../../replica/isr/checks.ts";
import type { Replica } from "../../replica/replica.ts";
import type { PartitionAccess } from "./partition_access.ts";

export interface CommitTarget {
  readonly partition: Replica;
  /** The leader epoch in which the records were appended. */
  readonly leaderEpoch: number;
  /** Everything below it is to be committed. */
  readonly nextOffset: number;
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
    this.#target.partition.waiters.add(this);
    this.look();
  }

  look(): void {
    const { partition, leaderEpoch, nextOffset } = this.#target;
    // False in a later epoch of the same leader: another one may have replaced the records before.
    if (!partition.isLeaderIn(leaderEpoch)) this.#result = "not led";
    else if (partition.highWatermark >= nextOffset) this.#result = resultOfCommit(partition);
    else return;
    this.end();
  }

  end(): void {
    const decided = this.#decided;
    if (decided === undefined) return;
    this.#decided = undefined;
    this.#target.partition.waiters.remove(this);
    decided();
  }

  /**
   * Throws Refusal if this broker has stopped leading, the time was up, or too few replicas were
   * left in sync.
   */
  check(access: PartitionAccess): void {
    const result = this.#result;
    if (result === "committed") return;
    if (result === "not led") throw access.notLed(this.#target.partition.topicId);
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
