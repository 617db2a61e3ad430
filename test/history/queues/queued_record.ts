// What the members of one share group have done with one record.

import type { AcknowledgeEvent, AcknowledgeResult } from "./events.ts";
import type { Lock } from "./locks.ts";

interface Confirmation {
  readonly process: string;
  readonly result: AcknowledgeResult;
  readonly time: number;
  readonly deliveryCount: number;
}

/** An accept or reject that has not definitely failed. */
interface Attempt {
  readonly process: string;
  readonly result: AcknowledgeResult;
  readonly time: number;
  isPending: boolean;
}

export class QueuedRecord {
  /** The latest delivery to each member. */
  locks: Lock[] = [];
  firstDeliveredAt = Infinity;
  /** The earliest time at which the last permitted delivery can have begun. */
  exhaustedAt = Infinity;
  /** The first confirmed accept or reject. */
  settled: Confirmation | undefined;
  /** The confirmed release with the highest delivery count. */
  released: Confirmation | undefined;
  /** The highest delivery count with which the broker archived it; undefined if it has not. */
  archivedCount: number | undefined;
  isDeadLetter = false;
  #attempts: Attempt[] = [];

  /** When the first accept or reject that may have taken effect was sent; Infinity if none was. */
  get attemptedAt(): number {
    return this.#attempts[0]?.time ?? Infinity;
  }

  mayHave(result: AcknowledgeResult): boolean {
    return this.#attempts.some((attempt) => attempt.result === result);
  }

  acknowledged(event: AcknowledgeEvent): void {
    const { type, process, result, time = 0 } = event;
    const lock = this.locks.find(({ holder }) => holder === process);
    if (result === "renew") return lock && renew(lock, event);
    // The result of an earlier acknowledgement may follow a new delivery to the same member.
    if (lock !== undefined && type === "invoke") lock.until = Math.min(lock.until, time);
    const isGivenUp = lock !== undefined && lock.until <= time;
    const deliveryCount = isGivenUp ? lock.deliveryCount : 0;
    const confirmation = { process, result, time, deliveryCount };
    if (result !== "release") {
      this.#attempted(event);
      if (type === "ok") this.settled ??= confirmation;
    } else if (type === "ok" && deliveryCount > (this.released?.deliveryCount ?? 0)) {
      this.released = confirmation;
    }
  }

  #attempted({ type, process, result, time = 0 }: AcknowledgeEvent): void {
    const pending = this.#attempts.find(
      (attempt) => attempt.isPending && attempt.process === process && attempt.result === result,
    );
    if (type === "fail") this.#attempts = this.#attempts.filter((attempt) => attempt !== pending);
    else if (type !== "invoke" && pending !== undefined) pending.isPending = false;
    else this.#attempts.push({ process, result, time, isPending: type === "invoke" });
  }
}

function renew(lock: Lock, { type, time = 0 }: AcknowledgeEvent): void {
  if (type === "invoke") lock.renewedAt = time;
  // Renewing a record below the start offset also succeeds, so only a live lock is extended.
  else if (type === "ok" && time < lock.until) lock.until = lock.renewedAt + lock.lockMs;
}
