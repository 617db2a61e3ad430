// LZ4 blocks: sequences of literals and a copy. A token has both lengths; where its four bits are
// not enough, bytes are added to them up to the first that is not 255. The last has no copy.

import { Malformed } from "../wire/malformed.ts";
import { findCopies } from "./copies.ts";
import { Output } from "./output.ts";
import { type BlockRange, copy16, MATCH_STEP_BYTES, NOT_DECODED, Workspace } from "./workspace.ts";

const LENGTH_MAX = 15;
const COPY_MIN = 4;

export function compressLz4(bytes: Uint8Array): Uint8Array {
  const output = new Output(16 + bytes.length + Math.ceil(bytes.length / 255));
  const literals = (from: number, to: number, copied: number): void => {
    output.byte((Math.min(to - from, LENGTH_MAX) << 4) | Math.min(copied, LENGTH_MAX));
    putLength(output, to - from);
    output.put(bytes, from, to - from);
  };
  const rest = findCopies(bytes, (from, at, back, length) => {
    literals(from, at, length - COPY_MIN);
    output.byte(back & 255);
    output.byte(back >>> 8);
    putLength(output, length - COPY_MIN);
  });
  literals(rest, bytes.length, 0);
  return output.bytes;
}

/** What does not fit in the token. */
function putLength(output: Output, length: number): void {
  if (length < LENGTH_MAX) return;
  let left = length - LENGTH_MAX;
  for (; left >= 255; left -= 255) output.byte(255);
  output.byte(left);
}

/**
 * Throws Malformed if the block is invalid or yields more than `bytesMax`. `before`: the output
 * that a linked block may refer to.
 */
export function uncompressLz4(
  bytes: Uint8Array,
  bytesMax: number,
  before: Uint8Array = new Uint8Array(0),
): Uint8Array {
  const outputStart = before.length;
  const outputLimit = outputStart + bytesMax;
  const space = new Workspace(outputLimit, bytes.length);
  space.bytes.set(before);
  space.load(bytes);
  const { inputStart, inputEnd } = space;
  const range = { inputStart, inputEnd, outputStart, outputLimit, historyStart: 0 };
  const end = decodeLz4Block(space, range);
  if (end === NOT_DECODED) throw new Malformed("Cannot read LZ4: a block is corrupt");
  return space.bytes.slice(outputStart, end);
}

/** Returns the end of the output, or NOT_DECODED. */
export function decodeLz4Block(space: Workspace, range: BlockRange): number {
  const { bytes, view } = space;
  const { inputEnd, outputLimit, historyStart } = range;
  let { inputStart: at, outputStart: end } = range;
  while (at < inputEnd) {
    const token = bytes[at++] as number;
    let length = token >>> 4;
    if (length < LENGTH_MAX) copy16(view, end, at);
    else {
      for (let more = 255; more === 255; length += more) {
        if (at === inputEnd) return NOT_DECODED;
        more = bytes[at++] as number;
      }
      if (length > inputEnd - at || length > outputLimit - end) return NOT_DECODED;
      space.copyLiteral(end, at, length);
    }
    at += length;
    end += length;
    if (at + 2 > inputEnd) return at === inputEnd && end <= outputLimit ? end : NOT_DECODED;
    const distance = view.getUint16(at, true);
    at += 2;
    length = COPY_MIN + (token & LENGTH_MAX);
    for (let more = length === COPY_MIN + LENGTH_MAX ? 255 : 0; more === 255; length += more) {
      if (at === inputEnd) return NOT_DECODED;
      more = bytes[at++] as number;
    }
    if (distance === 0 || distance > end - historyStart) return NOT_DECODED;
    if (length > outputLimit - end) return NOT_DECODED;
    if (length <= 32 && distance >= MATCH_STEP_BYTES) {
      copy16(view, end, end - distance);
      copy16(view, end + 16, end + 16 - distance);
    } else space.copyMatch(end, distance, length);
    end += length;
  }
  // A block must end with literals.
  return NOT_DECODED;
}
