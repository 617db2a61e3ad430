// Detects that all of a worker's handlers fail, for its health. Pure.

import { STUCK_MS } from "../../dispatch/dispatcher.ts";

/** One job that keeps failing on an idle queue indicates no outage. */
const JOBS_MIN = 2;
/** Without a newer failure, the jobs may have succeeded on other workers. */
const EVIDENCE_MS = 30_000;

export class FailureStreak {
  /** The jobs whose first attempt has failed since the last success. */
  #jobCount = 0;
  /** Monotonic ms of the first and the latest failure since the last success. */
  #firstMs = 0;
  #latestMs = 0;

  isStuck(nowMs: number): boolean {
    const isCurrent = nowMs - this.#latestMs < EVIDENCE_MS;
    return this.#jobCount >= JOBS_MIN && nowMs - this.#firstMs >= STUCK_MS && isCurrent;
  }

  failed(failures: number, nowMs: number): void {
    if (this.#jobCount === 0) this.#firstMs = nowMs;
    if (failures === 1) this.#jobCount++;
    this.#latestMs = nowMs;
  }

  succeeded(): void {
    this.#jobCount = 0;
  }
}
