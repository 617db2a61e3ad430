// Decodes gzip with one reused `z_stream` of the zlib that Node exports.

import { NOT_DECODED, type Workspace } from "@odradek/protocol/plain/workspace";
import type { Decoder } from "@odradek/protocol/records/decoding/decompressor";
import { koffi } from "../ffi.ts";

/** The layout of `z_stream` on 64-bit systems. zlib rejects a stream of another size. */
const STREAM_BYTES = 112;
const [NEXT_IN, AVAIL_IN, NEXT_OUT, AVAIL_OUT] = [0, 8, 24, 32];
/** The largest window, and only the gzip wrapper. */
const WINDOW_BITS = 15 + 16;
const Z_OK = 0;
const Z_STREAM_END = 1;
const Z_FINISH = 4;

/** Throws if the process has no zlib. */
export function gzipDecoder(): Decoder {
  const self = koffi.load(null);
  const init = self.func(
    "int inflateInit2_(void *stream, int bits, const char *version, int size)",
  );
  const reset = self.func("int inflateReset(void *stream)");
  const inflate = self.func("int inflate(void *stream, int flush)");
  // zlib keeps the stream's address. The memory of an explicit ArrayBuffer never moves.
  const stream = new Uint8Array(new ArrayBuffer(STREAM_BYTES));
  const fields = new DataView(stream.buffer);
  const status = init(stream, WINDOW_BITS, "1", STREAM_BYTES);
  if (status !== Z_OK) throw new Error(`inflateInit2 returned ${status}`);
  let known: Workspace | undefined;
  let inputAddress = 0n;
  let outputAddress = 0n;
  return {
    decode(space: Workspace): number {
      const { inputStart, inputEnd, outputBytesMax } = space;
      if (space !== known) {
        known = space;
        outputAddress = koffi.address(space.bytes.buffer);
        inputAddress = outputAddress + BigInt(inputStart);
      }
      // Also clears the error state and the window that an invalid payload has left.
      reset(stream);
      fields.setBigUint64(NEXT_IN, inputAddress, true);
      fields.setUint32(AVAIL_IN, inputEnd - inputStart, true);
      fields.setBigUint64(NEXT_OUT, outputAddress, true);
      fields.setUint32(AVAIL_OUT, outputBytesMax, true);
      const isOneMember =
        inflate(stream, Z_FINISH) === Z_STREAM_END && fields.getUint32(AVAIL_IN, true) === 0;
      return isOneMember ? outputBytesMax - fields.getUint32(AVAIL_OUT, true) : NOT_DECODED;
    },
  };
}
