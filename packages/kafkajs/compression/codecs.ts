// The codecs of batches. Programs may set others, by the number of the compression.

import { asBuffer } from "@odradek/protocol/records/libraries";
import { compress, decompress } from "@odradek/protocol/records/compression";
import { CompressionTypes } from "../types/enums.ts";

/** A compression codec, as kafkajs codec packages provide it. */
export interface CompressionCodec {
  compress(encoder: { readonly buffer: Buffer }): Buffer | Promise<Buffer>;
  decompress(buffer: Buffer): Buffer | Promise<Buffer>;
}

function builtIn(type: CompressionTypes): () => CompressionCodec {
  const codec: CompressionCodec = {
    compress: async ({ buffer }) => asBuffer(compress(type, buffer)),
    decompress: async (buffer) => asBuffer(decompress(type, buffer)),
  };
  return () => codec;
}

const { GZIP, Snappy, LZ4, ZSTD } = CompressionTypes;
const BUILT_IN: Readonly<Record<number, () => CompressionCodec>> = {
  [GZIP]: builtIn(GZIP),
  [Snappy]: builtIn(Snappy),
  [LZ4]: builtIn(LZ4),
  [ZSTD]: builtIn(ZSTD),
};

/** Codec factories by compression type, looked up for each batch. */
export const CompressionCodecs: { [type: number]: () => CompressionCodec } = { ...BUILT_IN };

/** The application's own codec; undefined if the built-in codec applies. */
export function ownCodec(type: number): CompressionCodec | undefined {
  const make = CompressionCodecs[type];
  return make === BUILT_IN[type] ? undefined : make?.();
}
