// A file in the memory of a simulated disk, and what it has to remember so that a loss of power can
// take back what was not synced.

import {
  assert,
  type Clock,
  type DataFile,
  Fault,
  type Files,
  type Lease,
  revokeLease,
  sleep,
} from "@odradek/base";
import { type MemoryContent, put } from "../memory/file_tree.ts";
import type { Access, SimulatedFaults } from "./simulated_faults.ts";

/** What a write or a truncation replaced: enough to undo it. */
export interface Undo {
  readonly position: number;
  readonly old: Uint8Array;
  readonly oldSize: number;
  /** What was written: a torn write keeps a part of it. */
  readonly written: Uint8Array;
}

export interface FileNode extends MemoryContent {
  /** Since the last sync, oldest first. */
  unsynced: Undo[];
}

/** The files of one process, as an open file uses them. */
export interface Mounted extends Pick<Files, "rename"> {
  readonly disk: {
    readonly faults: SimulatedFaults;
    readonly clock: Clock;
    readonly stagedBytes: Map<FileNode, number>;
    readonly isWriteSlow: (length: number) => boolean;
    readonly stagingMs: (length: number) => number;
    readonly openFiles: Set<SimulatedFile>;
    readonly usedOrphan: ((path: string) => void) | undefined;
    find(path: string): object | undefined;
    isMounted(mounted: Mounted): boolean;
    delay(mounted: Mounted, access?: Access, path?: string): Promise<void>;
    checkSpace(path: string, growthBytes: number): void;
    assertMounted(mounted: Mounted): void;
    now(): number;
  };
}

const PAGE_BYTES = 4096;
/** As in the real driver: how long a truncation waits for readers, and how often it checks. */
const LEASES_MS_MAX = 1000;
const LEASES_CHECK_MS = 5;

/** The end position of each lease that is not released yet. */
type LeaseEnds = Map<Lease, number>;

const leasesByProcess = new WeakMap<Mounted, WeakMap<FileNode, LeaseEnds>>();

/** As in the real driver, a truncation finds the leases of every owner in its process. */
function leasesOn(node: FileNode, files: Mounted): LeaseEnds {
  const byNode = leasesByProcess.getOrInsertComputed(files, () => new WeakMap());
  return byNode.getOrInsertComputed(node, () => new Map());
}

/** An open file of a process. Only what it has written or warmed counts as in memory. */
export class SimulatedFile implements DataFile {
  path: string;
  /** Whether it is a segment's, which a previous reactor may still be closing after a move. */
  mayCloseLate = false;
  readonly #node: FileNode;
  readonly #files: Mounted;
  #writtenFrom = Number.POSITIVE_INFINITY;
  readonly #warmPages = new Set<number>();
  #evictions = 0;
  readonly #leases: LeaseEnds;
  /** The parts that the node has behind `size`. */
  #staged: readonly Uint8Array[] = [];
  #isStaging = false;
  #isClosed = false;
  readonly #ownLeases = new Set<Lease>();
  readonly #directory: { readonly path: string; readonly node: object | undefined };

  constructor(path: string, node: FileNode, files: Mounted) {
    this.path = path;
    this.#node = node;
    this.#files = files;
    this.#leases = leasesOn(node, files);
    const directory = path.slice(0, path.lastIndexOf("/"));
    this.#directory = { path: directory, node: files.disk.find(directory) };
  }

  /** Whether its path still names this file. */
  get isLinked(): boolean {
    return this.#files.disk.find(this.path) === this.#node;
  }

  /** As in the real driver, the first use opens a descriptor, and a closed file cannot be used. */
  #use(): void {
    const { disk } = this.#files;
    if (!disk.isMounted(this.#files)) return;
    if (this.#isClosed) throw new Fault("process", `Cannot use "${this.path}": it is closed`);
    disk.openFiles.add(this);
    this.#checkDirectory();
  }

  #checkDirectory(): void {
    const { disk } = this.#files;
    if (disk.find(this.#directory.path) !== this.#directory.node) disk.usedOrphan?.(this.path);
  }

  #forgetIfUnused(): void {
    if (this.#isClosed && this.#ownLeases.size === 0) this.#files.disk.openFiles.delete(this);
  }

  get size(): number {
    return this.#node.size - lengthOf(this.#staged);
  }

  write(pieces: readonly Uint8Array[], position: number): void {
    this.#files.disk.assertMounted(this.#files);
    this.#use();
    const staged = this.#staged;
    const isStaged =
      position === this.size &&
      staged.length === pieces.length &&
      staged.every((part, i) => part === pieces[i]);
    if (isStaged && staged.length > 0) this.#setStaged([]);
    else {
      this.unstage();
      this.#put(pieces, position);
    }
  }

  isWriteSlow(length: number): boolean {
    return this.#files.disk.isWriteSlow(length);
  }

  /** Reads the parts late and returns later still, as another thread would. */
  async stage(parts: readonly Uint8Array[]): Promise<void> {
    const { disk } = this.#files;
    this.#use();
    this.unstage();
    this.#isStaging = true;
    try {
      const slowMs = disk.stagingMs(lengthOf(parts));
      if (slowMs > 0) await sleep(disk.clock, slowMs);
      await disk.delay(this.#files, "write", this.path);
      this.#put(parts, this.size);
      this.#setStaged(parts);
      await disk.delay(this.#files);
    } finally {
      this.#isStaging = false;
    }
  }

  unstage(): void {
    assert(!this.#isStaging, "A file has one write in progress", { path: this.path });
    if (this.#staged.length === 0) return;
    this.#files.disk.assertMounted(this.#files);
    this.#cut(this.size);
    this.#setStaged([]);
  }

  #setStaged(parts: readonly Uint8Array[]): void {
    const { stagedBytes } = this.#files.disk;
    this.#staged = parts;
    if (parts.length === 0) stagedBytes.delete(this.#node);
    else stagedBytes.set(this.#node, lengthOf(parts));
  }

  #put(pieces: readonly Uint8Array[], position: number): void {
    const { disk } = this.#files;
    const length = lengthOf(pieces);
    disk.faults.check("write", this.path);
    disk.checkSpace(this.path, position + length - this.#node.size);
    const bytes = new Uint8Array(length);
    let at = 0;
    for (const piece of pieces) {
      bytes.set(piece, at);
      at += piece.length;
    }
    write(this.#node, position, bytes);
    this.#forgetEvicted();
    this.#writtenFrom = Math.min(this.#writtenFrom, position);
    this.#node.modifiedMs = disk.now();
  }

  view(position: number, length: number): Lease {
    const bytes = this.#bytesAt(position, length);
    const release = (): void => {
      this.#leases.delete(lease);
      this.#ownLeases.delete(lease);
      this.#forgetIfUnused();
    };
    const lease: Lease = { bytes, release };
    this.#ownLeases.add(lease);
    this.#leases.set(lease, position + length);
    return lease;
  }

  #bytesAt(position: number, length: number): Uint8Array {
    this.#use();
    if (position + length > this.size) {
      throw new Fault("disk", `A view beyond the end of "${this.path}"`);
    }
    return this.#node.content.subarray(position, position + length);
  }

  /** A failing disk fails this too, as if the pages had been evicted since they were checked. */
  readSync(target: Uint8Array, position: number): void {
    this.#files.disk.faults.check("read", this.path);
    target.set(this.#bytesAt(position, target.length));
  }

  isInMemory(position: number, length: number): boolean {
    this.#forgetEvicted();
    const end = Math.min(position + length, this.#writtenFrom);
    return pagesOf(position, end).every((page) => this.#warmPages.has(page));
  }

  async warm(position: number, length: number): Promise<void> {
    await this.#files.disk.delay(this.#files, "read", this.path);
    this.#forgetEvicted();
    for (const page of pagesOf(position, position + length)) this.#warmPages.add(page);
  }

  #forgetEvicted(): void {
    const { evictions } = this.#files.disk.faults;
    if (evictions === this.#evictions) return;
    this.#evictions = evictions;
    this.#writtenFrom = Number.POSITIVE_INFINITY;
    this.#warmPages.clear();
  }

  async read(position: number, length: number): Promise<Uint8Array> {
    this.#use();
    await this.#files.disk.delay(this.#files, "read", this.path);
    return this.#node.content.slice(
      position,
      Math.min(this.size, position + length),
    );
  }

  async sync(): Promise<void> {
    this.#use();
    // What is written meanwhile, or covered by another sync that ends sooner, is not for this one.
    const { unsynced } = this.#node;
    const newest = unsynced.at(-1);
    await this.#files.disk.delay(this.#files, "sync", this.path);
    if (newest !== undefined) unsynced.splice(0, unsynced.indexOf(newest) + 1);
  }

  async truncate(size: number): Promise<void> {
    this.#use();
    if (this.#leasesAbove(size).length > 0) await this.#endLeasesAbove(size);
    await this.#files.disk.delay(this.#files, "write", this.path);
    this.#cut(size);
  }

  #cut(size: number): void {
    const node = this.#node;
    const old = node.content.slice(size, node.size);
    const undo: Undo = {
      position: size,
      old,
      oldSize: node.size,
      written: new Uint8Array(0),
    };
    node.unsynced.push(undo);
    node.size = size;
    node.modifiedMs = this.#files.disk.now();
  }

  #leasesAbove(size: number): Lease[] {
    return [...this.#leases].filter(([, end]) => end > size).map(([lease]) => lease);
  }

  async #endLeasesAbove(size: number): Promise<void> {
    const { clock } = this.#files.disk;
    for (let ms = 0; ms < LEASES_MS_MAX; ms += LEASES_CHECK_MS) {
      if (this.#leasesAbove(size).length === 0) return;
      await sleep(clock, LEASES_CHECK_MS);
    }
    const cause = new Fault("disk", `Bytes of "${this.path}" were truncated while they were read`);
    for (const lease of this.#leasesAbove(size)) {
      revokeLease(lease, cause);
      lease.release();
    }
  }

  async rename(path: string): Promise<void> {
    await this.#files.rename(this.path, path);
    this.path = path;
  }

  async close(): Promise<void> {
    if (!this.mayCloseLate && this.#files.disk.openFiles.has(this)) this.#checkDirectory();
    this.#isClosed = true;
    this.#forgetIfUnused();
    await this.#files.disk.delay(this.#files);
    if (!this.#isStaging) this.unstage();
  }
}

function lengthOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}

function pagesOf(start: number, end: number): number[] {
  if (start >= end) return [];
  const first = Math.floor(start / PAGE_BYTES);
  return Array.from({ length: Math.ceil(end / PAGE_BYTES) - first }, (_, i) => first + i);
}

export function write(file: FileNode, position: number, bytes: Uint8Array): void {
  const old = file.content.slice(
    position,
    Math.min(file.size, position + bytes.length),
  );
  file.unsynced.push({ position, old, oldSize: file.size, written: bytes });
  put(file, position, bytes);
}
