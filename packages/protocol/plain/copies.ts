// Finds what a block repeats, which LZ4 and snappy write as copies. Greedy: the last place with the
// same four bytes is taken. The longer nothing repeats, the larger the steps.

const HASH_BITS = 13;
/** Both formats have two bytes for it. */
const BACK_MAX = 65_535;
/** In LZ4, the last match of a block starts at least this many bytes before its end. */
export const LAST_MATCH_MARGIN = 12;
/** An LZ4 block with a match ends with at least this many literals. */
export const LAST_LITERALS = 5;

/** The last place of four bytes, by their hash, counted from 1. */
const places = new Int32Array(1 << HASH_BITS);

/** A copy, and the bytes before it that are not copied: from `from` to `at`. */
export type TakeCopy = (from: number, at: number, back: number, length: number) => void;

/** Returns from where on nothing is copied. */
export function findCopies(bytes: Uint8Array, take: TakeCopy): number {
  places.fill(0);
  const lastBegin = bytes.length - LAST_MATCH_MARGIN;
  const lastEnd = bytes.length - LAST_LITERALS;
  let from = 0;
  for (let at = 0; at <= lastBegin;) {
    const four = fourAt(bytes, at);
    const slot = Math.imul(four, 0x9e37_79b1) >>> (32 - HASH_BITS);
    const place = (places[slot] as number) - 1;
    places[slot] = at + 1;
    const back = at - place;
    if (place < 0 || back > BACK_MAX || fourAt(bytes, place) !== four) {
      at += 1 + ((at - from) >> 6);
      continue;
    }
    let end = at + 4;
    while (end < lastEnd && bytes[end] === bytes[end - back]) end++;
    take(from, at, back, end - at);
    from = at = end;
  }
  return from;
}

function fourAt(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}
