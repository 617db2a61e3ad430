// Distinguishes an outage of the handlers' dependency from records that are bad. Pure.
//
// The evidence is the number of different records that have failed since the last success. A few
// may all be bad, so each one justifies only a limited wait.

import { placeText } from "../../consumer/records/record_events.ts";
import type { QueueTask } from "./queue_task.ts";

/** With this many records, the outage lasts until a handler succeeds. */
export const OUTAGE_RECORDS_MAX = 100;
const OUTAGE_RECORDS_MIN = 2;
const WAIT_MS_PER_RECORD = 30_000;
/** Shorter series of failures occur by chance. */
const OUTAGE_MS_MIN = 500;
/** A bad record uses up its deliveries within this time, with the default backoff and limit. */
const REDELIVERIES_MS = 20_000;

export class OutageDetector {
  readonly #failed = new Set<string>();
  /** Monotonic ms of the first and the latest addition to `#failed`. */
  #firstMs = 0;
  #latestMs = 0;
  #firstSequence = 0;
  /** The sequence of the latest attempt that has succeeded. */
  #succeededSequence = 0;
  #succeededMs = Number.NEGATIVE_INFINITY;

  /** Monotonic ms at which the outage began, if only a success can end it. */
  get endlessSinceMs(): number | undefined {
    return this.#failed.size >= OUTAGE_RECORDS_MAX ? this.#firstMs : undefined;
  }

  failed({ record, sequence, failures }: QueueTask, nowMs: number): void {
    // A slow failure proves nothing if a later attempt has succeeded.
    if (sequence < this.#succeededSequence || this.#failed.size >= OUTAGE_RECORDS_MAX) return;
    // Nor does a redelivery soon after a success: bad records remain when the good ones are done.
    if (failures > 1 && nowMs - this.#succeededMs < REDELIVERIES_MS) return;
    const key = placeText(record);
    if (this.#failed.has(key)) return;
    if (this.#failed.size === 0) [this.#firstMs, this.#firstSequence] = [nowMs, sequence];
    this.#latestMs = nowMs;
    this.#failed.add(key);
  }

  /** Returns whether this success ends an outage. */
  succeeded({ sequence }: QueueTask, nowMs: number): boolean {
    this.#succeededMs = nowMs;
    this.#succeededSequence = Math.max(this.#succeededSequence, sequence);
    if (this.#failed.size === 0 || sequence < this.#firstSequence) return false;
    const wasOutage = this.isOutage(nowMs, false);
    this.#failed.clear();
    return wasOutage;
  }

  /** With dead letters, giving up loses nothing, so the wait is short. */
  isOutage(nowMs: number, hasDeadLetters: boolean): boolean {
    const { size } = this.#failed;
    if (size < OUTAGE_RECORDS_MIN || nowMs - this.#firstMs < OUTAGE_MS_MIN) return false;
    if (hasDeadLetters) return nowMs - this.#firstMs < WAIT_MS_PER_RECORD;
    return size >= OUTAGE_RECORDS_MAX || nowMs - this.#latestMs < size * WAIT_MS_PER_RECORD;
  }
}
