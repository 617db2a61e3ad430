// Blocks of index files that were read recently. All indexes of a thread share one limit, so the
// memory does not depend on how much is stored.

import type { DataFile } from "@odradek/base";
import { readNow } from "./cold.ts";

const BLOCK_BYTES_MAX = 4096;
const BLOCKS_MAX = 512;

interface Block {
  readonly view: DataView;
  readonly number: number;
  readonly owner: Map<number, Block>;
}

/** The blocks of all files, as a ring: the oldest is replaced. */
const cached: Block[] = [];
let nextSlot = 0;

export class IndexBlocks {
  readonly entriesPerBlock: number;
  readonly #file: DataFile;
  readonly #entryBytes: number;
  readonly #blocks = new Map<number, Block>();

  constructor(file: DataFile, entryBytes: number) {
    this.#file = file;
    this.#entryBytes = entryBytes;
    this.entriesPerBlock = Math.floor(BLOCK_BYTES_MAX / entryBytes);
  }

  /** The entries of a block, of a file with `count` entries. Valid until the next call. */
  get(number: number, count: number): DataView {
    const first = number * this.entriesPerBlock;
    const length = Math.min(this.entriesPerBlock, count - first) * this.#entryBytes;
    const known = this.#blocks.get(number)?.view;
    // The last block grows with the file.
    if (known?.byteLength === length) return known;
    const buffer = evict();
    readNow(this.#file, new Uint8Array(buffer, 0, length), first * this.#entryBytes);
    const block = { view: new DataView(buffer, 0, length), number, owner: this.#blocks };
    cached[nextSlot] = block;
    nextSlot = (nextSlot + 1) % BLOCKS_MAX;
    this.#blocks.set(number, block);
    return block.view;
  }

  /** Called when the file is truncated. */
  clear(): void {
    this.#blocks.clear();
  }
}

/** Frees the next slot, and returns its memory. */
function evict(): ArrayBufferLike {
  const oldest = cached[nextSlot];
  if (oldest === undefined) return new ArrayBuffer(BLOCK_BYTES_MAX);
  if (oldest.owner.get(oldest.number) === oldest) oldest.owner.delete(oldest.number);
  return oldest.view.buffer;
}
