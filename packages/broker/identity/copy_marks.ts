// Renews the marks by which a start detects copied directories: see `copy_mark.ts` in the log
// package.

import { Fault, type Files } from "@odradek/base";
import { renewCopyMark } from "@odradek/log/directories/mod";
import type { Logger } from "@odradek/network";

export interface CopyMarkOptions {
  readonly files: Files;
  readonly logger: Pick<Logger, "warn">;
  /** The broker epoch, at a clean shutdown. */
  readonly stoppedEpoch?: number;
}

/** Logs disk errors and continues: an outdated mark never makes a copy look more complete. */
export async function renewCopyMarks(
  directories: readonly { readonly path: string }[],
  { files, logger, stoppedEpoch }: CopyMarkOptions,
): Promise<void> {
  for (const { path } of directories) {
    try {
      await renewCopyMark(files, path, stoppedEpoch);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      logger.warn({ err: error }, `Cannot renew the copy mark of "${path}": ${error.message}`);
    }
  }
}
