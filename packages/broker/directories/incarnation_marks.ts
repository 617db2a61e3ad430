// The marks of this broker's incarnation in its log directories: while all are there, a kill has
// lost nothing, and the next start may say so.

import { type Files, reason } from "@odradek/base";
import { type IncarnationMark, markIncarnation } from "@odradek/log/directories/mod";
import type { Logger } from "@odradek/network";
import { isOffline, type LogDirectory } from "./log_directories.ts";

export interface IncarnationMarksOptions {
  readonly directories: readonly LogDirectory[];
  readonly files: Files;
  readonly logger: Logger;
}

export class IncarnationMarks {
  readonly #options: IncarnationMarksOptions;
  readonly #marks: IncarnationMark[] = [];

  constructor(options: IncarnationMarksOptions) {
    this.#options = options;
  }

  /** Without them the next start says what it would say after a loss of power. */
  async write(brokerEpoch: number): Promise<void> {
    const { directories, files, logger } = this.#options;
    try {
      for (const { path } of directories) {
        if (directories.some(isOffline)) break;
        const mark = await markIncarnation(files, path, brokerEpoch);
        if (mark !== undefined) this.#marks.push(mark);
      }
    } catch (error) {
      const effect = "a restart after a kill may count as unclean";
      logger.warn({ err: error }, `Cannot write the incarnation mark; ${effect}: ${reason(error)}`);
    }
    if (directories.some(isOffline)) this.revoke();
  }

  /** Changes the epoch in the marks, unless they were revoked. Revokes them if that fails. */
  async rewrite(brokerEpoch: number): Promise<void> {
    const count = this.#marks.length;
    if (count === 0) return;
    await this.write(brokerEpoch);
    if (this.#marks.length < count + this.#options.directories.length) this.revoke();
  }

  /** A directory has failed: what it had may be lost, whatever it says when it comes back. */
  revoke(): void {
    for (const mark of this.#marks.splice(0)) {
      try {
        mark.revoke();
      } catch (error) {
        // Of the one that has failed, most likely; those of the others are enough.
        this.#options.logger.debug(
          { err: error },
          `Cannot revoke an incarnation mark: ${reason(error)}`,
        );
      }
    }
  }
}
