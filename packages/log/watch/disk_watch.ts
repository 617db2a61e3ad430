// Wraps the Files and Jobs ports of one thread, so that every operation on a watched directory has
// a deadline. The node's watchdog enforces the deadlines; this side sets no timer.

import { type DataFile, type Files, type Jobs, METADATA_TOPIC } from "@odradek/base";
import { DirectoryGuard } from "./directory_guard.ts";
import {
  directoryIndexOf,
  DirectoryOperations,
  type OperationClass,
  type WatchedDirectory,
} from "./directory_operations.ts";
import { type FileWatch, type TimeSync, WatchedFile } from "./watched_file.ts";

export interface WatchedReactor {
  readonly index: number;
  /** The number of reactors of the node. */
  readonly count: number;
  /** Whether produce responses wait for a sync. */
  readonly awaitsSyncs: boolean;
  readonly timeSync?: TimeSync;
}

/**
 * Threads of the process's pool that one class of operations on one directory may occupy. The
 * launcher makes the pool larger than what the three classes of a hung directory can hold.
 */
const POOL_THREADS_MAX = 12;
/** The syncs in flight on a node: half of the smallest pool. */
export const SYNCS_MAX = 24;
/** Leaves threads of the pool to writes and syncs while many partitions are read from disk. */
const WARMS_MAX = { oneReactor: 8, severalReactors: 16 } as const;

/** While a change there is pending, the node applies no new metadata. */
const METADATA_LOG = `/${METADATA_TOPIC}-0`;

export class DiskWatch {
  readonly #guards: readonly DirectoryGuard[];
  readonly #watches: readonly FileWatch[];
  readonly #changes: OperationClass;

  /** `reactor`: absent on other threads, where only the metadata log is foreground work. */
  constructor(directories: readonly WatchedDirectory[], reactor?: WatchedReactor) {
    const classMax =
      reactor === undefined || directories.length === 1 ? undefined : POOL_THREADS_MAX;
    const isShared = reactor !== undefined && reactor.count > 1;
    const warmsMax = isShared ? WARMS_MAX.severalReactors : WARMS_MAX.oneReactor;
    // The first directory's memory counts the syncs of the whole node.
    const node = isShared && directories[0] ? new DirectoryOperations(directories[0]) : undefined;
    this.#guards = directories.map((directory) => {
      const syncs = node?.gate("sync", SYNCS_MAX);
      return new DirectoryGuard(directory, { classMax, warmsMax, syncs });
    });
    this.#changes = reactor === undefined ? "background" : "foreground";
    this.#watches = this.#guards.map((guard) => ({
      guard,
      changes: this.#changes,
      syncs: reactor?.awaitsSyncs === true ? "foreground" : "background",
      reactor: reactor?.index,
      timeSync: reactor?.timeSync,
    }));
  }

  /** Rejects this thread's pending operations and jobs in directories that are declared hung. */
  abortHung(): void {
    for (const guard of this.#guards) guard.abortIfHung();
  }

  /** Paths outside the watched directories are passed through. */
  files(files: Files): Files {
    const change = <T>(path: string, work: () => Promise<T>): Promise<T> =>
      this.#run(path.includes(METADATA_LOG) ? "foreground" : this.#changes, path, work);
    const read = <T>(path: string, work: () => Promise<T>): Promise<T> =>
      this.#run("read", path, work);
    return {
      open: async (path, options) => {
        const run = options?.create === true ? change : read;
        return this.#watched(await run(path, () => files.open(path, options)));
      },
      known: (path, size) => this.#watched(files.known(path, size)),
      readWhole: (path, bytesMax) => read(path, () => files.readWhole(path, bytesMax)),
      readUncached: (path, position, length) =>
        read(path, async () => await files.readUncached?.(path, position, length)),
      writeWhole: (path, content, options) =>
        change(path, () => files.writeWhole(path, content, options)),
      space: (path) => read(path, () => files.space(path)),
      list: (path) => read(path, () => files.list(path)),
      makeDirectory: (path) => change(path, () => files.makeDirectory(path)),
      rename: (from, to) => change(from, () => files.rename(from, to)),
      modifiedMs: (path) => {
        this.#watchOf(path)?.guard.check();
        return files.modifiedMs(path);
      },
      setModified: (path, modifiedMs) => change(path, () => files.setModified(path, modifiedMs)),
      remove: (path) => this.#run("background", path, () => files.remove(path)),
      syncDirectory: (path) => change(path, () => files.syncDirectory(path)),
      deviceOf: (path) => read(path, () => files.deviceOf(path)),
      fileId: (path) => read(path, () => files.fileId(path)),
      lock: (path) => change(path, () => files.lock(path)),
    };
  }

  /**
   * A job has no deadline, since a recovery may take hours: the operations of its thread have. It
   * is rejected if its directory hangs.
   */
  jobs(jobs: Jobs): Jobs {
    return {
      run: (job, arguments_, signal) =>
        this.#abortable(directoryOfJob(arguments_), () => jobs.run(job, arguments_, signal)),
    };
  }

  #abortable<T>(path: string, work: () => Promise<T>): Promise<T> {
    return this.#watchOf(path)?.guard.abortable(work) ?? work();
  }

  #run<T>(kind: OperationClass, path: string, work: () => Promise<T>): Promise<T> {
    return this.#watchOf(path)?.guard.run(kind, work) ?? work();
  }

  #watched(file: DataFile): DataFile {
    const watch = this.#watchOf(file.path);
    if (watch === undefined) return file;
    if (!file.path.includes(METADATA_LOG)) return new WatchedFile(file, watch);
    return new WatchedFile(file, { ...watch, changes: "foreground", syncs: "foreground" });
  }

  #watchOf(path: string): FileWatch | undefined {
    return this.#watches[directoryIndexOf(this.#guards, path)];
  }
}

/** A job on a log names the log's path in its argument `directory`. Empty for other jobs. */
export function directoryOfJob(arguments_: unknown): string {
  const { directory } = (arguments_ ?? {}) as { readonly directory?: unknown };
  return typeof directory === "string" ? directory : "";
}
