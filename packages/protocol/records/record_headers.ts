// Reads the headers of records. Most records of a batch have headers with the same keys, so that
// their texts are made once.
//
//   count varint, for each: key (varint length, UTF-8), value (varint length, -1 null)

import { Reader } from "../wire/reader.ts";
import { SHORT_BITS, shortVarint, signed } from "./short_varint.ts";

export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** Shared by all records without headers. */
const NONE: readonly RecordHeader[] = Object.freeze([]);

/** A key that was read, and where its bytes are. */
interface KnownKey {
  readonly text: string;
  readonly at: number;
  readonly length: number;
}

export class HeaderReader {
  readonly #bytes: Uint8Array;
  /** The header keys, in order, of the last record with this many headers. */
  readonly #keys: KnownKey[] = [];

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** The headers that begin at `start`. Their lengths were checked before. */
  read(start: number): readonly RecordHeader[] {
    const bytes = this.#bytes;
    if (bytes[start] === 0) return NONE;
    const count = shortVarint(bytes, start);
    if (count === 0) return this.#readAny(start);
    const headers: RecordHeader[] = [];
    let at = start + (count >>> SHORT_BITS);
    for (let i = 0; i < signed(count); i++) {
      const keySize = shortVarint(bytes, at);
      const keyAt = at + (keySize >>> SHORT_BITS);
      const keyLength = signed(keySize);
      const valueSize = shortVarint(bytes, keyAt + keyLength);
      if (keySize === 0 || valueSize === 0) return this.#readAny(start);
      const valueAt = keyAt + keyLength + (valueSize >>> SHORT_BITS);
      const valueLength = signed(valueSize);
      at = valueLength > 0 ? valueAt + valueLength : valueAt;
      const value = valueLength < 0 ? null : bytes.subarray(valueAt, at);
      headers.push({ key: this.#key(i, keyAt, keyLength), value });
    }
    return headers;
  }

  /** Lengths that are not short take a while to read. */
  #readAny(start: number): readonly RecordHeader[] {
    const reader = new Reader(this.#bytes, start);
    const count = reader.varint();
    return Array.from({ length: count }, () => {
      const key = reader.text(reader.varint());
      const length = reader.varint();
      return { key, value: length < 0 ? null : reader.view(length) };
    });
  }

  /** The key of the header `i`. */
  #key(i: number, at: number, length: number): string {
    const known = this.#keys[i];
    if (known !== undefined && known.length === length && this.#isSame(known.at, at, length)) {
      return known.text;
    }
    const text = new Reader(this.#bytes, at).text(length);
    this.#keys[i] = { text, at, length };
    return text;
  }

  #isSame(a: number, b: number, length: number): boolean {
    const bytes = this.#bytes;
    for (let i = 0; i < length; i++) if (bytes[a + i] !== bytes[b + i]) return false;
    return true;
  }
}

/** Where short headers end that begin at `start`; 0: they are not short, or make no sense. */
export function endOfShortHeaders(bytes: Uint8Array, start: number): number {
  const count = shortVarint(bytes, start);
  if (count === 0 || signed(count) < 0) return 0;
  let at = start + (count >>> SHORT_BITS);
  for (let left = signed(count); left > 0; left--) {
    const keySize = shortVarint(bytes, at);
    if (keySize === 0 || signed(keySize) < 0) return 0;
    at += (keySize >>> SHORT_BITS) + signed(keySize);
    const valueSize = shortVarint(bytes, at);
    if (valueSize === 0 || signed(valueSize) < -1) return 0;
    at += (valueSize >>> SHORT_BITS) + Math.max(0, signed(valueSize));
  }
  return at;
}
