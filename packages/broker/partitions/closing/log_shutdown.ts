// Closes the logs of all partitions when a reactor stops, so that the next start need not recover
// them. Keeps a line on each for a file in its log directory. With that the next start need not
// look at the log at all.

import type { Files, Uuid } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import { closedLogLine } from "@odradek/log";
import { isOffline, needsRecovery } from "../../directories/log_directories.ts";
import { OPENING_MAX } from "../opening/limits.ts";
import type { Replica } from "../../replica/replica.ts";

export class LogShutdown {
  readonly #files: Files;
  /** The lines of each log directory, by its id. */
  readonly #lines = new Map<Uuid, string>();

  constructor(files: Files) {
    this.#files = files;
  }

  async close(partitions: readonly Replica[]): Promise<void> {
    await runAtMost(
      OPENING_MAX,
      partitions.map((partition) => () => this.#close(partition)),
    );
  }

  async #close(partition: Replica): Promise<void> {
    const { directory, log, topicId } = partition;
    partition.leave();
    await partition.holdWrites();
    if (log.failure !== undefined) needsRecovery(directory);
    if (log.failure !== undefined || isOffline(directory)) return await log.abandon();
    const survey = await log.close();
    if (survey === undefined) return;
    const line = closedLogLine(this.#files, log.directory, { ...survey, topicId });
    this.#lines.set(directory.id, this.closedLogs(directory.id) + line);
  }

  /** Returns the lines of a log directory for `writeClosedLogs`. */
  closedLogs(directoryId: Uuid): string {
    return this.#lines.get(directoryId) ?? "";
  }
}
