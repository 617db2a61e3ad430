// The memory that a decoder needs for a payload that is decompressed in pieces, from its framing.

import { Malformed } from "../../wire/malformed.ts";
import { codecName } from "../compression.ts";
import { snappyBlocks, snappyLength } from "../framing.ts";
import { largestZstdWindow } from "./zstd_frames.ts";

const MIB = 2 ** 20;
/** The input, the output and its copy, for the largest block size. */
const LZ4_BYTES_MAX = 12 * MIB;
const LZ4_SMALL_BLOCKS = 0x40;

export interface DecoderMemory {
  /** Used before the first piece is returned. */
  readonly blockBytes: number;
  /** Earlier output that the decoder keeps. It uses no more of this than it has returned. */
  readonly windowBytes: number;
}

/** Excludes the pieces themselves. The decoder reports invalid framing. */
export function decoderMemory(codec: number, payload: Uint8Array): DecoderMemory {
  const name = codecName(codec);
  if (name === "zstd") return { blockBytes: 0, windowBytes: largestZstdWindow(payload) };
  if (name === "snappy") return { blockBytes: largestSnappyBlock(payload), windowBytes: 0 };
  const hasLargeBlocks = name === "lz4" && payload[5] !== LZ4_SMALL_BLOCKS;
  return { blockBytes: hasLargeBlocks ? LZ4_BYTES_MAX : 0, windowBytes: 0 };
}

/** Without Xerial's framing, as librdkafka sends it, the whole batch is one block. */
function largestSnappyBlock(payload: Uint8Array): number {
  let bytes = 0;
  try {
    for (const block of snappyBlocks(payload)) bytes = Math.max(bytes, snappyLength(block));
  } catch (error) {
    // The decoder stops at the same block.
    if (!(error instanceof Malformed)) throw error;
  }
  return bytes;
}
