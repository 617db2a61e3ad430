// XXH3 with 64 bits, seed 0 and the default secret, following the xxHash specification. The loop
// over long inputs uses 32-bit halves, because BigInt arithmetic allocates.
// @node-rs/xxhash is not used, because the embedded broker must run without native addons.

const SECRET_HEX =
  "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f" +
  "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c" +
  "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
  "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364" +
  "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e" +
  "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e";
const SECRET = new DataView(
  Uint8Array.from(SECRET_HEX.match(/../g) ?? [], (byte) => Number.parseInt(byte, 16)).buffer,
);

const PRIME32 = [0x9e3779b1n, 0x85ebca77n, 0xc2b2ae3dn] as const;
const PRIME64 = [
  0x9e3779b185ebca87n,
  0xc2b2ae3d27d4eb4fn,
  0x165667b19e3779f9n,
  0x85ebca77c2b2ae63n,
  0x27d4eb2f165667c5n,
] as const;
const STRIPE_BYTES = 64;
const STRIPES_PER_BLOCK = 16;
const HALVES = 16;
const INITIAL_HALVES = Float64Array.from(
  [PRIME32[2], ...PRIME64.slice(0, 4), PRIME32[1], PRIME64[4], PRIME32[0]].flatMap((lane) => [
    Number(lane & 0xffffffffn),
    Number(lane >> 32n),
  ]),
);
const SCRAMBLE_PRIME = Number(PRIME32[0]);

const wrap = (value: bigint): bigint => BigInt.asUintN(64, value);
const rotate = (value: bigint, bits: bigint): bigint =>
  wrap((value << bits) | (value >> (64n - bits)));
const secret = (at: number): bigint => SECRET.getBigUint64(at, true);

/** The hash as a signed integer. Throws RangeError for fewer than 4 bytes, which no caller has. */
export function xxh3(bytes: Uint8Array): bigint {
  const input = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (bytes.length <= 8) return BigInt.asIntN(64, hashTiny(input));
  if (bytes.length <= 16) return avalanche(mixSmall(input));
  return avalanche(bytes.length <= 240 ? mixMedium(input) : mixLarge(input));
}

function avalanche(value: bigint): bigint {
  const mixed = wrap((wrap(value) ^ (wrap(value) >> 37n)) * 0x165667919e3779f9n);
  return BigInt.asIntN(64, mixed ^ (mixed >> 32n));
}

function multiplyFold(a: bigint, b: bigint): bigint {
  const product = a * b;
  return wrap(product) ^ (product >> 64n);
}

function hashTiny(input: DataView): bigint {
  const length = input.byteLength;
  const [first, last] = [input.getUint32(0, true), input.getUint32(length - 4, true)];
  let hash = (BigInt(last) + (BigInt(first) << 32n)) ^ secret(8) ^ secret(16);
  hash = wrap((hash ^ rotate(hash, 49n) ^ rotate(hash, 24n)) * 0x9fb21c651e98df25n);
  hash = wrap((hash ^ ((hash >> 35n) + BigInt(length))) * 0x9fb21c651e98df25n);
  return hash ^ (hash >> 28n);
}

function mixSmall(input: DataView): bigint {
  const low = input.getBigUint64(0, true) ^ secret(24) ^ secret(32);
  const high = input.getBigUint64(input.byteLength - 8, true) ^ secret(40) ^ secret(48);
  const swapped = input.getBigUint64(0) ^ SECRET.getBigUint64(24) ^ SECRET.getBigUint64(32);
  return BigInt(input.byteLength) + swapped + high + multiplyFold(low, high);
}

function mix16(input: DataView, at: number, secretAt: number): bigint {
  return multiplyFold(
    input.getBigUint64(at, true) ^ secret(secretAt),
    input.getBigUint64(at + 8, true) ^ secret(secretAt + 8),
  );
}

function mixMedium(input: DataView): bigint {
  const length = input.byteLength;
  let sum = BigInt(length) * PRIME64[0];
  if (length <= 128) {
    for (let i = 0; 32 * i < length; i++) {
      sum += mix16(input, 16 * i, 32 * i) + mix16(input, length - 16 * (i + 1), 32 * i + 16);
    }
    return sum;
  }
  for (let i = 0; i < 8; i++) sum += mix16(input, 16 * i, 16 * i);
  sum = avalanche(sum);
  for (let i = 8; i < length >> 4; i++) sum += mix16(input, 16 * i, 16 * (i - 8) + 3);
  return sum + mix16(input, length - 16, 119);
}

function mixLarge(input: DataView): bigint {
  const length = input.byteLength;
  const lanes = new Lanes();
  const stripes = Math.floor((length - 1) / STRIPE_BYTES);
  for (let stripe = 0; stripe < stripes; stripe++) {
    lanes.accumulate(input, stripe * STRIPE_BYTES, 8 * (stripe % STRIPES_PER_BLOCK));
    if ((stripe + 1) % STRIPES_PER_BLOCK === 0) lanes.scramble();
  }
  lanes.accumulate(input, length - STRIPE_BYTES, 121);
  const view = lanes.toView();
  let sum = BigInt(length) * PRIME64[0];
  for (let i = 0; i < 4; i++) sum += mix16(view, 16 * i, 11 + 16 * i);
  return sum;
}

/** The eight 64-bit accumulators. */
class Lanes {
  /** The low and high half of each. A block's sums are exact, so carries wait for its end. */
  readonly #halves = INITIAL_HALVES.slice();

  accumulate(input: DataView, at: number, secretAt: number): void {
    const halves = this.#halves;
    for (let i = 0; i < HALVES; i += 2) {
      const low = input.getUint32(at + 4 * i, true);
      const high = input.getUint32(at + 4 * i + 4, true);
      const a = (low ^ SECRET.getUint32(secretAt + 4 * i, true)) >>> 0;
      const b = (high ^ SECRET.getUint32(secretAt + 4 * i + 4, true)) >>> 0;
      halves[i ^ 2] = (halves[i ^ 2] as number) + low;
      halves[i ^ 3] = (halves[i ^ 3] as number) + high;
      halves[i] = (halves[i] as number) + (Math.imul(a, b) >>> 0);
      halves[i + 1] = (halves[i + 1] as number) + productHigh(a, b);
    }
  }

  scramble(): void {
    for (let i = 0; i < HALVES; i += 2) {
      const high = this.#high(i);
      const secretLow = SECRET.getUint32(128 + 4 * i, true);
      const mixedLow = ((this.#halves[i] as number) ^ (high >>> 15) ^ secretLow) >>> 0;
      const mixedHigh = high ^ SECRET.getUint32(132 + 4 * i, true);
      this.#halves[i] = Math.imul(mixedLow, SCRAMBLE_PRIME) >>> 0;
      this.#halves[i + 1] =
        productHigh(mixedLow, SCRAMBLE_PRIME) + (Math.imul(mixedHigh, SCRAMBLE_PRIME) >>> 0);
    }
  }

  /** In little-endian order. */
  toView(): DataView {
    const view = new DataView(new ArrayBuffer(STRIPE_BYTES));
    for (let i = 0; i < HALVES; i += 2) {
      view.setUint32(4 * i, this.#halves[i] as number, true);
      view.setUint32(4 * i + 4, this.#high(i), true);
    }
    return view;
  }

  /** The high half of the lane whose low half is at `i`, with the carry. */
  #high(i: number): number {
    const carry = Math.floor((this.#halves[i] as number) / 2 ** 32);
    return ((this.#halves[i + 1] as number) + carry) >>> 0;
  }
}

/** The rounding error of a * b is far below 2^32, so the high half of the product is exact. */
function productHigh(a: number, b: number): number {
  return Math.floor((a * b - (Math.imul(a, b) >>> 0)) / 2 ** 32 + 0.5);
}
