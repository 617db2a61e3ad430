// A file of fixed-size entries in ascending order, as all indexes are. New entries accumulate in
// memory until the owner writes them; written ones are read in blocks, through a shared cache.

import type { DataFile } from "@odradek/base";
import { BlockCache, BlockPool } from "../reading/block_cache.ts";

export interface EntryFormat<T> {
  readonly sizeBytes: number;
  /** Reads the entry at a byte position of a view. */
  readonly read: (view: DataView, at: number) => T;
  readonly write: (view: DataView, at: number, entry: T) => void;
}

const NONE: DataView = new DataView(new ArrayBuffer(0));
const POOL = new BlockPool(4096, 512);

export class EntryFile<T> {
  readonly file: DataFile;
  readonly #format: EntryFormat<T>;
  #written: number;
  #pending = NONE;
  #pendingCount = 0;
  /** `#pending.byteLength`, which is slow to read. */
  #pendingBytesMax = 0;
  /** The last written entry, if it is known without a read. */
  #last: T | undefined;
  #blocks: BlockCache | undefined;
  /** The block in which the last search ended. Most readers continue there. */
  #recentBlock = 0;

  constructor(file: DataFile, format: EntryFormat<T>, last?: T) {
    this.file = file;
    this.#format = format;
    this.#written = Math.floor(file.size / format.sizeBytes);
    this.#last = last;
  }

  #entryBytes(): number {
    return this.#format.sizeBytes;
  }

  #entriesPerBlock(): number {
    return Math.floor(POOL.blockBytes / this.#entryBytes());
  }

  get count(): number {
    return this.#written + this.#pendingCount;
  }

  get unwrittenBytes(): number {
    return this.#pendingCount * this.#entryBytes();
  }

  append(entry: T): void {
    const at = this.#pendingCount * this.#entryBytes();
    if (at + this.#entryBytes() > this.#pendingBytesMax) this.#grow();
    this.#format.write(this.#pending, at, entry);
    this.#pendingCount++;
  }

  get last(): T | undefined {
    if (this.#pendingCount > 0) return this.at(this.count - 1);
    return this.#written === 0 ? undefined : this.#last ??= this.at(this.#written - 1);
  }

  at(index: number): T {
    const { read } = this.#format;
    if (index >= this.#written) {
      return read(this.#pending, (index - this.#written) * this.#entryBytes());
    }
    const view = this.#block(Math.floor(index / this.#entriesPerBlock()));
    return read(view, (index % this.#entriesPerBlock()) * this.#entryBytes());
  }

  /** The last entry for which `isWithin` holds; it must hold for a prefix of all entries. */
  lastWithin(isWithin: (entry: T) => boolean): T | undefined {
    const count = this.countWithin(isWithin);
    if (count === 0) return undefined;
    return count === this.count ? this.last : this.at(count - 1);
  }

  /** The number of entries for which `isWithin` holds; it must hold for a prefix of all entries. */
  countWithin(isWithin: (entry: T) => boolean): number {
    const written = this.#written;
    const pending = this.#search(this.#pending, this.#pendingCount, isWithin);
    if (pending > 0 || written === 0) return written + pending;
    if (this.#last !== undefined && isWithin(this.#last)) return written;
    return this.#countWritten(isWithin);
  }

  /** A binary search over blocks, which tries the most recent one first. */
  #countWritten(isWithin: (entry: T) => boolean): number {
    const perBlock = this.#entriesPerBlock();
    let count = 0;
    let low = 0;
    let high = Math.ceil(this.#written / perBlock);
    const first = Math.min(this.#recentBlock, high - 1);
    for (let block = first; low < high; block = (low + high) >>> 1) {
      const size = Math.min(perBlock, this.#written - block * perBlock);
      const within = this.#search(this.#block(block), size, isWithin);
      if (within === 0) {
        high = block;
        continue;
      }
      count = block * perBlock + within;
      this.#recentBlock = block;
      if (within < size) break;
      low = block + 1;
    }
    return count;
  }

  /** Keeps the first `count` entries. */
  async truncate(count: number): Promise<void> {
    this.#pendingCount = Math.max(
      0,
      Math.min(this.#pendingCount, count - this.#written),
    );
    if (
      count >= this.#written &&
      this.file.size === this.#written * this.#entryBytes()
    ) return;
    this.#written = Math.min(this.#written, count);
    this.#last = undefined;
    this.#blocks?.clear();
    await this.file.truncate(this.#written * this.#entryBytes());
  }

  /** Writes the new entries, and frees their memory. After a Fault nothing has changed. */
  write(): void {
    if (this.#pendingCount === 0) return;
    const { last } = this;
    const bytes = new Uint8Array(this.#pending.buffer, 0, this.#pendingCount * this.#entryBytes());
    this.file.write([bytes], this.#written * this.#entryBytes());
    this.#written += this.#pendingCount;
    this.#last = last;
    this.#pendingCount = 0;
    this.#pending = NONE;
    this.#pendingBytesMax = 0;
  }

  #search(view: DataView, count: number, isWithin: (entry: T) => boolean): number {
    const { read } = this.#format;
    let low = 0;
    let high = count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isWithin(read(view, middle * this.#entryBytes()))) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The written entries of a block. Valid until the next call. */
  #block(number: number): DataView {
    const first = number * this.#entriesPerBlock();
    const end = Math.min(this.#written, first + this.#entriesPerBlock());
    this.#blocks ??= new BlockCache(this.file, POOL);
    return this.#blocks.get(first * this.#entryBytes(), end * this.#entryBytes()).view;
  }

  #grow(): void {
    this.#pendingBytesMax = Math.max(this.#entryBytes() * 8, this.#pendingBytesMax * 2);
    const grown = new Uint8Array(this.#pendingBytesMax);
    grown.set(new Uint8Array(this.#pending.buffer));
    this.#pending = new DataView(grown.buffer);
  }
}
