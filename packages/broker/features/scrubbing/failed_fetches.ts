// Counts and logs the fetches that meet a damaged batch, and has the scrubber repair its segment.

import type { Clock } from "@odradek/base";
import type { DamagedSegmentFault } from "@odradek/log";
import type { Replica } from "../../replica/replica.ts";

export interface FailedFetchesOptions {
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
  readonly suspect: (partition: Replica, offset: number) => void;
}

/** Damage is reported repeatedly, because the scrubber skips a segment with uncommitted records. */
const REPORT_INTERVAL_MS = 60_000;

export class FailedFetches {
  readonly #options: FailedFetchesOptions;
  /** When damage in a replica was last reported, in monotonic ms. */
  readonly #reportedMs = new WeakMap<Replica, number>();
  count = 0;

  constructor(options: FailedFetchesOptions) {
    this.#options = options;
  }

  add(replica: Replica, fault: DamagedSegmentFault): void {
    const { clock, warn, suspect } = this.#options;
    this.count++;
    const nowMs = clock.monotonic();
    if (nowMs - (this.#reportedMs.get(replica) ?? -Infinity) < REPORT_INTERVAL_MS) return;
    this.#reportedMs.set(replica, nowMs);
    const what = `Fetches of ${replica.topic}-${replica.partition} fail with CORRUPT_MESSAGE`;
    const remedy = "let scrubbing repair it, or move the leadership to another replica";
    warn(`${what}: ${fault.message}; ${remedy}`, undefined);
    suspect(replica, fault.offset);
  }
}
