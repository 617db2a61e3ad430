// Decompresses batches into one reused buffer, for a caller that only inspects the records. A new
// buffer and codec context for each batch would cost several times the decompression.
//
// The decoders accept only valid payloads of the forms that clients send. All others go to
// `strict.ts`, which alone rejects a payload and words the error.

import type { Clock } from "@odradek/base";
import { NOT_DECODED, Workspace } from "../../plain/workspace.ts";
import { Malformed } from "../../wire/malformed.ts";
import { CODECS, type CodecName, declaresMore } from "../compression.ts";
import { AT_ONCE_BYTES_MAX } from "../record.ts";
import type { Batch } from "../record_batch.ts";
import { decodeLz4Frame, decodeSnappy } from "./frames.ts";
import type { DecodePayload } from "./kernel.ts";
import { createLz4Kernel } from "./lz4_kernel.ts";
import { createSnappyKernel } from "./snappy_kernel.ts";
import { checkFraming, decompressStrictly } from "./strict.ts";

/** Payloads up to this size leave so little memory resident that it is kept. */
const KEPT_BYTES = 256 * 1024;
/** Memory that larger or invalid payloads have touched is released after this time. */
export const RELEASE_MS = 10_000;

/** Only zstd can expand a shorter payload beyond the limit, and its decoder reads the size. */
const CHECKED_BYTES_MIN = 4000;

export interface Decoder {
  /** Decodes the workspace's input. Returns the output length, or NOT_DECODED. */
  decode(space: Workspace): number;
  /** Frees the decoder's native memory. The next `decode` allocates it again. */
  release?(): void;
}

/** Creates the decoder of a codec when it is first needed. Undefined: none is available. */
export type DecoderFactories = Partial<Record<CodecName, () => Decoder | undefined>>;

const PORTABLE: DecoderFactories = {
  lz4: () => ({ decode: decodeLz4Frame }),
  snappy: () => ({ decode: decodeSnappy }),
};

const KERNELS: Partial<Record<CodecName, () => DecodePayload | undefined>> = {
  lz4: createLz4Kernel,
  snappy: createSnappyKernel,
};

export class Decompressor {
  readonly #clock: Clock;
  readonly #factories: DecoderFactories;
  /** By codec number; null: none is available. */
  readonly #decoders: (Decoder | null | undefined)[] = CODECS.map(() => undefined);
  /** Only the pages that payloads have touched are resident. */
  #space: Workspace | undefined;
  #isReleaseScheduled = false;
  /** By codec number; null: there is none, or the runtime cannot run it. */
  readonly #kernels: (DecodePayload | null | undefined)[] = CODECS.map(() => undefined);

  constructor(clock: Clock, native: DecoderFactories = {}) {
    this.#clock = clock;
    this.#factories = { ...PORTABLE, ...native };
  }

  /**
   * The result is valid until the next call, or the end of the current task. Undefined: the payload
   * is invalid, unusual, or yields more than `AT_ONCE_BYTES_MAX`.
   */
  decompress(codec: number, payload: Uint8Array): Uint8Array | undefined {
    const decoder = this.#decoderOf(codec);
    try {
      if (decoder === null || isTooLarge(codec, payload)) return undefined;
      const content = this.#kernelOf(codec)?.(payload) ?? this.#decode(decoder, payload);
      if (content !== undefined) checkFraming(codec, payload, content.length);
      return content;
    } catch (error) {
      if (error instanceof Malformed) return undefined;
      throw error;
    }
  }

  #kernelOf(codec: number): DecodePayload | null {
    const known = this.#kernels[codec];
    if (known !== undefined) return known;
    return (this.#kernels[codec] = KERNELS[CODECS[codec] as CodecName]?.() ?? null);
  }

  #decode(decoder: Decoder, payload: Uint8Array): Uint8Array | undefined {
    const space = (this.#space ??= new Workspace(AT_ONCE_BYTES_MAX, AT_ONCE_BYTES_MAX));
    space.load(payload);
    const length = decoder.decode(space);
    if (length === NOT_DECODED || Math.max(length, payload.length) > KEPT_BYTES) {
      this.#scheduleRelease();
    }
    return length === NOT_DECODED ? undefined : space.bytes.subarray(0, length);
  }

  #decoderOf(codec: number): Decoder | null {
    const known = this.#decoders[codec];
    if (known !== undefined) return known;
    const name = CODECS[codec];
    if (name === undefined) return null;
    const decoder = this.#factories[name]?.() ?? null;
    this.#decoders[codec] = decoder;
    return decoder;
  }

  #scheduleRelease(): void {
    if (this.#isReleaseScheduled) return;
    this.#isReleaseScheduled = true;
    this.#clock.schedule(RELEASE_MS, () => {
      this.#isReleaseScheduled = false;
      for (const decoder of this.#decoders) decoder?.release?.();
      // Frees the memory now. An idle thread may not collect garbage for a long time.
      (this.#space?.bytes.buffer as ArrayBuffer | undefined)?.transfer(0);
      this.#space = undefined;
    });
  }
}

/** Avoids decoding megabytes in vain. Throws Malformed for invalid framing. */
function isTooLarge(codec: number, payload: Uint8Array): boolean {
  if (payload.length < CHECKED_BYTES_MIN) return false;
  return payload.length > AT_ONCE_BYTES_MAX || declaresMore(codec, payload, AT_ONCE_BYTES_MAX);
}

let threadDecompressor: Decompressor | undefined;

/** Sets the decompressor of `transientRecordBytes` on this thread. */
export function useDecompressor(decompressor: Decompressor | undefined): void {
  threadDecompressor = decompressor;
}

/** Like `decompressStrictly` for a produced batch, but the next call may overwrite the result. */
export function transientRecordBytes(batch: Batch): Uint8Array | undefined {
  const { codec, payload } = batch;
  if (codec === 0) return payload;
  return threadDecompressor?.decompress(codec, payload) ?? decompressStrictly(codec, payload);
}
