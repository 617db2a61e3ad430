// Shortens a long input of CRC-32C without changing its checksum, with XORs only.
//
// A CRC is a remainder, so adding a multiple of its polynomial to the input does not change it.
// x^209 + x^144 + x^54 + x^39 + x^14 + 1 is such a multiple. So are its repeated squares, so the
// exponents can count words of 16 bytes. Adding it zeroes one word and XORs that word into five
// later ones. Leading zeros do not affect a remainder, so only the last 209 words need a real CRC.
// The method is from Sam Russell, "Chorba: A novel CRC32 implementation", 2024.

import * as wasm from "./wasm.ts";

const WORD_BYTES = 16;
/** The distances, in words, at which a word is added again. */
const DISTANCES = [65, 155, 170, 195, 209];
/** The start of the memory holds this many bytes of the words that were folded last. */
const HISTORY_BYTES = 209 * WORD_BYTES;
/** With the history, a chunk fits into a first-level cache of 32 KB. */
const CHUNK_BYTES = 24 * 1024;
/** The address of the shortened input, behind the history and as many zeros. */
const RESULT_AT = 2 * HISTORY_BYTES;

/** Shortens 4 KB or more to bytes with the same CRC-32C, which are valid until the next call. */
export type Shorten = (bytes: Uint8Array) => Uint8Array;

/** Undefined if the runtime has no WebAssembly with SIMD, or cannot reserve its memory. */
export function createShorten(): Shorten | undefined {
  const kernel = wasm.instantiate("The CRC-32C of large batches", foldSource());
  return kernel && shortenWith(kernel);
}

function shortenWith({ memory: { buffer }, run: fold }: wasm.Instance): Shorten {
  const memory = new Uint8Array(buffer);
  const ints = new Int32Array(buffer);
  return (bytes) => {
    const foldedBytes = bytes.length - (bytes.length % WORD_BYTES) - HISTORY_BYTES;
    // V8 copies unaligned shared memory byte by byte, whereas Buffer uses memmove.
    const isShared = !(bytes.buffer instanceof ArrayBuffer);
    const shared = isShared && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    // CRC-32C inverts its first four bytes. The history's first word is added to only those.
    memory.fill(0, 0, HISTORY_BYTES).fill(0xff, 0, 4);
    for (let at = 0; at < foldedBytes; at += CHUNK_BYTES) {
      const length = Math.min(CHUNK_BYTES, foldedBytes - at);
      if (shared) shared.copy(memory, HISTORY_BYTES, at, at + length);
      else memory.set(bytes.subarray(at, at + length), HISTORY_BYTES);
      fold(HISTORY_BYTES, HISTORY_BYTES + length);
      memory.copyWithin(0, length, length + HISTORY_BYTES);
    }
    // The remaining words receive the history, but are not added to each other.
    memory.fill(0, HISTORY_BYTES, RESULT_AT).set(bytes.subarray(foldedBytes), RESULT_AT);
    fold(RESULT_AT, RESULT_AT + HISTORY_BYTES);
    // The caller's CRC inverts the first four bytes again.
    ints[RESULT_AT / 4] = ~(ints[RESULT_AT / 4] as number);
    return memory.subarray(RESULT_AT, RESULT_AT + bytes.length - foldedBytes);
  };
}

/** XORs into each word of `[at, end)` five words of a window that starts at 0 and moves along. */
function foldSource(): wasm.KernelSource {
  const [at, end, window] = [{ index: 0 }, { index: 1 }, { index: 2 }];
  const folded = DISTANCES.reduce(
    (sum, words) =>
      wasm.xorVectors(sum, wasm.loadVector(window, HISTORY_BYTES - words * WORD_BYTES)),
    wasm.loadVector(at),
  );
  const step = [
    wasm.storeVector(at, folded),
    wasm.increase(window, WORD_BYTES),
    wasm.increase(at, WORD_BYTES),
  ];
  return { pages: 1, parameters: 2, variables: 3, body: [wasm.doWhile(step, wasm.less(at, end))] };
}
