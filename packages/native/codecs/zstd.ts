// Decodes zstd with reused contexts of the library that Node exports.
//
// It must accept only what `zlib.zstdDecompressSync` accepts, since compaction and consumers use
// that. So it calls the same streaming decoder in the same way: the one-shot decoder does not
// enforce a frame's block and window sizes.

import { NOT_DECODED, type Workspace } from "@odradek/protocol/plain/workspace";
import type { Decoder } from "@odradek/protocol/records/decoding/decompressor";
import { zstdWindowBytes } from "@odradek/protocol/records/decoding/zstd_frames";
import { koffi } from "../ffi.ts";

const MAGIC = 0xfd2f_b528 | 0;
const SINGLE_SEGMENT = 0b10_0000;
const DICTIONARY_BITS = 0b11;
/** The limit that RFC 8878 recommends; levels up to 19 keep it. */
const WINDOW_BYTES_MAX = 8 * 1024 * 1024;
/** Node's chunk size. A frame that declares no more is decoded without the window buffer. */
const FIRST_OUTPUT_BYTES = 16 * 1024;
const RESET_SESSION_ONLY = 1;
const CONTEXTS_MAX = 4;
/** The key of the context for frames whose declared content fits into their window. */
const FITS_WINDOW = 0;

/** Throws if the process has no zstd. */
export function zstdDecoder(): Decoder {
  return new ZstdDecoder();
}

function bind() {
  const self = koffi.load(null);
  return {
    create: self.func("size_t ZSTD_createDCtx()"),
    free: self.func("long ZSTD_freeDCtx(size_t context)"),
    reset: self.func("long ZSTD_DCtx_reset(size_t context, int directive)"),
    // Returns 0 at the end of a frame, and a negative number for an error.
    decompress: self.func(
      "long ZSTD_decompressStream_simpleArgs(size_t context, void *output, size_t capacity," +
        " void *outputPosition, void *input, size_t length, void *inputPosition)",
    ),
  };
}

class ZstdDecoder implements Decoder {
  readonly #library = bind();
  /**
   * Contexts by window size, oldest first. A context keeps its largest window buffer, and with that
   * it would accept references beyond a smaller window.
   */
  readonly #contexts = new Map<number, number>();
  /** Each is one `size_t`, low half first. */
  readonly #inputPosition = new Uint32Array(new ArrayBuffer(8));
  readonly #outputPosition = new Uint32Array(new ArrayBuffer(8));

  decode(space: Workspace): number {
    const key = contextKey(space);
    const context = key === undefined ? 0 : (this.#contexts.get(key) ?? this.#create(key));
    if (context === 0) return NOT_DECODED;
    this.#inputPosition[0] = space.inputStart;
    this.#outputPosition[0] = 0;
    const { outputBytesMax } = space;
    let status = this.#run(context, space, Math.min(FIRST_OUTPUT_BYTES, outputBytesMax));
    if (status > 0) status = this.#run(context, space, outputBytesMax);
    // After a complete frame the context is ready for the next one.
    if (status !== 0) this.#library.reset(context, RESET_SESSION_ONLY);
    const isOneFrame = status === 0 && this.#inputPosition[0] === space.inputEnd;
    return isOneFrame ? this.#outputPosition[0] : NOT_DECODED;
  }

  release(): void {
    for (const context of this.#contexts.values()) this.#library.free(context);
    this.#contexts.clear();
  }

  #run(context: number, { bytes, inputEnd }: Workspace, capacity: number): number {
    const { decompress } = this.#library;
    const [output, input] = [this.#outputPosition, this.#inputPosition];
    return decompress(context, bytes, capacity, output, bytes, inputEnd, input);
  }

  /** Returns 0 if there is no memory for it. */
  #create(key: number): number {
    for (const [oldest, context] of this.#contexts) {
      if (this.#contexts.size < CONTEXTS_MAX) break;
      this.#library.free(context);
      this.#contexts.delete(oldest);
    }
    const context: number = this.#library.create();
    if (context !== 0) this.#contexts.set(key, context);
    return context;
  }
}

/**
 * Reads the frame header (RFC 8878). Undefined: it is none, or it needs a dictionary or too much
 * memory. The library rejects a truncated header, so stale bytes behind it do no harm here.
 */
function contextKey({ view, inputStart, outputBytesMax }: Workspace): number | undefined {
  const descriptor = view.getUint8(inputStart + 4);
  if (view.getInt32(inputStart, true) !== MAGIC || (descriptor & DICTIONARY_BITS) !== 0) {
    return undefined;
  }
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0;
  const contentBytes = contentSize(view, inputStart + (isSingleSegment ? 5 : 6), descriptor >> 6);
  if (contentBytes !== undefined && contentBytes > outputBytesMax) return undefined;
  if (isSingleSegment) return FITS_WINDOW;
  const windowBytes = zstdWindowBytes(view.getUint8(inputStart + 5));
  if (windowBytes > WINDOW_BYTES_MAX) return undefined;
  return contentBytes !== undefined && contentBytes <= windowBytes ? FITS_WINDOW : windowBytes;
}

/** Undefined: the size is not declared, or is below 256 in a single segment. */
function contentSize(view: DataView, at: number, flag: number): number | undefined {
  if (flag === 0) return undefined;
  if (flag === 1) return view.getUint16(at, true) + 256;
  return view.getUint32(at, true) + (flag === 2 ? 0 : view.getUint32(at + 4, true) * 2 ** 32);
}
