// Reuses the buffers of large frames: allocating a megabyte and faulting in its pages takes longer
// than handling the request in it. Work that outlasts a frame's handler retains the frame's buffer
// instead of copying its bytes.

import type { Clock } from "@odradek/base";

const MIB = 1024 * 1024;
/** The total size of the spare buffers that are kept permanently. */
const KEPT_BYTES_MAX = 8 * MIB;
/**
 * With a clock this much is kept under load, and the excess is freed after `TRIM_MS`. One fast
 * producer can use 40 MB, and V8 runs a full collection for every 64 MB that are allocated again.
 */
const BUSY_BYTES_MAX = 96 * MIB;
export const TRIM_MS = 10_000;
/** A spare buffer that is larger than needed by more than this factor is left for larger frames. */
const SPARE_FACTOR_MAX = 4;
/** Fewer bytes are copied, so that they keep no large buffer in use. */
const RETAINED_BYTES_MIN = 32 * 1024;

interface Loan {
  pins: number;
  /** Set if the buffer was given back while it was pinned. */
  giveBack: (() => void) | undefined;
  /** Set by `afterPins`. */
  unpinned: (() => void) | undefined;
}

/** The buffers that return to a `SpareBuffers` after use. */
const loans = new WeakMap<ArrayBufferLike, Loan>();

export class SpareBuffers {
  readonly #clock: Clock | undefined;
  /** Oldest first. */
  readonly #spares: Uint8Array[] = [];
  readonly #bytesMax: number;
  #bytes = 0;
  #isTrimScheduled = false;

  /** `bytesMax` lowers the total size of the kept buffers. */
  constructor(clock?: Clock, bytesMax = Number.POSITIVE_INFINITY) {
    this.#clock = clock;
    this.#bytesMax = Math.min(bytesMax, clock === undefined ? KEPT_BYTES_MAX : BUSY_BYTES_MAX);
  }

  /** The smallest that is large enough; undefined if there is none, or it is far too large. */
  take(bytesMin: number, factorMax = SPARE_FACTOR_MAX): Uint8Array | undefined {
    let best: Uint8Array | undefined;
    for (const spare of this.#spares) {
      const fits = spare.length >= bytesMin && spare.length <= bytesMin * factorMax;
      if (fits && spare.length <= (best?.length ?? Number.POSITIVE_INFINITY)) best = spare;
    }
    if (best === undefined) return undefined;
    this.#spares.splice(this.#spares.indexOf(best), 1);
    this.#bytes -= best.length;
    return best;
  }

  /** Allows `pin` on a buffer that will be passed to `give`. */
  lend({ buffer }: Uint8Array): void {
    if (loans.has(buffer)) return;
    loans.set(buffer, { pins: 0, giveBack: undefined, unpinned: undefined });
  }

  /** Takes a whole buffer back, as soon as it is not pinned. */
  give(buffer: Uint8Array): void {
    const loan = loans.get(buffer.buffer);
    if (loan !== undefined && loan.pins > 0) {
      loan.giveBack = () => this.give(buffer);
      return;
    }
    if (buffer.length > this.#bytesMax) return free(buffer);
    this.#spares.push(buffer);
    this.#bytes += buffer.length;
    this.#trim(this.#bytesMax);
    if (this.#bytes <= KEPT_BYTES_MAX || this.#isTrimScheduled) return;
    this.#isTrimScheduled = true;
    this.#clock?.schedule(TRIM_MS, () => {
      this.#isTrimScheduled = false;
      this.#trim(KEPT_BYTES_MAX);
    });
  }

  #trim(bytesMax: number): void {
    while (this.#bytes > bytesMax) {
      const oldest = this.#spares.shift() as Uint8Array;
      this.#bytes -= oldest.length;
      free(oldest);
    }
  }
}

/** A buffer that is not zeroed. */
export function allocate(length: number): Uint8Array {
  const { buffer, byteOffset } = Buffer.allocUnsafeSlow(length);
  return new Uint8Array(buffer, byteOffset, length);
}

/** Like `allocate`, but up to a quarter larger, so that it also fits frames of a similar size. */
export function allocateReusable(bytesMin: number): Uint8Array {
  const step = 2 ** (29 - Math.clz32(bytesMin));
  return allocate(Math.ceil(bytesMin / step) * step);
}

/** Frees an unused buffer now. Garbage collection would let many of them pile up. */
export function free({ buffer, length }: Uint8Array): void {
  if (length > 0) (buffer as ArrayBuffer).transfer(0);
}

/**
 * Keeps the buffer of the bytes from being reused until the returned function is called, which must
 * happen at most once. Undefined: the buffer is not a lent one.
 */
export function pin({ buffer }: Uint8Array): (() => void) | undefined {
  const loan = loans.get(buffer);
  if (loan === undefined) return undefined;
  loan.pins++;
  return () => {
    if (--loan.pins > 0) return;
    const { giveBack, unpinned } = loan;
    loan.giveBack = undefined;
    loan.unpinned = undefined;
    giveBack?.();
    unpinned?.();
  };
}

export function isPinned({ buffer }: Uint8Array): boolean {
  return (loans.get(buffer)?.pins ?? 0) > 0;
}

/** Calls `unpinned` when the last pin on the buffer of the bytes ends. False: there is none. */
export function afterPins({ buffer }: Uint8Array, unpinned: () => void): boolean {
  const loan = loans.get(buffer);
  if (loan === undefined || loan.pins === 0) return false;
  loan.unpinned = unpinned;
  return true;
}

/** Calls `unpinned` when the last pin of a given-back buffer ends. False: it is not pinned. */
export function whenUnpinned({ buffer }: Uint8Array, unpinned: () => void): boolean {
  const loan = loans.get(buffer);
  const giveBack = loan?.giveBack;
  if (loan === undefined || giveBack === undefined) return false;
  loan.giveBack = () => {
    giveBack();
    unpinned();
  };
  return true;
}

export interface Retained {
  readonly bytes: Uint8Array;
  /** Call it at most once. Without it, the memory is garbage-collected. */
  readonly release: () => void;
}

/** Buffers for copies of bytes from a socket's read buffer or another reactor's ring. */
const copies = new SpareBuffers();

/** Returns the same bytes, or a copy, which stay valid until they are released. */
export function retain(bytes: Uint8Array): Retained {
  const { length } = bytes;
  if (length < RETAINED_BYTES_MIN) return { bytes: bytes.slice(), release: () => undefined };
  const release = pin(bytes);
  if (release !== undefined) return { bytes, release };
  const buffer = copies.take(length) ?? allocateReusable(length);
  buffer.set(bytes);
  copies.lend(buffer);
  const copy = retain(buffer.subarray(0, length));
  copies.give(buffer);
  return copy;
}
