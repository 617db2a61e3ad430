// Logs a recurring problem at most once a minute.

import type { Clock } from "@odradek/base";
import type { Logger } from "@odradek/network";

const QUIET_MS = 60_000;
/** The number of subjects that are logged per minute. */
const SUBJECTS_MAX = 100;

export class QuietLog {
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, "warn">;
  /** When each subject was last logged, oldest first; monotonic ms. */
  readonly #logged = new Map<string, number>();

  constructor(clock: Clock, logger: Pick<Logger, "warn">) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Lines with the same `subject` count as repetitions. */
  warn(subject: string, line: string): void {
    const nowMs = this.#clock.monotonic();
    for (const [known, atMs] of this.#logged) {
      if (nowMs - atMs < QUIET_MS) break;
      this.#logged.delete(known);
    }
    if (this.#logged.has(subject) || this.#logged.size >= SUBJECTS_MAX) return;
    this.#logged.set(subject, nowMs);
    this.#logger.warn(line);
  }
}
