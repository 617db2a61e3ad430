// Closes the logs of all partitions when a reactor stops, so that the next start need not recover
// them. Keeps a line on each for a file in its log directory. With that the next start need not
// look at the log at all.

import type { Files, Uuid } from "@odradek/base";
import { closedLogLine } from "@odradek/log";
import { isOffline, needsRecovery } from "../log_directories.ts";
import { atMost, OPENING_MAX } from "../opening/at_most.ts";
import type { Partition } from "../partition.ts";

export class LogShutdown {
  readonly #files: Files;
  readonly #leave: (partition: Partition) => void;
  /** The lines of each log directory, by its id. */
  readonly #lines = new Map<Uuid, string>();

  /** `leave` ends the use of a partition. */
  constructor(files: Files, leave: (partition: Partition) => void) {
    this.#files = files;
    this.#leave = leave;
  }

  async close(partitions: readonly Partition[]): Promise<void> {
    await atMost(
      OPENING_MAX,
      partitions.map((partition) => () => this.#close(partition)),
    );
  }

  async #close(partition: Partition): Promise<void> {
    const { directory, log, topicId } = partition;
    this.#leave(partition);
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
