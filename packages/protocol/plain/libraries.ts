// Snappy and LZ4 in plain JavaScript, with the functions of the libraries that do it natively.
// Checksums of LZ4 are not looked at: record batches have their own.

import { lz4Blocks, lz4Header, snappyLength } from "../records/framing.ts";
import { compressLz4, uncompressLz4 } from "./lz4.ts";
import { compressSnappy, uncompressSnappy } from "./snappy.ts";

const uncompressSync = (bytes: Uint8Array, _?: { readonly asBuffer: true }): Uint8Array | string =>
  uncompressSnappy(bytes, snappyLength(bytes));

export const plainSnappy = {
  compressSync: compressSnappy,
  uncompressSync,
  async uncompress(bytes: Uint8Array, _?: { readonly asBuffer: true }) {
    return await Promise.resolve(uncompressSync(bytes));
  },
};

/** Blocks of a frame with the header that ours have. */
const BLOCK_BYTES = 64 * 1024;
const WINDOW_BYTES = 64 * 1024;
/** The highest bit of a block's size marks one that is stored as it is. */
const STORED = 0x8000_0000;

function uint32(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, value, true);
  return bytes;
}

export const plainLz4 = {
  /** Behind the length of the input. */
  compressSync(bytes: Uint8Array): Uint8Array {
    return Buffer.concat([uint32(bytes.length), compressLz4(bytes)]);
  },
  compressFrameSync(bytes: Uint8Array): Uint8Array {
    const parts = [lz4Header()];
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      const block = bytes.subarray(at, at + BLOCK_BYTES);
      const smaller = compressLz4(block);
      if (smaller.length < block.length) parts.push(uint32(smaller.length), smaller);
      else parts.push(uint32(block.length + STORED), block);
    }
    return Buffer.concat([...parts, uint32(0)]);
  },
  /** Decompresses a block that is prefixed with its maximum uncompressed length. */
  async uncompress(bytes: Uint8Array, before?: Uint8Array): Promise<Uint8Array> {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const unpacked = uncompressLz4(bytes.subarray(4), view.getUint32(0, true), before);
    return await Promise.resolve(unpacked);
  },
  decompressFrameSync(bytes: Uint8Array): Uint8Array {
    const parts: Uint8Array[] = [];
    let before: Uint8Array = new Uint8Array(0);
    for (const { bytes: block, isStored, isLinked, bytesMax } of lz4Blocks(bytes)) {
      const part = isStored ? block : uncompressLz4(block, bytesMax, isLinked ? before : undefined);
      parts.push(part);
      if (isLinked) before = Buffer.concat([before, part]).subarray(-WINDOW_BYTES);
    }
    return Buffer.concat(parts);
  },
};
