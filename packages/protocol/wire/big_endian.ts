// Big-endian integers in byte arrays. A DataView does the same, but creating one for each request
// or batch costs more than all its reads. The caller checks the bounds.

const WORD = 2 ** 32;
const INT32_MAX = 0x7fff_ffff;

export function int16At(bytes: Uint8Array, at: number): number {
  return (((bytes[at] as number) << 24) >> 16) | (bytes[at + 1] as number);
}

export function int32At(bytes: Uint8Array, at: number): number {
  return (
    ((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)
  );
}

/** Exact up to 2^53. */
export function int64At(bytes: Uint8Array, at: number): number {
  const high = int32At(bytes, at);
  const low = int32At(bytes, at + 4);
  // Without floating-point arithmetic, V8 keeps small values unboxed.
  return high === low >> 31 ? low : high * WORD + (low >>> 0);
}

export function setInt32At(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >> 24;
  bytes[at + 1] = value >> 16;
  bytes[at + 2] = value >> 8;
  bytes[at + 3] = value;
}

/** `value` must be an integer. From 2^63 on, to which the largest int64 rounds, it saturates. */
export function setInt64At(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / WORD);
  const fits = high <= INT32_MAX;
  setInt32At(bytes, at, fits ? high : INT32_MAX);
  setInt32At(bytes, at + 4, fits ? value : -1);
}
