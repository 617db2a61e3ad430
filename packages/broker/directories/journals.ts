// The journals of one reactor: one for each log directory in which it has written.

import { assert, type Fault } from "@odradek/base";
import type { JournalOf } from "@odradek/log";
import { Journal, type JournalOptions } from "@odradek/log/journal/journal";
import { claimSpace } from "./free_space.ts";
import { isOffline, type LogDirectory } from "./log_directories.ts";

type SharedOptions = "files" | "clock" | "random" | "warn" | "overflowed";

export interface JournalsOptions extends Pick<JournalOptions, SharedOptions> {
  readonly directories: readonly LogDirectory[];
  readonly failed: (directory: LogDirectory, fault: Fault) => void;
}

export class Journals {
  readonly #options: JournalsOptions;
  readonly #journals = new Map<LogDirectory, Journal>();

  constructor(options: JournalsOptions) {
    this.#options = options;
  }

  readonly of: JournalOf = (path) => {
    const { directories, failed } = this.#options;
    const directory = directories.find((one) => one.path === path);
    assert(directory !== undefined, "A log is in a log directory", { path });
    const create = (): Journal =>
      new Journal({
        ...this.#options,
        directory: path,
        claimSpace: (bytes) => claimSpace(directory, bytes),
        isOffline: () => isOffline(directory),
        failed: (fault) => failed(directory, fault),
      });
    return this.#journals.getOrInsertComputed(directory, create);
  };

  /** Called after the logs are closed. The next start replays the journal of a failed directory. */
  async close(): Promise<void> {
    for (const journal of this.#journals.values()) await journal.close();
  }
}
