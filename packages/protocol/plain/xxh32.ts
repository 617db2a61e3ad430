// XXH32 with seed 0, the checksum of LZ4 frames.

const PRIME_1 = 0x9e37_79b1 | 0;
const PRIME_2 = 0x85eb_ca77 | 0;
const PRIME_3 = 0xc2b2_ae3d | 0;
const PRIME_4 = 0x27d4_eb2f;
const PRIME_5 = 0x1656_67b1;
const STRIPE_BYTES = 16;

type Lanes = readonly [number, number, number, number];
const INITIAL_LANES: Lanes = [(PRIME_1 + PRIME_2) | 0, PRIME_2, 0, -PRIME_1 | 0];

interface Range {
  readonly view: DataView;
  readonly start: number;
  readonly end: number;
}

/** The hash of the bytes from `start` to `end`, as a signed 32-bit integer. */
export function xxh32(view: DataView, start: number, end: number): number {
  const range = { view, start, end };
  return finish(addStripes(INITIAL_LANES, range), range, end - start);
}

/** The same hash of bytes that arrive in parts. */
export class Xxh32 {
  #lanes = INITIAL_LANES;
  /** The bytes after the last complete stripe. */
  #tail: Uint8Array = new Uint8Array(0);
  #length = 0;

  update(part: Uint8Array): void {
    const bytes = Buffer.concat([this.#tail, part]);
    this.#lanes = addStripes(this.#lanes, rangeOf(bytes));
    this.#tail = bytes.subarray(bytes.length - (bytes.length % STRIPE_BYTES));
    this.#length += part.length;
  }

  digest(): number {
    return finish(this.#lanes, rangeOf(this.#tail), this.#length);
  }
}

function rangeOf({ buffer, byteOffset, length }: Uint8Array): Range {
  return { view: new DataView(buffer, byteOffset, length), start: 0, end: length };
}

/** Merges the lanes, and adds the incomplete stripe at the end of the range. */
function finish(lanes: Lanes, { view, end }: Range, length: number): number {
  const { 0: a, 1: b, 2: c, 3: d } = lanes;
  const merged = rotate(a, 1) + rotate(b, 7) + rotate(c, 12) + rotate(d, 18);
  let hash = ((length < STRIPE_BYTES ? PRIME_5 : merged) + length) | 0;
  let at = end - (length % STRIPE_BYTES);
  for (; at + 4 <= end; at += 4) {
    hash = Math.imul(rotate(hash + Math.imul(view.getInt32(at, true), PRIME_3), 17), PRIME_4);
  }
  for (; at < end; at++) {
    hash = Math.imul(rotate(hash + Math.imul(view.getUint8(at), PRIME_5), 11), PRIME_1);
  }
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2);
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3);
  return hash ^ (hash >>> 16);
}

function addStripes(lanes: Lanes, { view, start, end }: Range): Lanes {
  let a = lanes[0] | 0;
  let b = lanes[1] | 0;
  let c = lanes[2] | 0;
  let d = lanes[3] | 0;
  // With helper functions and module constants, this loop is five times slower in a bundled node.
  const prime1 = PRIME_1 | 0;
  const prime2 = PRIME_2 | 0;
  const last = (end - STRIPE_BYTES) | 0;
  for (let at = start | 0; at <= last; at = (at + 16) | 0) {
    a = (a + Math.imul(view.getInt32(at, true), prime2)) | 0;
    b = (b + Math.imul(view.getInt32((at + 4) | 0, true), prime2)) | 0;
    c = (c + Math.imul(view.getInt32((at + 8) | 0, true), prime2)) | 0;
    d = (d + Math.imul(view.getInt32((at + 12) | 0, true), prime2)) | 0;
    a = Math.imul((a << 13) | (a >>> 19), prime1);
    b = Math.imul((b << 13) | (b >>> 19), prime1);
    c = Math.imul((c << 13) | (c >>> 19), prime1);
    d = Math.imul((d << 13) | (d >>> 19), prime1);
  }
  return [a, b, c, d];
}

function rotate(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}
