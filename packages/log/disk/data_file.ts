// A file on disk: written with pwrite, inspected with pread, and sent from mapped windows. All
// three use the page cache, so each sees at once what was written.

import { close, closeSync, ftruncateSync, openSync } from "node:fs";
import { rename } from "node:fs/promises";
import { promisify } from "node:util";
import { assert, type Clock, type DataFile, Fault, type Lease, reason } from "@odradek/base";
import type { Kernel } from "@odradek/native/files/kernel";
import { probeFileInMemory } from "@odradek/native/files/page_cache";
import { currentSize } from "@odradek/native/files/size";
import { syncContent, syncContentNow } from "@odradek/native/files/sync";
import type { DescriptorPool, Reopenable } from "./descriptors.ts";
import { diskFault, isShortage, onDisk, onDiskAsync } from "./errors.ts";
import { readAll, readAllSync, readOver, type ReadSource } from "./read_all.ts";
import type { ReplacementRate } from "./replacement_rate.ts";
import { type Residency, wholeBlocks } from "./residency.ts";
import type { UnsyncedFiles } from "./unsynced_files.ts";
import type { BeforeTruncate, BeforeUnmap, WindowPool } from "./windows.ts";
import { endLeasesAbove, Window, windowFor } from "./windows.ts";
import { writeAll, writeAllAsync } from "./write_all.ts";

const closeAsync = promisify(close);

/** A write of this size takes several times as long as handing it to another thread. */
const SLOW_WRITE_BYTES = 128 * 1024;
/** A smaller read is cheap to copy, so it never displaces another file's window. */
const DISPLACING_READ_BYTES = 32 * 1024;

/** Writes that cannot wait keep at most this many further files of a stalled disk open. */
const STALLED_EXCESS_MAX = 96;

/** What all files of a thread share. */
export interface DiskContext {
  readonly windows: WindowPool;
  readonly replacements: ReplacementRate;
  readonly descriptors: DescriptorPool;
  readonly unsynced: UnsyncedFiles;
  readonly residency: Residency;
  readonly beforeUnmap: BeforeUnmap;
  readonly beforeTruncate: BeforeTruncate;
  readonly clock: Clock;
  /** Runs fsync and the like, so that they never fill the process's thread pool. */
  readonly bulk: <T>(work: () => Promise<T>) => Promise<T>;
  /** Told how long each sync took, with its wait for a turn. */
  readonly synced: (path: string, ms: number) => void;
  /** As `DiskOptions.lostWrite`. */
  readonly lostWrite: ((path: string, fault: Fault) => void) | undefined;
  readonly kernel: Kernel;
  /** The thread has nothing to do but wait for the disk: that is cheapest. */
  readonly mayWait: boolean;
}

/** Of files that nobody reads. */
const NONE: readonly Window[] = [];

export class DiskFile implements DataFile, Reopenable {
  #path: string;
  readonly #context: DiskContext;
  #size: number;
  /** Opened at the first use: an idle partition holds no descriptor. */
  #fd: number | undefined;
  #windows: readonly Window[] = NONE;
  wasUsed = false;
  /** Asynchronous operations that use the descriptor. */
  #waiting = 0;
  /** Set by `close`. The path may name another file by then, so it is never opened again. */
  #closed: Promise<void> | undefined;
  /** Resumes `close` after the last of those operations. */
  #resumeClose: (() => void) | undefined;
  #isUnsynced = false;
  /** An error from closing the descriptor early. The kernel reports it only once. */
  #lostWrite: Fault | undefined;
  /** The last background sync that has begun. It may have received such an error. */
  #lateSync: Promise<void> | undefined;
  /** The last call of `sync` that is in progress. */
  #syncing: Promise<void> | undefined;
  /** The parts that the file has behind `size`. They keep the descriptor open. */
  #staged: readonly Uint8Array[] | "in progress" | undefined;

  constructor(path: string, size: number, context: DiskContext) {
    this.#path = path;
    this.#size = size;
    this.#context = context;
  }

  get path(): string {
    return this.#path;
  }

  get size(): number {
    return this.#size;
  }

  /** On XFS, sendfile would wait for the inode lock that a staged write holds. */
  get sendableFd(): number | undefined {
    return this.#staged === "in progress" ? undefined : this.#fd;
  }

  get isBusy(): boolean {
    return this.#waiting > 0 || this.#staged !== undefined;
  }

  get isUnsynced(): boolean {
    return this.#isUnsynced;
  }

  write(parts: readonly Uint8Array[], position: number): void {
    if (this.#lostWrite !== undefined) throw this.#lostWrite;
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    if (this.#staged === undefined || !this.#takeStaged(parts, position)) {
      // An empty write takes over the unsynced bytes of another thread, which exist already.
      if (length > 0) this.#checkSyncQueue();
      // Otherwise the truncated bytes would become zeros, and nothing would report the loss.
      this.#checkSize();
      const fd = this.#descriptor();
      this.#markUnsynced(true);
      try {
        onDisk("write", this.path, () => writeAll(fd, parts, position));
      } catch (error) {
        const isFull = error instanceof Fault && error.kind === "disk full";
        const hasWholePart = isFull && currentSize(fd) >= position + (parts[0]?.length ?? 0);
        this.#truncateToSize(fd);
        if (hasWholePart && parts.length > 1) this.#syncRollback(fd);
        throw error;
      }
    }
    this.#size = Math.max(this.#size, position + length);
  }

  /**
   * Keeps a power loss from restoring a valid batch of a failed write. It blocks this thread,
   * because the next write reuses the position. The free space reserve makes it rare.
   */
  #syncRollback(fd: number): void {
    const { clock, synced } = this.#context;
    const beganMs = clock.monotonic();
    try {
      syncContentNow(fd);
    } catch (cause) {
      this.#lose("sync", cause);
    }
    if (this.#lostWrite !== undefined) throw this.#lostWrite;
    synced(this.path, clock.monotonic() - beganMs);
  }

  /** Throws Fault "process", as for any other shortage of descriptors. */
  #checkSyncQueue(): void {
    const { unsynced, descriptors } = this.#context;
    if (this.#isUnsynced || !unsynced.isStalled(this.path)) return;
    if (descriptors.excess < STALLED_EXCESS_MAX) return;
    throw new Fault(
      "process",
      `Cannot write "${this.path}": too many open files wait for a sync of its stalled disk. ` +
        "Check the disk, and raise the open file limit (ulimit -n)",
    );
  }

  isWriteSlow(length: number): boolean {
    return length >= SLOW_WRITE_BYTES || this.#mustWaitToOpen();
  }

  /** Opening this file would close another one, which may then have to be queued for a sync. */
  #mustWaitToOpen(): boolean {
    return this.#fd === undefined && this.#context.unsynced.isFull(this.path);
  }

  async stage(parts: readonly Uint8Array[]): Promise<void> {
    this.unstage();
    while (this.#mustWaitToOpen()) await this.#context.unsynced.vacancy(this.path);
    this.#checkSyncQueue();
    this.#checkSize();
    const fd = this.#descriptor();
    this.#staged = "in progress";
    await this.#waitFor(async () => {
      try {
        await onDiskAsync("write", this.path, () => writeAllAsync(fd, parts, this.#size));
        this.#staged = parts;
      } catch (error) {
        this.#staged = undefined;
        this.#truncateToSize(fd);
        throw error;
      }
    });
  }

  unstage(): void {
    const { path } = this;
    assert(this.#staged !== "in progress", "A file has one write in progress", { path });
    if (this.#staged === undefined) return;
    this.#staged = undefined;
    this.#truncateToSize(this.#fd as number);
  }

  /** Returns whether exactly this write is staged. Otherwise removes what is. */
  #takeStaged(parts: readonly Uint8Array[], position: number): boolean {
    const staged = this.#staged;
    const isStaged = typeof staged === "object" && staged.length === parts.length &&
      position === this.#size && staged.every((part, i) => part === parts[i]);
    if (isStaged) this.#staged = undefined;
    else this.unstage();
    this.#markUnsynced(true);
    return isStaged;
  }

  #truncateToSize(fd: number): void {
    onDisk("truncate", this.path, () => ftruncateSync(fd, this.#size));
  }

  get areMappingsScarce(): boolean {
    return this.#context.windows.isFull;
  }

  view(position: number, length: number): Lease {
    return this.map(position, length, false) ?? this.#copied(position, length);
  }

  map(position: number, length: number, isNeeded: boolean): Lease | undefined {
    const { path, size } = this;
    const isWithin = position >= 0 && position + length <= size;
    assert(isWithin, "A view lies within the file", { path, position, length, size });
    const window = this.#window(position, length, length >= DISPLACING_READ_BYTES);
    const isForced = window === undefined && isNeeded && !this.#context.windows.isOverfull;
    return (isForced ? this.#newWindow(position, length) : window)?.lease(position, length, this);
  }

  readSync(target: Uint8Array, position: number): void {
    readAllSync(this.#source(), target, position);
  }

  #source(): ReadSource {
    return { file: this, fd: this.#descriptor(), mayWait: this.#context.mayWait };
  }

  /** Throws Fault "disk" if another process has truncated the file. */
  #checkSize(): void {
    const size = currentSize(this.#descriptor());
    if (size >= this.#size) return;
    throw new Fault(
      "disk",
      `Cannot use "${this.path}": it was truncated from ${this.#size} to ${size} bytes`,
    );
  }

  isInMemory(position: number, length: number): boolean {
    const { residency } = this.#context;
    if (residency.has(this, position, position + length)) return true;
    const { start, end } = wholeBlocks(position, length, this.#size);
    if (!this.#isCached(start, end - start)) return false;
    residency.add(this, start, end);
    return true;
  }

  /**
   * Uses mincore for mapped bytes. cachestat also counts a page whose read has failed, so a client
   * would get EFAULT again and again, and no read would ever report the error.
   */
  #isCached(position: number, length: number): boolean {
    const { isFileInMemory, isMappingInMemory } = this.#context.kernel;
    const usesMapping = isFileInMemory === undefined || this.#windows.length > 0;
    const window = usesMapping && isMappingInMemory ? this.#window(position, length) : undefined;
    if (window !== undefined && isMappingInMemory !== undefined) {
      return isMappingInMemory(window.address + position - window.base, length);
    }
    const inspect = isFileInMemory ?? (isMappingInMemory && probeFileInMemory);
    return inspect?.(this.#descriptor(), position, length) ?? false;
  }

  async warm(position: number, length: number): Promise<void> {
    // The file may have been truncated while this call was queued.
    if (length === 0 || position >= this.#size) return;
    const source = this.#source();
    const { start, end } = wholeBlocks(position, length, this.#size);
    await this.#waitFor(async () => {
      if (!(await this.#populate(start, end - start))) await readOver(source, start, end);
    });
    this.#context.residency.add(this, start, end);
  }

  /** False: it is not mapped, or cannot be read that way. */
  async #populate(position: number, length: number): Promise<boolean> {
    const { populate } = this.#context.kernel;
    const window = populate && this.#window(position, length, length >= DISPLACING_READ_BYTES);
    if (populate === undefined || window === undefined) return false;
    const lease = window.lease(position, length);
    try {
      return await populate(window.address + position - window.base, length);
    } finally {
      lease.release();
    }
  }

  async read(position: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.#size - position)));
    if (bytes.length === 0) return bytes;
    const source = this.#source();
    return await this.#waitFor(() => readAll(source, bytes, position));
  }

  async sync(): Promise<void> {
    const fd = this.#descriptor();
    // What is written meanwhile is for the next one.
    this.#markUnsynced(false);
    const { mayWait, bulk, clock, synced, unsynced } = this.#context;
    // The descriptor stays open until the sync has its result.
    unsynced.release(this);
    const beganMs = clock.monotonic();
    if (mayWait) onDisk("sync", this.path, () => syncContentNow(fd));
    else {
      const sync = () => onDiskAsync("sync", this.path, () => syncContent(fd));
      // Linux returns an error to only one of several concurrent syncs, so they take turns, and
      // a waiting one fails with its predecessor.
      const turn = this.#syncing?.then(() => bulk(sync)) ?? bulk(sync);
      this.#syncing = turn;
      await this.#waitFor(() => turn).finally(() => {
        if (this.#syncing === turn) this.#syncing = undefined;
      });
    }
    if (this.#lateSync !== undefined) await this.#lateSync;
    if (this.#lostWrite !== undefined) throw this.#lostWrite;
    synced(this.path, clock.monotonic() - beganMs);
  }

  async truncate(size: number): Promise<void> {
    this.#size = Math.min(this.#size, size);
    const { windows, beforeTruncate, clock } = this.#context;
    const truncation = { path: this.path, size };
    const leased = windows.leased(this.path);
    await Promise.all([endLeasesAbove(leased, truncation, clock), beforeTruncate(truncation)]);
    for (const one of this.#windows) if (one.base + one.length > size) windows.drop(one);
    onDisk("truncate", this.path, () => ftruncateSync(this.#descriptor(), size));
    this.#size = size;
  }

  async rename(path: string): Promise<void> {
    // Whoever opens it while it gets its new name would find none, or another.
    this.#descriptor();
    await this.#waitFor(() => onDiskAsync("rename", this.#path, () => rename(this.#path, path)));
    this.#path = path;
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#closeWhenIdle());
  }

  async #closeWhenIdle(): Promise<void> {
    // Otherwise an operation in progress could use the descriptor's number for another file.
    if (this.#waiting > 0) await new Promise<void>((resolve) => (this.#resumeClose = resolve));
    for (const window of this.#windows) this.#context.windows.drop(window);
    this.#windows = NONE;
    const fd = this.#fd;
    this.#context.descriptors.closed(this);
    this.#context.unsynced.release(this);
    if (fd === undefined) return;
    try {
      this.unstage();
    } finally {
      this.#fd = undefined;
      if (this.#context.mayWait) closeSync(fd);
      else await onDiskAsync("close", this.path, () => closeAsync(fd));
    }
  }

  /** Closes only the descriptor; windows need none. The next write or sync reports a failure. */
  closeNow(): boolean {
    const { descriptors, unsynced, mayWait } = this.#context;
    const fd = this.#fd;
    const needsSync = fd !== undefined && this.#isUnsynced && !unsynced.pin(this, fd);
    if (needsSync && unsynced.isFull(this.path)) return false;
    descriptors.closed(this);
    if (fd === undefined) return true;
    this.#fd = undefined;
    if (needsSync && !mayWait) {
      const sync = (): Promise<void> => (this.#lateSync = this.#syncAndClose(fd));
      unsynced.syncLater(this.path, sync, () => descriptors.trim());
      this.#isUnsynced = false;
      return true;
    }
    if (needsSync) this.#keepError("sync", () => this.#syncNow(fd));
    this.#keepError("close", () => closeSync(fd));
    return true;
  }

  async #syncAndClose(fd: number): Promise<void> {
    const { clock, synced } = this.#context;
    const beganMs = clock.monotonic();
    await syncContent(fd).then(
      () => synced(this.path, clock.monotonic() - beganMs),
      (cause: unknown) => this.#lose("sync", cause),
    );
    this.#keepError("close", () => closeSync(fd));
  }

  #syncNow(fd: number): void {
    const { clock, synced } = this.#context;
    const beganMs = clock.monotonic();
    this.#isUnsynced = false;
    syncContentNow(fd);
    synced(this.path, clock.monotonic() - beganMs);
  }

  #keepError(verb: string, call: () => void): void {
    try {
      call();
    } catch (cause) {
      this.#lose(verb, cause);
    }
  }

  #lose(verb: string, cause: unknown): void {
    const message = `Cannot ${verb} "${this.path}": ${reason(cause)}`;
    this.#lostWrite ??= new Fault("disk", message, { cause });
    this.#context.lostWrite?.(this.path, this.#lostWrite);
  }

  #markUnsynced(isUnsynced: boolean): void {
    if (this.#isUnsynced === isUnsynced) return;
    this.#isUnsynced = isUnsynced;
    this.#context.descriptors.changed(this);
  }

  /** The descriptor is not taken away meanwhile. */
  async #waitFor<T>(work: () => Promise<T>): Promise<T> {
    this.#waiting++;
    try {
      return await work();
    } finally {
      if (--this.#waiting === 0) this.#resumeClose?.();
      this.#context.descriptors.trim();
    }
  }

  #descriptor(): number {
    if (this.#closed) throw new Fault("process", `Cannot use "${this.path}": it is closed`);
    this.wasUsed = true;
    return this.#fd ?? this.#openNow();
  }

  #openNow(): number {
    const { descriptors } = this.#context;
    for (;;) {
      try {
        const fd = openSync(this.path, "r+");
        this.#fd = fd;
        descriptors.opened(this);
        return fd;
      } catch (error) {
        // This thread cannot wait for others to close theirs.
        if (!isShortage(error) || !descriptors.closeSome()) {
          throw diskFault("open", this.path, error);
        }
      }
    }
  }

  /** Returns undefined if the range is too long for a window, or no window is available. */
  #window(position: number, length: number, mayDisplace = false): Window | undefined {
    for (const known of this.#windows) {
      if (known.retired || !known.holds(position, length)) continue;
      this.#context.windows.used(known);
      return known;
    }
    const { windows, replacements } = this.#context;
    if (windows.isFull && !(mayDisplace && replacements.take())) return undefined;
    return this.#newWindow(position, length);
  }

  #newWindow(position: number, length: number): Window | undefined {
    const extent = windowFor(position, length);
    if (extent === undefined) return undefined;
    const window = Window.open(this.#descriptor(), extent, this.#context.beforeUnmap);
    if (window === undefined) return undefined;
    this.#windows = [...this.#windows.filter((one) => !one.retired), window];
    this.#context.windows.add(window, this);
    return window;
  }

  /** For bytes that no window holds. */
  #copied(position: number, length: number): Lease {
    const bytes = new Uint8Array(length);
    this.readSync(bytes, position);
    return { bytes, isBuffered: true, release: () => undefined };
  }
}
