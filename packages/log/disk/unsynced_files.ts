// Files that have unsynced writes but no descriptor. Their inodes are pinned, because the kernel
// could otherwise forget a failed write:
//
// 1. A file is written, and its descriptor is closed.
// 2. Writeback fails. The inode stores the error for the next sync, even on a new descriptor
//    (Linux 4.17 and later).
// 3. The file is neither open nor mapped, so memory pressure evicts the inode with its error.
// 4. The file is reopened, and its sync succeeds although the bytes are lost.
//
// Without a free pin, the descriptor stays open until a background sync has its result. A file
// is never closed unsynced, and the thread never waits for the disk. While the queue of syncs is
// full, such files stay open, and appends to closed files wait.

import { dirname } from "node:path";
import type { Clock } from "@odradek/base";
import { atMost, type Gate } from "@odradek/base/async/at_most";
import { pinInode, unpinInode } from "@odradek/native/files/inode_pin";

/** A pin is one mapping. All reactors together use a quarter of the default `vm.max_map_count`. */
export const PINS_MAX_OF_ALL = 16_384;

/** Descriptors of one log directory that may wait for a sync, beyond the thread's limit. */
const QUEUED_MAX = 32;
/** A disk that has not completed a sync in this time may be hung. */
const STALLED_MS = 1000;

/** The background syncs of one log directory, so that a hung disk does not delay the others. */
interface SyncQueue {
  /** One at a time, so that a hung disk occupies only one thread of the pool. */
  readonly turn: Gate;
  length: number;
  /** The start of the sync in progress, in monotonic ms. */
  sinceMs: number;
  /** Resumes the appends that wait for the queue to become shorter. */
  readonly waiters: (() => void)[];
}

function logDirectoryOf(path: string): string {
  return dirname(dirname(path));
}

export class UnsyncedFiles {
  readonly #pins = new Map<object, number>();
  readonly #countMax: () => number;
  readonly #clock: Clock;
  /** The queues that have work, by log directory. */
  readonly #queues = new Map<string, SyncQueue>();

  constructor(countMax: () => number, clock: Clock) {
    this.#countMax = countMax;
    this.#clock = clock;
  }

  #queueOf(path: string): SyncQueue | undefined {
    return this.#queues.size === 0 ? undefined : this.#queues.get(logDirectoryOf(path));
  }

  /** Whether a background sync of this file's disk is taking so long that it may be hung. */
  isStalled(path: string): boolean {
    const queue = this.#queueOf(path);
    return queue !== undefined && this.#clock.monotonic() - queue.sinceMs > STALLED_MS;
  }

  /** Whether no further sync can be queued for this file's disk. */
  isFull(path: string): boolean {
    return (this.#queueOf(path)?.length ?? 0) >= QUEUED_MAX;
  }

  /** Resolves once the full queue of this file's disk has capacity. A hung disk never has. */
  vacancy(path: string): Promise<void> {
    return new Promise((resolve) => (this.#queueOf(path) as SyncQueue).waiters.push(resolve));
  }

  /** Queues a sync, which must not reject. `done` is called after it, unless an append waits. */
  syncLater(path: string, sync: () => Promise<void>, done: () => void): void {
    const directory = logDirectoryOf(path);
    const sinceMs = this.#clock.monotonic();
    const queue = this.#queueOf(path) ?? { turn: atMost(1), length: 0, sinceMs, waiters: [] };
    this.#queues.set(directory, queue);
    queue.length++;
    void queue.turn(async () => {
      queue.sinceMs = this.#clock.monotonic();
      await sync();
      if (--queue.length === 0) this.#queues.delete(directory);
      if (queue.waiters.length === 0) done();
      for (const resume of queue.waiters.splice(0)) resume();
    });
  }

  /** Returns false if no pin is available. The caller must then sync the file before closing it. */
  pin(file: object, fd: number): boolean {
    if (this.#pins.has(file)) return true;
    const pin = this.#pins.size < this.#countMax() ? pinInode(fd) : undefined;
    if (pin !== undefined) this.#pins.set(file, pin);
    return pin !== undefined;
  }

  release(file: object): void {
    const pin = this.#pins.get(file);
    if (pin === undefined) return;
    this.#pins.delete(file);
    unpinInode(pin);
  }
}
