// The memory of a decoder in WebAssembly, for payloads of common sizes.

import { NOT_DECODED, Workspace } from "../../plain/workspace.ts";

/** WebAssembly memory cannot be freed at will, so it is small, and kept. */
const OUTPUT_BYTES_MAX = 1024 * 1024;
const INPUT_BYTES_MAX = 512 * 1024;
/** One more page holds the workspace's padding, and the decoder's table. */
export const PAGES: number = (OUTPUT_BYTES_MAX + INPUT_BYTES_MAX) / 65_536 + 1;
export const TABLE_ADDRESS: number = OUTPUT_BYTES_MAX + INPUT_BYTES_MAX + 4096;

/** The result is valid until the next call. Undefined: the payload is invalid or too large. */
export type DecodePayload = (payload: Uint8Array) => Uint8Array | undefined;

/** `decode` returns the output length, or NOT_DECODED. */
export function kernelOver(
  memory: ArrayBuffer,
  decode: (space: Workspace) => number,
): DecodePayload {
  const space = new Workspace(OUTPUT_BYTES_MAX, INPUT_BYTES_MAX, memory);
  return (payload) => {
    if (payload.length > INPUT_BYTES_MAX) return undefined;
    space.load(payload);
    const length = decode(space);
    return length === NOT_DECODED ? undefined : space.bytes.subarray(0, length);
  };
}
