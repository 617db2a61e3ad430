// Detects operations on the metadata log directory that do not complete in time.

import type { Clock } from "@odradek/base";
import type { Logger } from "@odradek/network";

export interface StallWatchOptions {
  readonly directory: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when the first operation is overdue, and when the last overdue one has completed. */
  readonly changed: (isStalled: boolean) => void;
}

export class StallWatch {
  readonly #options: StallWatchOptions;
  #overdue = 0;
  /** Operations that exceeded the timeout since the process started. */
  stalls = 0;

  constructor(options: StallWatchOptions) {
    this.#options = options;
  }

  /** Settles like `operation`. `name` is a noun for the log, such as "sync". */
  async watch<T>(name: string, operation: Promise<T>): Promise<T> {
    const { directory, timeoutMs, clock, logger, changed } = this.#options;
    const startMs = clock.monotonic();
    const subject = `A ${name} of the metadata log in "${directory}"`;
    let isOverdue = false;
    const timer = clock.schedule(timeoutMs, () => {
      isOverdue = true;
      this.stalls++;
      if (this.#overdue++ > 0) return;
      logger.warn(
        `${subject} has not completed within ${timeoutMs} ms. Until it does, this node applies ` +
          "no new metadata and leaves quorum leadership to the other voters. Check the disk",
      );
      changed(true);
    });
    try {
      return await operation;
    } finally {
      timer.cancel();
      if (isOverdue && --this.#overdue === 0) {
        logger.warn(`${subject} took ${Math.round(clock.monotonic() - startMs)} ms`);
        changed(false);
      }
    }
  }
}
