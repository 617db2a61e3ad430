// The libraries of the codecs. What most processes never need is loaded when a batch does.

import { native } from "../native.ts";
import { plainLz4, plainSnappy } from "../plain/libraries.ts";

// `createRequire` would need `import.meta.url`, which a CommonJS bundle does not have.
export const zlib = once(() => process.getBuiltinModule("node:zlib"));
export const lz4 = once(() => native<typeof plainLz4>("lz4-napi") ?? plainLz4);
export const snappy = once(() => native<typeof plainSnappy>("snappy") ?? plainSnappy);

function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => (made ??= make());
}

/** Same bytes, as others expect them: `slice` of a Buffer makes no copy. */
export function plain(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Same bytes, as the libraries want them. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
