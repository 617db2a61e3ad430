// The decoders that call libraries inside Node's executable. A build of Node need not export them.

import { endianness } from "node:os";
import { reason } from "@odradek/base";
import type { Decoder, DecoderFactories } from "@odradek/protocol/records/decoding/decompressor";
import { koffi } from "../ffi.ts";
import { gzipDecoder } from "./gzip.ts";
import { zstdDecoder } from "./zstd.ts";

/** `warn` is called once for each codec whose decoder is needed but unavailable. */
export function nativeDecoders(warn: (message: string) => void): DecoderFactories {
  const optional = (codec: string, create: () => Decoder) => (): Decoder | undefined => {
    try {
      if (endianness() === "LE" && koffi.sizeof("long") === 8) return create();
      throw new Error("the CPU is not 64-bit little-endian");
    } catch (error) {
      const problem = `Cannot call the ${codec} library of this Node.js directly: ${reason(error)}`;
      warn(`${problem}. Validating ${codec} batches takes more CPU time.`);
      return undefined;
    }
  };
  return { gzip: optional("gzip", gzipDecoder), zstd: optional("zstd", zstdDecoder) };
}
