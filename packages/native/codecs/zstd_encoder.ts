// Compresses with one reused context of the zstd library that Node.js exports. `node:zlib` creates
// a stream and a context per batch, and their memory triggers full garbage collections.

import { type Clock, reason } from "@odradek/base";
import type { ZstdEncoder } from "@odradek/protocol/records/compression";
import { RELEASE_MS } from "@odradek/protocol/records/decoding/decompressor";
import { koffi } from "../ffi.ts";

const NOTHING = new Uint8Array(0);

function bind() {
  const self = koffi.load(null);
  return {
    create: self.func("size_t ZSTD_createCCtx()"),
    free: self.func("long ZSTD_freeCCtx(size_t context)"),
    bound: self.func("size_t ZSTD_compressBound(size_t length)"),
    // Starts a new frame without history. Returns its length, or a negative number for an error.
    compress: self.func(
      "long ZSTD_compressCCtx(size_t context, void *output, size_t capacity," +
        " const void *input, size_t length, int level)",
    ),
  };
}

type Library = ReturnType<typeof bind>;

export class NativeZstdEncoder implements ZstdEncoder {
  readonly #clock: Clock;
  readonly #warn: (message: string) => void;
  /** Undefined until the first use; null if it is unavailable. */
  #library: Library | null | undefined;
  /** 0 if there is none. */
  #context = 0;
  #output: Uint8Array = NOTHING;

  /** `warn` is called once if the library is needed but unavailable. */
  constructor(clock: Clock, warn: (message: string) => void) {
    this.#clock = clock;
    this.#warn = warn;
  }

  encode(bytes: Uint8Array, level: number): Uint8Array | undefined {
    if (this.#library === undefined) this.#library = this.#load();
    const library = this.#library;
    if (library === null) return undefined;
    const context = (this.#context ||= this.#createContext(library));
    if (context === 0) return undefined;
    const capacity: number = library.bound(bytes.length);
    if (this.#output.length < capacity) this.#output = Buffer.allocUnsafeSlow(2 * capacity);
    const length = library.compress(context, this.#output, capacity, bytes, bytes.length, level);
    return length < 0 ? undefined : new Uint8Array(this.#output.buffer, 0, length);
  }

  #load(): Library | null {
    try {
      return bind();
    } catch (error) {
      const problem = `Cannot call the zstd library of this Node.js directly: ${reason(error)}`;
      this.#warn(`${problem}. Topics with compression.type=zstd take more CPU time.`);
      return null;
    }
  }

  /** The context is freed periodically, because it keeps the memory of its largest input. */
  #createContext(library: Library): number {
    this.#clock.schedule(RELEASE_MS, () => {
      library.free(this.#context);
      this.#context = 0;
      this.#output = NOTHING;
    });
    return library.create();
  }
}
