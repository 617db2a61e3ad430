// A measurement that scrapes start, and that continues in the background if it is slow.

import { type Clock, reason } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import type { Logger } from "@odradek/network";

export interface RecentResultOptions {
  /** What is measured, for the log. */
  readonly subject: string;
  readonly clock: Clock;
  readonly logger: Pick<Logger, "debug" | "warn">;
}

const INTERVAL_MS = 10_000;
/** A scrape waits this long for the measurement that it has started. */
const WAIT_MS = 500;
/** The further wait if there is no earlier result. Prometheus gives up after 10 s by default. */
const FIRST_WAIT_MS = 5000;
/** If no measurement succeeds for this long, the last result could hide a growing lag. */
const OVERDUE_MS = 120_000;

export class RecentResult<T> {
  readonly #measure: () => Promise<T>;
  readonly #options: RecentResultOptions;
  #running: Promise<void> | undefined;
  #last: T | undefined;
  #startedAtMs = Number.NEGATIVE_INFINITY;
  /** When the first measurement after the last successful one began. */
  #pendingSinceMs: number | undefined;
  #hasWarned = false;

  constructor(measure: () => Promise<T>, options: RecentResultOptions) {
    this.#measure = measure;
    this.#options = options;
  }

  /**
   * A result that is at most `INTERVAL_MS` old, or an older one if a new measurement is slow or
   * fails. Undefined if none has succeeded in time, or for `OVERDUE_MS`.
   */
  async read(): Promise<T | undefined> {
    const { clock, logger, subject } = this.#options;
    const nowMs = clock.monotonic();
    if (this.#running === undefined && nowMs - this.#startedAtMs >= INTERVAL_MS) {
      this.#startedAtMs = nowMs;
      this.#pendingSinceMs ??= nowMs;
      this.#running = this.#run().finally(() => (this.#running = undefined));
      await within(clock, WAIT_MS, this.#running);
    }
    if (this.#last === undefined && this.#running !== undefined) {
      await within(clock, FIRST_WAIT_MS, this.#running);
    }
    const isOverdue = nowMs - (this.#pendingSinceMs ?? nowMs) >= OVERDUE_MS;
    if (isOverdue && !this.#hasWarned) {
      logger.warn(`Metrics omit ${subject}: no measurement has succeeded for ${OVERDUE_MS} ms`);
    }
    this.#hasWarned = isOverdue;
    return isOverdue ? undefined : this.#last;
  }

  async #run(): Promise<void> {
    try {
      this.#last = await this.#measure();
      this.#pendingSinceMs = undefined;
    } catch (error) {
      // A reactor that is stopping does not respond.
      this.#options.logger.debug(`Cannot measure ${this.#options.subject}: ${reason(error)}`);
    }
  }
}
