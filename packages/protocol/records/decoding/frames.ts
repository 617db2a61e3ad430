// Decodes LZ4 and snappy payloads in a workspace. Their native libraries cannot write into a given
// buffer, and allocating one costs more than decoding in JavaScript. `framing.ts` has the formats.

import { LAST_MATCH_MARGIN } from "../../plain/copies.ts";
import { decodeLz4Block } from "../../plain/lz4.ts";
import { type DecodeElements, decodeSnappyBlock } from "../../plain/snappy.ts";
import { type BlockRange, NOT_DECODED, type Workspace } from "../../plain/workspace.ts";
import { xxh32 } from "../../plain/xxh32.ts";
import { Malformed } from "../../wire/malformed.ts";
import { hasXerialMagic, XERIAL_HEADER_BYTES } from "../framing.ts";
import { Lz4Frame } from "./lz4_frame.ts";

export type DecodeLz4Block = (space: Workspace, range: BlockRange, matchStartMax: number) => number;

/** Returns the output length, or NOT_DECODED. */
export function decodeLz4Frame(
  space: Workspace,
  decodeBlock: DecodeLz4Block = decodeLz4Block,
): number {
  try {
    return decodeLz4Blocks(space, decodeBlock);
  } catch (error) {
    if (error instanceof Malformed) return NOT_DECODED;
    throw error;
  }
}

function decodeLz4Blocks(space: Workspace, decodeBlock: DecodeLz4Block): number {
  const frame = new Lz4Frame(space.view, space.inputStart, space.inputEnd);
  let length = 0;
  while (frame.nextBlock()) {
    const blockLimit = length + frame.blockBytesMax;
    const output = { outputStart: length, outputLimit: Math.min(space.outputBytesMax, blockLimit) };
    const range = blockRange(frame.blockStart, frame.blockEnd, output);
    const end = frame.isBlockCompressed
      ? decodeBlock(space, range, blockLimit - LAST_MATCH_MARGIN)
      : copyBlock(space, range);
    // The Java consumer takes a block without output for the end of the records.
    if (end <= length) return NOT_DECODED;
    length = end;
  }
  frame.finish(length, frame.hasContentChecksum ? xxh32(space.view, 0, length) : 0);
  return length;
}

function copyBlock({ bytes }: Workspace, range: BlockRange): number {
  const end = range.outputStart + range.inputEnd - range.inputStart;
  if (end > range.outputLimit) return NOT_DECODED;
  bytes.copyWithin(range.outputStart, range.inputStart, range.inputEnd);
  return end;
}

/** Returns the output length of a raw block or of Xerial's framing, or NOT_DECODED. */
export function decodeSnappy(space: Workspace, decode?: DecodeElements): number {
  const { view, inputStart, inputEnd, outputBytesMax: outputLimit } = space;
  if (!hasXerialHeader(space)) {
    const range = blockRange(inputStart, inputEnd, { outputStart: 0, outputLimit });
    return decodeSnappyBlock(space, range, decode);
  }
  let length = 0;
  for (let at = inputStart + XERIAL_HEADER_BYTES; at < inputEnd && length !== NOT_DECODED;) {
    const size = view.getInt32(at);
    at += 4;
    if (size < 0 || size > inputEnd - at) return NOT_DECODED;
    const range = blockRange(at, at + size, { outputStart: length, outputLimit });
    length = decodeSnappyBlock(space, range, decode);
    at += size;
  }
  return length;
}

function hasXerialHeader({ bytes, inputStart, inputEnd }: Workspace): boolean {
  return inputEnd - inputStart >= XERIAL_HEADER_BYTES && hasXerialMagic(bytes, inputStart);
}

/** A block that refers only to its own output. */
function blockRange(
  inputStart: number,
  inputEnd: number,
  { outputStart, outputLimit }: Pick<BlockRange, "outputStart" | "outputLimit">,
): BlockRange {
  return { inputStart, inputEnd, outputStart, outputLimit, historyStart: outputStart };
}
