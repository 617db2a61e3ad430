// The mapped windows of one thread's files: at most so many, the least recently used unleased ones
// go first. A window begins at a multiple of 64 MB of its file and reaches a little into the next
// one, so that a batch that begins in it lies in it whole. All are as long as that, however short
// the file still is: address space costs nothing, and a file that grows keeps its window.

import {
  assert,
  type Clock,
  type DataFile,
  Fault,
  type Lease,
  type MappedPlace,
  revokeLease,
  sleep,
} from "@odradek/base";
import { map, type Mapping, PAGE_BYTES, unmap } from "@odradek/native/files/mapping";
import { sendFile } from "@odradek/native/files/page_cache";

const STRIDE_BYTES = 64 * 1024 * 1024;
const OVERLAP_BYTES = 4 * 1024 * 1024;

/** The windows that one thread keeps. Reads from further files are copied. */
export const WINDOWS_MAX = 1024;
/**
 * That all threads keep, their own and those of others: a quarter of `vm.max_map_count` (65530 by
 * default), for the engine maps memory too.
 */
const WINDOWS_MAX_OF_ALL = 16_384;

/** While memory for copies is short, a thread may have this many times its windows. */
export const EXCESS_FACTOR = 2;

/** How many windows of its own, and as many of others, each of so many threads may keep. */
export function windowShare(threads: number): number {
  return Math.min(WINDOWS_MAX, Math.floor(WINDOWS_MAX_OF_ALL / 2 / threads));
}

/** Other threads that have a view of the window at an address must let it go first. */
export type BeforeUnmap = (address: number) => Promise<void>;

/** A file that is about to be truncated, and its new size in bytes. */
export interface FileTruncation {
  readonly path: string;
  readonly size: number;
}

/** Resolves when no other thread has a lease on the bytes that a truncation removes. */
export type BeforeTruncate = (truncation: FileTruncation) => Promise<void>;

/** The file that a window maps. Its path changes with a rename. */
type MappedFile = Pick<DataFile, "path">;

/** The file of a lease. */
export interface OpenFile {
  /** A descriptor for sendfile; undefined if there is none, or the call could block. */
  readonly sendableFd: number | undefined;
}

/** Where a window lies in its file. */
export interface WindowPlace {
  readonly base: number;
  readonly length: number;
}

export class Window {
  /** Where it begins in its file. */
  readonly base: number;
  readonly #mapping: Mapping;
  readonly length: number;
  readonly leases = new Set<WindowLease>();
  /** No new leases: unmapped as soon as the last one ends. */
  retired = false;
  /** The pool's count of uses at its last one. */
  lastUse = 0;
  readonly #beforeUnmap: BeforeUnmap;

  private constructor({ base, length }: WindowPlace, mapping: Mapping, beforeUnmap: BeforeUnmap) {
    this.base = base;
    this.length = length;
    this.#mapping = mapping;
    this.#beforeUnmap = beforeUnmap;
  }

  /** Undefined: the system has no room for one more, or does not map this file. */
  static open(fd: number, place: WindowPlace, beforeUnmap: BeforeUnmap): Window | undefined {
    const mapping = map(fd, place.base, place.length);
    return mapping === undefined ? undefined : new Window(place, mapping, beforeUnmap);
  }

  get address(): number {
    return this.#mapping.address;
  }

  holds(position: number, length: number): boolean {
    return position >= this.base &&
      position + length <= this.base + this.length;
  }

  /** Without `file`, the bytes can only be sent from the mapping. */
  lease(position: number, length: number, file?: OpenFile): WindowLease {
    const bytes = new Uint8Array(this.#mapping.buffer, position - this.base, length);
    const lease = new WindowLease(this, { position, bytes }, file);
    this.leases.add(lease);
    return lease;
  }

  ended(lease: WindowLease): void {
    this.leases.delete(lease);
    if (this.retired && this.leases.size === 0) void this.#unmap();
  }

  /** Unmaps now, or when the last lease has ended. */
  retire(): void {
    if (this.retired) return;
    this.retired = true;
    if (this.leases.size === 0) void this.#unmap();
  }

  async #unmap(): Promise<void> {
    await this.#beforeUnmap(this.address);
    await unmap(this.#mapping);
  }
}

/** Bytes of a window that somebody reads or sends. */
export class WindowLease implements Lease {
  readonly bytes: Uint8Array;
  /** In the file. */
  readonly position: number;
  holder?: { destroy(cause: Error): void };
  isZeroCopy = false;
  #window: Window | undefined;
  readonly #file: OpenFile | undefined;

  constructor(
    window: Window,
    { position, bytes }: Pick<WindowLease, "position" | "bytes">,
    file: OpenFile | undefined,
  ) {
    this.#window = window;
    this.position = position;
    this.bytes = bytes;
    this.#file = file;
  }

  sendTo(socketFd: number, start: number, length: number): number | undefined {
    // The file is not opened again for this, because its path may name another file by now.
    const fd = this.#window === undefined ? undefined : this.#file?.sendableFd;
    if (fd === undefined) return undefined;
    return sendFile(socketFd, fd, { position: this.position + start, length });
  }

  get place(): MappedPlace {
    const window = this.#window;
    assert(window !== undefined, "A lease has an address until it is released");
    return {
      window: window.address,
      windowLength: window.length,
      start: this.position - window.base,
      length: this.bytes.length,
    };
  }

  release(): void {
    const window = this.#window;
    this.#window = undefined;
    window?.ended(this);
  }
}

/** Where a window for these bytes would begin, and its length; undefined: no window holds them. */
export function windowFor(position: number, length: number): WindowPlace | undefined {
  const base = position - (position % STRIDE_BYTES);
  const window = STRIDE_BYTES + OVERLAP_BYTES;
  return position + length - base > window ? undefined : { base, length: window };
}

/** How long truncation waits for readers before their connections are destroyed. */
const LEASES_MS_MAX = 1000;
const LEASES_CHECK_MS = 5;

/** Waits for the leases of bytes beyond a file's new size, and ends those that take too long. */
export async function endLeasesAbove(
  windows: readonly Window[],
  { path, size }: FileTruncation,
  clock: Clock,
): Promise<void> {
  const above = (): WindowLease[] =>
    windows
      .flatMap((window) => [...window.leases])
      .filter((lease) => lease.position + lease.bytes.length > size);
  const deadline = clock.monotonic() + LEASES_MS_MAX;
  while (above().length > 0 && clock.monotonic() < deadline) await sleep(clock, LEASES_CHECK_MS);
  const cause = new Fault("disk", `Bytes of "${path}" were truncated while they were read`);
  for (const lease of above()) {
    revokeLease(lease, cause);
    lease.release();
  }
}

/** All windows of one thread. */
export class WindowPool {
  readonly #windows = new Map<Window, MappedFile>();
  /** Windows that were dropped while they were leased. Their files may be closed. */
  readonly #retired = new Map<Window, MappedFile>();
  readonly #countMax: number;
  #uses = 0;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** Whether another window would displace one. */
  get isFull(): boolean {
    return this.#windows.size >= this.#countMax;
  }

  /** Whether leases keep so many windows that even a read without memory for a copy gets none. */
  get isOverfull(): boolean {
    return this.#windows.size >= EXCESS_FACTOR * this.#countMax;
  }

  /** More than it may keep are there for as long as all of them are leased. */
  add(window: Window, file: MappedFile): void {
    this.#windows.set(window, file);
    this.used(window);
    while (this.#windows.size > this.#countMax) {
      const oldest = this.#oldestBut(window);
      if (oldest === undefined) return;
      this.drop(oldest);
    }
  }

  /** Cheap, for every read comes here; finding the oldest is not, and rare. */
  used(window: Window): void {
    window.lastUse = ++this.#uses;
  }

  drop(window: Window): void {
    const file = this.#windows.get(window);
    this.#windows.delete(window);
    for (const one of this.#retired.keys()) if (one.leases.size === 0) this.#retired.delete(one);
    if (file !== undefined && window.leases.size > 0) this.#retired.set(window, file);
    window.retire();
  }

  /** Returns the windows with leases on a path, whichever `DataFile` has mapped them. */
  leased(path: string): Window[] {
    const found: Window[] = [];
    for (const windows of [this.#windows, this.#retired]) {
      for (const [window, file] of windows) {
        if (window.leases.size > 0 && file.path === path) found.push(window);
      }
    }
    return found;
  }

  /** Of those that nobody reads. The new one is about to be leased. */
  #oldestBut(added: Window): Window | undefined {
    let oldest: Window | undefined;
    for (const window of this.#windows.keys()) {
      if (window === added || window.leases.size > 0) continue;
      if (oldest === undefined || window.lastUse < oldest.lastUse) oldest = window;
    }
    return oldest;
  }
}

assert(STRIDE_BYTES % PAGE_BYTES === 0, "Windows begin at a page");
