// A data file whose operations go through the guard of its directory.

import type { DataFile, Lease } from "@odradek/base";
import type { DirectoryGuard } from "./directory_guard.ts";
import type { OperationClass } from "./directory_operations.ts";

/** Called when a sync is requested. Returns the function to call when it has succeeded. */
export type TimeSync = (path: string) => () => void;

/** What the files of one thread in one directory share. */
export interface FileWatch {
  readonly guard: DirectoryGuard;
  /** The classes under which this thread's changes and syncs are counted. */
  readonly changes: OperationClass;
  readonly syncs: OperationClass;
  /** The index of the reactor; undefined on other threads. */
  readonly reactor: number | undefined;
  readonly timeSync: TimeSync | undefined;
}

export class WatchedFile implements DataFile {
  readonly #file: DataFile;
  readonly #watch: FileWatch;
  /** Starts at 0, because a killed process may have left the whole file unsynced. */
  #syncedSize = 0;
  /** Operations that wait for their turn in the guard, which the file itself does not know yet. */
  #queued: Set<Promise<unknown>> | undefined;

  constructor(file: DataFile, watch: FileWatch) {
    this.#file = file;
    this.#watch = watch;
  }

  get path(): string {
    return this.#file.path;
  }

  get size(): number {
    return this.#file.size;
  }

  /** The watchdog notices a write that blocks by the missing pulse of its thread. */
  write(parts: readonly Uint8Array[], position: number): void {
    const { guard, reactor } = this.#watch;
    guard.check();
    if (reactor !== undefined) guard.operations.setWriting(reactor, true);
    try {
      this.#file.write(parts, position);
    } finally {
      if (reactor !== undefined) guard.operations.setWriting(reactor, false);
    }
  }

  isWriteSlow(length: number): boolean {
    return this.#file.isWriteSlow(length);
  }

  stage(parts: readonly Uint8Array[]): Promise<void> {
    return this.#transfer("stage", () => this.#file.stage(parts));
  }

  /** In a hung directory a staged write may still be in progress, and truncating could block. */
  unstage(): void {
    if (!this.#watch.guard.operations.isHung) this.#file.unstage();
  }

  get areMappingsScarce(): boolean {
    return this.#file.areMappingsScarce === true;
  }

  view(position: number, length: number): Lease {
    this.#watch.guard.check();
    return this.#file.view(position, length);
  }

  map(position: number, length: number, isNeeded: boolean): Lease | undefined {
    this.#watch.guard.check();
    const file = this.#file;
    return file.map ? file.map(position, length, isNeeded) : file.view(position, length);
  }

  readSync(target: Uint8Array, position: number): void {
    this.#watch.guard.check();
    this.#file.readSync(target, position);
  }

  isInMemory(position: number, length: number): boolean {
    return !this.#watch.guard.operations.isHung && this.#file.isInMemory(position, length);
  }

  warm(position: number, length: number): Promise<void> {
    return this.#transfer("warm", () => this.#file.warm(position, length));
  }

  read(position: number, length: number): Promise<Uint8Array> {
    return this.#run("read", () => this.#file.read(position, length));
  }

  sync(): Promise<void> {
    const { size } = this;
    const { guard, syncs, timeSync } = this.#watch;
    const synced = timeSync?.(this.path);
    const sync = async (): Promise<void> => {
      await this.#file.sync();
      this.#syncedSize = Math.min(size, this.size);
      synced?.();
    };
    const bytes = Math.max(0, size - this.#syncedSize);
    return this.#tracked((start) => guard.sync(syncs, start, bytes), sync);
  }

  /** Not counted: it waits for readers, and its system call is synchronous, as in `write`. */
  truncate(size: number): Promise<void> {
    this.#syncedSize = Math.min(this.#syncedSize, size);
    return this.#watch.guard.abortable(() => this.#file.truncate(size));
  }

  rename(path: string): Promise<void> {
    return this.#run(this.#watch.changes, () => this.#file.rename(path));
  }

  /**
   * Not counted: it may wait for readers. In a hung directory the descriptor stays open, because
   * system calls still use it and closing it could block.
   */
  async close(): Promise<void> {
    const { guard } = this.#watch;
    if (this.#queued !== undefined) await Promise.allSettled(this.#queued);
    try {
      await guard.abortable(() => this.#file.close());
    } catch (error) {
      if (!guard.operations.isHung) throw error;
    }
  }

  #run<T>(kind: OperationClass, work: () => Promise<T>): Promise<T> {
    return this.#tracked((start) => this.#watch.guard.run(kind, start), work);
  }

  #transfer(name: "stage" | "warm", work: () => Promise<void>): Promise<void> {
    const { guard, changes } = this.#watch;
    const kind = name === "stage" ? changes : "read";
    return this.#tracked((start) => guard.transfers[name](() => guard.run(kind, start)), work);
  }

  /** Lets `close` wait for work that `run` does not start at once. */
  #tracked<T>(run: (start: () => Promise<T>) => Promise<T>, work: () => Promise<T>): Promise<T> {
    let hasStarted = false;
    const start = (): Promise<T> => {
      hasStarted = true;
      return work();
    };
    const result = run(start);
    if (hasStarted) return result;
    this.#queued ??= new Set();
    this.#queued.add(result);
    return result.finally(() => {
      this.#queued?.delete(result);
      if (this.#queued?.size === 0) this.#queued = undefined;
    });
  }
}
