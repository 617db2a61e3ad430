// SipHash-2-4 with 128 bits of output (Aumasson and Bernstein). Without the secret, a producer
// cannot choose keys that collide. Node's hashes cost a native call and an allocation for each key,
// so this one computes on 32-bit halves, and allocates nothing.

/** "somepseudorandomlygeneratedbytes", as low and high halves, with the mark of the long output. */
const INITIAL = [
  0x70736575,
  0x736f6d65,
  0x6e646f6d ^ 0xee,
  0x646f7261,
  0x6e657261,
  0x6c796765,
  0x79746573,
  0x74656462,
];

export const SECRET_BYTES = 16;

export class SipHash {
  /** The result of the last `hash`, as little-endian words. */
  readonly digest = new Int32Array(4);
  readonly #initial: Int32Array;
  /** The low and high halves of v0 to v3. */
  readonly #state = new Int32Array(8);

  constructor(secret: Uint8Array) {
    this.#initial = Int32Array.from(INITIAL, (half, i) => half ^ wordAt(secret, 4 * (i % 4)));
  }

  hash(bytes: Uint8Array): void {
    const state = this.#state;
    for (let i = 0; i < 8; i++) state[i] = this.#initial[i] as number;
    let at = 0;
    for (; at + 8 <= bytes.length; at += 8) absorb(state, wordAt(bytes, at), wordAt(bytes, at + 4));
    absorb(state, partialWordAt(bytes, at), partialWordAt(bytes, at + 4) | (bytes.length << 24));
    state[4] = (state[4] as number) ^ 0xee;
    this.#squeeze(0);
    state[2] = (state[2] as number) ^ 0xdd;
    this.#squeeze(2);
  }

  #squeeze(at: number): void {
    const state = this.#state;
    mix(state, 4);
    for (let half = 0; half < 2; half++) {
      let word = 0;
      for (let i = half; i < 8; i += 2) word ^= state[i] as number;
      this.digest[at + half] = word;
    }
  }
}

function absorb(state: Int32Array, low: number, high: number): void {
  state[6] = (state[6] as number) ^ low;
  state[7] = (state[7] as number) ^ high;
  mix(state, 2);
  state[0] = (state[0] as number) ^ low;
  state[1] = (state[1] as number) ^ high;
}

/** Each round is two equal halves, between which v0 and v2 change places. */
function mix(state: Int32Array, rounds: number): void {
  let al = state[0] as number;
  let ah = state[1] as number;
  let bl = state[2] as number;
  let bh = state[3] as number;
  let cl = state[4] as number;
  let ch = state[5] as number;
  let dl = state[6] as number;
  let dh = state[7] as number;
  for (let half = 0; half < 2 * rounds; half++) {
    const bBits = half & 1 ? 17 : 13;
    const dBits = half & 1 ? 21 : 16;
    const abLow = (al + bl) | 0;
    const abHigh = (ah + bh + carry(al, bl, abLow)) | 0;
    const cdLow = (cl + dl) | 0;
    const cdHigh = (ch + dh + carry(cl, dl, cdLow)) | 0;
    const nextBl = shiftIn(bl, bh, bBits) ^ abLow;
    bh = shiftIn(bh, bl, bBits) ^ abHigh;
    bl = nextBl;
    const nextDl = shiftIn(dl, dh, dBits) ^ cdLow;
    dh = shiftIn(dh, dl, dBits) ^ cdHigh;
    dl = nextDl;
    al = cdLow;
    ah = cdHigh;
    cl = abHigh;
    ch = abLow;
  }
  state[0] = al;
  state[1] = ah;
  state[2] = bl;
  state[3] = bh;
  state[4] = cl;
  state[5] = ch;
  state[6] = dl;
  state[7] = dh;
}

function carry(a: number, b: number, sum: number): number {
  return ((a & b) | ((a | b) & ~sum)) >>> 31;
}

/** One half of a 64-bit rotation to the left. */
function shiftIn(half: number, other: number, bits: number): number {
  return (half << bits) | (other >>> (32 - bits));
}

function wordAt(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}

/** Bytes beyond the end count as zeros. */
function partialWordAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let i = Math.min(bytes.length, at + 4) - 1; i >= at; i--) {
    word = (word << 8) | (bytes[i] as number);
  }
  return word;
}
