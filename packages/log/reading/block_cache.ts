// Copies of small parts of files that were read recently. All files of a thread share a fixed
// number of buffers, so the memory does not depend on how much is stored.

import type { DataFile } from "@odradek/base";
import { readNow } from "./cold.ts";

/** The bytes of a file from `start` to `end`, at the beginning of a reused buffer. */
export class Block {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  start = 0;
  end = 0;
  /** The blocks of the file that has it now, by their start. */
  owner: Map<number, Block> | undefined;

  constructor(capacity: number) {
    this.bytes = new Uint8Array(new ArrayBuffer(capacity));
    this.view = new DataView(this.bytes.buffer);
  }
}

/** The buffers, of which the oldest is reused. They are allocated when first needed. */
export class BlockPool {
  readonly blockBytes: number;
  readonly #countMax: number;
  readonly #blocks: Block[] = [];
  #next = 0;

  constructor(blockBytes: number, countMax: number) {
    this.blockBytes = blockBytes;
    this.#countMax = countMax;
  }

  take(): Block {
    const block = (this.#blocks[this.#next] ??= new Block(this.blockBytes));
    this.#next = (this.#next + 1) % this.#countMax;
    if (block.owner?.get(block.start) === block) block.owner.delete(block.start);
    return block;
  }
}

/** The cached blocks of one file, which only grows between calls of `clear`. */
export class BlockCache {
  readonly #file: DataFile;
  readonly #pool: BlockPool;
  readonly #blocks = new Map<number, Block>();

  constructor(file: DataFile, pool: BlockPool) {
    this.#file = file;
    this.#pool = pool;
  }

  /** A block that begins at `start` and reaches at least `end`. Valid until the pool's next use. */
  get(start: number, end: number): Block {
    const block = this.#blocks.get(start) ?? this.#add(start);
    if (block.end < end) {
      readNow(this.#file, block.bytes.subarray(block.end - start, end - start), block.end);
      block.end = end;
    }
    return block;
  }

  /** Whether a block that `get` has returned still shows this file. */
  has(block: Block): boolean {
    return this.#blocks.get(block.start) === block;
  }

  /** Called when the file is truncated. */
  clear(): void {
    this.#blocks.clear();
  }

  #add(start: number): Block {
    const block = this.#pool.take();
    block.start = start;
    block.end = start;
    block.owner = this.#blocks;
    this.#blocks.set(start, block);
    return block;
  }
}
