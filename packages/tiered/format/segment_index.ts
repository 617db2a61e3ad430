// The index of a remote segment. It divides the records into blocks of whole batches, each with a
// checksum that also covers the fields that a batch's own CRC omits. All rows are four int64:
//
//   one row      block count, aborted count, start offset, end offset
//   each block   end position, end offset, largest timestamp, CRC-32C
//   each abort   producer id, first offset, marker's offset, last stable offset; by marker

import type { AbortedTransaction } from "@odradek/log";
import { int64At, setInt64At } from "@odradek/protocol/wire/big_endian";
import { crc32c } from "@odradek/protocol/wire/crc32c";
import { corruptObject, type StorageError } from "../failure.ts";
import { decodeFrame, encodeFrame, PIECE_BYTES_MAX } from "./frame.ts";
import type { SegmentEntry } from "./manifest.ts";

export interface IndexedBlock {
  readonly endPosition: number;
  readonly endOffset: number;
  readonly maxTimestamp: number;
  readonly crc: number;
}

/** The blocks [first, end). */
export interface BlockSpan {
  readonly first: number;
  readonly end: number;
}

type Extent = Pick<SegmentEntry, "startOffset" | "endOffset" | "sizeBytes">;

const ROW_BYTES = 32;

export function encodeIndex(
  { startOffset, endOffset }: Omit<Extent, "sizeBytes">,
  blocks: readonly IndexedBlock[],
  aborted: readonly AbortedTransaction[],
): Uint8Array {
  const payload = new Uint8Array((1 + blocks.length + aborted.length) * ROW_BYTES);
  let at = 0;
  const writeRow = (...values: number[]): void => {
    for (const value of values) {
      // The largest int64, which a producer may use as a timestamp, is rounded up to 2^63.
      if (value >= 2 ** 63) payload.fill(0xff, at, at + 8)[at] = 0x7f;
      else setInt64At(payload, at, value);
      at += 8;
    }
  };
  writeRow(blocks.length, aborted.length, startOffset, endOffset);
  for (const one of blocks) writeRow(one.endPosition, one.endOffset, one.maxTimestamp, one.crc);
  for (const one of aborted.toSorted((a, b) => a.lastOffset - b.lastOffset)) {
    writeRow(one.producerId, one.firstOffset, one.lastOffset, one.lastStableOffset);
  }
  return encodeFrame("index", payload);
}

/** Reads rows in place, so an index needs no more memory than its frame. */
export class SegmentIndex {
  readonly blockCount: number;
  readonly #abortedCount: number;
  readonly #rows: Uint8Array;

  /** Throws StorageError "corrupt". */
  constructor(key: string, frame: Uint8Array, segment: Extent) {
    this.#rows = decodeFrame("index", key, frame);
    this.blockCount = this.#field(0, 0);
    this.#abortedCount = this.#field(0, 1);
    if (!this.#matches(segment)) throw corruptObject(key, "it does not match the manifest");
  }

  /** The position of a block's first byte; for `blockCount`, the size of the segment. */
  position(block: number): number {
    return block === 0 ? 0 : this.#field(block, 0);
  }

  bytesOf({ first, end }: BlockSpan): number {
    return this.position(end) - this.position(first);
  }

  endOffset(block: number): number {
    return this.#field(block + 1, 1);
  }

  maxTimestamp(block: number): number {
    return this.#field(block + 1, 2);
  }

  /** The first block that ends after an offset; `blockCount` if there is none. */
  blockAt(offset: number): number {
    return countWhile(this.blockCount, (block) => this.endOffset(block) <= offset);
  }

  /** The blocks from `first` on that fit into `bytesMax`, and at least one. */
  rangeFrom(first: number, bytesMax: number): BlockSpan {
    const limit = this.position(first) + bytesMax;
    const end = countWhile(this.blockCount, (block) => this.position(block + 1) <= limit);
    return { first, end: Math.max(first + 1, end) };
  }

  /** The first block that fails its checksum. `bytes` are those of the range. */
  findCorrupt({ first, end }: BlockSpan, bytes: Uint8Array): number | undefined {
    const base = this.position(first);
    for (let block = first; block < end; block++) {
      const own = bytes.subarray(this.position(block) - base, this.position(block + 1) - base);
      if (crc32c(own) !== this.#field(block + 1, 3)) return block;
    }
    return undefined;
  }

  corruptBlock(key: string, block: number): StorageError {
    const first = block === 0 ? this.#field(0, 2) : this.endOffset(block - 1);
    const problem = `offsets ${first} to ${this.endOffset(block) - 1} fail their checksum`;
    return corruptObject(key, `${problem}; restore the object, or delete these records`);
  }

  /** The aborted transactions that overlap [from, to), by first offset. */
  abortedWithin(from: number, to: number): AbortedTransaction[] {
    const field = (i: number, column: number) => this.#field(1 + this.blockCount + i, column);
    const count = this.#abortedCount;
    const found: AbortedTransaction[] = [];
    for (let i = countWhile(count, (one) => field(one, 2) < from); i < count; i++) {
      const [firstOffset, lastOffset, lastStableOffset] = [field(i, 1), field(i, 2), field(i, 3)];
      if (firstOffset < to) {
        found.push({ producerId: field(i, 0), firstOffset, lastOffset, lastStableOffset });
      }
      if (lastStableOffset >= to) break;
    }
    return found.sort((a, b) => a.firstOffset - b.firstOffset);
  }

  #matches({ startOffset, endOffset, sizeBytes }: Extent): boolean {
    const { blockCount } = this;
    if (blockCount < 0 || this.#abortedCount < 0) return false;
    if (this.#rows.length !== (1 + blockCount + this.#abortedCount) * ROW_BYTES) return false;
    if (this.#field(0, 2) !== startOffset || this.#field(0, 3) !== endOffset) return false;
    let offset = startOffset;
    for (let block = 0; block < blockCount; block++) {
      const bytes = this.position(block + 1) - this.position(block);
      if (bytes <= 0 || bytes > PIECE_BYTES_MAX || this.endOffset(block) <= offset) return false;
      offset = this.endOffset(block);
    }
    return offset <= endOffset && this.position(blockCount) === sizeBytes;
  }

  #field(row: number, column: number): number {
    return int64At(this.#rows, row * ROW_BYTES + column * 8);
  }
}

/** Verifies a whole index object, and returns what a manifest would state about it. */
export function describeIndexObject(
  key: string,
  bytes: Uint8Array,
  segment: Omit<Extent, "endOffset">,
): Pick<SegmentEntry, "endOffset" | "maxTimestamp" | "indexBytes" | "snapshotBytes"> {
  const headerBytes = encodeFrame("index", new Uint8Array(0)).length;
  if (bytes.length < headerBytes + ROW_BYTES) throw corruptObject(key, "it is truncated");
  const field = (column: number): number => int64At(bytes, headerBytes + column * 8);
  const indexBytes = headerBytes + (1 + field(0) + field(1)) * ROW_BYTES;
  const endOffset = field(3);
  const index = new SegmentIndex(key, bytes.subarray(0, indexBytes), { ...segment, endOffset });
  decodeFrame("snapshot", key, bytes.subarray(indexBytes));
  let maxTimestamp = -1;
  for (let block = 0; block < index.blockCount; block++) {
    maxTimestamp = Math.max(maxTimestamp, index.maxTimestamp(block));
  }
  return { endOffset, maxTimestamp, indexBytes, snapshotBytes: bytes.length - indexBytes };
}

/** Binary search for the number of leading indexes that satisfy a condition. */
function countWhile(count: number, holds: (index: number) => boolean): number {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
