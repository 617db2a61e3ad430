// The log directories that have failed, as the controller is told of them. A bad story:
//
// 1. One thread notices that a disk has failed, and the controller takes its replicas out of sync.
// 2. Another thread has not noticed yet, and fetches on for a replica that lies there.
// 3. Its leader takes that for a healthy follower, and what is committed waits for a dead disk.
//
// So first all threads let go of what lies there.

import type { Uuid } from "@odradek/base";
import { isOffline, type LogDirectory } from "./log_directories.ts";

export interface FailedDirectoriesOptions {
  readonly directories: readonly LogDirectory[];
  /** Those that the broker has registered. */
  readonly directoryIds: readonly Uuid[];
  /** `checkpointMark` lets go of what has failed. */
  readonly reactors: readonly { checkpointMark(): Promise<unknown> }[];
}

export class FailedDirectories {
  readonly #options: FailedDirectoriesOptions;
  readonly #left = new Set<LogDirectory>();

  constructor(options: FailedDirectoriesOptions) {
    this.#options = options;
  }

  /** Resolves when no thread uses them any more. */
  async ids(): Promise<readonly Uuid[]> {
    const { directories, directoryIds, reactors } = this.#options;
    const failed = directories.filter(isOffline);
    if (failed.some((directory) => !this.#left.has(directory))) {
      await Promise.all(reactors.map((reactor) => reactor.checkpointMark()));
      for (const directory of failed) this.#left.add(directory);
    }
    return failed.map(({ id }) => id).filter((id) => directoryIds.includes(id));
  }
}
