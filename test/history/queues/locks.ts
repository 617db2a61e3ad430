// Finds records that two members held at once. A client may learn of a lost lock after the record
// has gone to another member, so overlaps are judged at the end of the history.

import type { Findings } from "../anomalies.ts";
import type { UnlockEvent } from "./events.ts";

/** One delivery to one member. */
export interface Lock {
  readonly holder: string;
  readonly deliveryCount: number;
  readonly lockMs: number;
  /** The broker granted the lock at or after this time. */
  readonly since: number;
  /** The lock cannot have expired or been given up before this time. */
  until: number;
  /** When the latest renewal was sent. */
  renewedAt: number;
}

export interface Overlap {
  readonly topic: string;
  readonly partition: number;
  /** Names the record. */
  readonly where: string;
  readonly locks: readonly [Lock, Lock];
  readonly time: number;
}

export class LockConflicts {
  readonly #overlaps: Overlap[] = [];
  readonly #unlocks: UnlockEvent[] = [];

  overlapped(overlap: Overlap): void {
    this.#overlaps.push(overlap);
  }

  unlocked(event: UnlockEvent): void {
    this.#unlocks.push(event);
  }

  finish(findings: Findings): void {
    for (const overlap of this.#overlaps) {
      if (this.#unlocks.some((unlock) => explains(unlock, overlap))) continue;
      const [first, second] = overlap.locks;
      findings.add(
        "held twice",
        `${overlap.where} was delivered to ${second.holder} at ${overlap.time}, ` +
          `while ${first.holder} held it (fetched at ${first.since})`,
      );
    }
  }
}

function explains(unlock: UnlockEvent, overlap: Overlap): boolean {
  const { time = 0, since = time, topic = overlap.topic, partition = overlap.partition } = unlock;
  if (topic !== overlap.topic || partition !== overlap.partition) return false;
  return overlap.locks.some(
    (lock) =>
      (unlock.holder ?? lock.holder) === lock.holder && lock.since <= time && since <= overlap.time,
  );
}
