// The parts of a segment file in which lookups inspect batch headers. A chunk of small batches is
// cached, so that a sequential reader needs one system call for several fetches.

import type { DataFile } from "@odradek/base";
import { BATCH_HEADER_BYTES } from "@odradek/protocol/records/batch";
import { Block, BlockCache, BlockPool } from "./block_cache.ts";
import { readNow } from "./cold.ts";

/** With the default index interval of 4 KiB, a chunk reaches every batch up to the next entry. */
const POOL = new BlockPool(5 * 1024 + 512, 256);
/** From this size on, it is cheaper to read each header than the bytes between the headers. */
const LARGE_BATCH_BYTES = 3 * 1024;

const header = new Block(BATCH_HEADER_BYTES);

export class Chunks {
  readonly file: DataFile;
  readonly #cache: BlockCache;
  #last: Block | undefined;
  #hasLargeBatches = false;

  constructor(file: DataFile) {
    this.file = file;
    this.#cache = new BlockCache(file, POOL);
  }

  /** Adapts the following reads to the size of a batch that was found. */
  noteBatch(sizeBytes: number): void {
    this.#hasLargeBatches = sizeBytes >= LARGE_BATCH_BYTES;
  }

  /** A chunk that begins at a position. Valid until the next read of any file's chunk. */
  read(position: number): Block {
    const { file } = this;
    if (!this.#hasLargeBatches || position + BATCH_HEADER_BYTES > file.size) {
      const end = Math.min(file.size, position + POOL.blockBytes);
      return (this.#last = this.#cache.get(position, end));
    }
    readNow(file, header.bytes, position);
    header.start = position;
    header.end = position + BATCH_HEADER_BYTES;
    return header;
  }

  /** The most recent chunk, if it contains these bytes. */
  recent(position: number, length: number): Block | undefined {
    const last = this.#last;
    if (last === undefined || position < last.start || position + length > last.end) return;
    return this.#cache.has(last) ? last : undefined;
  }

  /** Fills `target` with the bytes at a position. */
  copy(target: Uint8Array, position: number): void {
    const chunk = this.recent(position, target.length);
    if (chunk === undefined) return readNow(this.file, target, position);
    const start = position - chunk.start;
    target.set(chunk.bytes.subarray(start, start + target.length));
  }

  /** Called when the file is truncated. */
  clear(): void {
    this.#cache.clear();
  }
}
