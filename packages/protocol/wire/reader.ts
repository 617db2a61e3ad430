// Reads Kafka's primitive types from bytes. Every length is checked against what is left before
// anything is allocated; views are handed out, never copies.

import { type Uuid, uuidFromBytes, ZERO_UUID } from "@odradek/base";
import { int16At, int32At } from "./big_endian.ts";
import { Malformed } from "./malformed.ts";

const utf8 = new TextDecoder("utf-8", { ignoreBOM: true });
/** Up to here a loop over ASCII is cheaper than a call to the decoder. */
const SHORT_STRING_BYTES = 24;
/** A power of two. */
const KNOWN_STRINGS = 256;
/** By a hash of their bytes, whatever came last. */
const known: (string | undefined)[] = Array.from({ length: KNOWN_STRINGS });
/** Reused argument lists: spreading a typed array costs a view, an iterator and a list. */
const codesByLength: readonly number[][] = Array.from(
  { length: SHORT_STRING_BYTES + 1 },
  (_, length) => Array.from({ length }, () => 0),
);
/** A power of two. */
const KNOWN_UUIDS = 1024;
/** The same topics are named again and again: whatever came last, and its bytes as words. */
const knownUuids: Uuid[] = Array.from({ length: KNOWN_UUIDS }, () => ZERO_UUID);
const knownWords = new Int32Array(4 * KNOWN_UUIDS);
/** Of a varlong whose value fits into 32 bits for sure. */
const SHORT_VARINT_BYTES = 4;
/** Converts eight bytes to a bigint or a float. */
const eightBytes = new DataView(new ArrayBuffer(8));

/** Limits the contents of a message. A method throws Malformed before the excess is allocated. */
export interface ReadBudget {
  takeElements(field: string, count: number): void;
  takeString(bytes: number): void;
}

/** The name under which a budget counts tagged fields. */
export const TAGGED_FIELDS = "tagged fields";

export class Reader {
  /** Undefined for responses and stored records, which only their size limits. */
  budget: ReadBudget | undefined;
  readonly bytes: Uint8Array;
  position: number;
  readonly end: number;

  constructor(bytes: Uint8Array, position = 0, end = bytes.length) {
    this.bytes = bytes;
    this.position = position;
    this.end = end;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  int8(): number {
    return ((this.bytes[this.#take(1)] as number) << 24) >> 24;
  }

  int16(): number {
    return int16At(this.bytes, this.#take(2));
  }

  uint16(): number {
    return this.int16() & 0xffff;
  }

  int32(): number {
    return int32At(this.bytes, this.#take(4));
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  int64(): bigint {
    return this.#eightBytes().getBigInt64(0);
  }

  float64(): number {
    return this.#eightBytes().getFloat64(0);
  }

  #eightBytes(): DataView {
    const at = this.#take(8);
    eightBytes.setInt32(0, int32At(this.bytes, at));
    eightBytes.setInt32(4, int32At(this.bytes, at + 4));
    return eightBytes;
  }

  /** LEB128, at most 5 bytes, as the 32-bit integer that Kafka makes of it. */
  uvarint(): number {
    const { position } = this;
    if (position < this.end) {
      // Nearly all of them: lengths and deltas are small.
      const only = this.bytes[position] as number;
      if (only < 0x80) {
        this.position = position + 1;
        return only;
      }
    }
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.bytes[this.#take(1)] as number;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new Malformed("Cannot read varint: longer than 5 bytes");
  }

  /** Zigzag LEB128 of 32 bits. */
  varint(): number {
    const value = this.uvarint();
    return (value >>> 1) ^ -(value & 1);
  }

  /** Zigzag LEB128 of 64 bits, at most 10 bytes. */
  varlong(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.bytes[this.#take(1)] as number;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n));
    }
    throw new Malformed("Cannot read varlong: longer than 10 bytes");
  }

  /** As `varlong`, as a number: exact up to 2^53. */
  safeVarlong(): number {
    const { bytes, position } = this;
    const shortEnd = Math.min(this.end, position + SHORT_VARINT_BYTES);
    for (let at = position; at < shortEnd; at++) {
      // What a varint holds as well costs no bigint.
      if ((bytes[at] as number) < 0x80) return this.varint();
    }
    return Number(this.varlong());
  }

  uuid(): Uuid {
    const at = this.#take(16);
    const { bytes } = this;
    // Random, most of them, in every part.
    const slot = int32At(bytes, at) & (KNOWN_UUIDS - 1);
    for (let i = 0; i < 4; i++) {
      if (knownWords[4 * slot + i] !== int32At(bytes, at + 4 * i)) return this.#newUuid(at, slot);
    }
    return knownUuids[slot] as Uuid;
  }

  #newUuid(at: number, slot: number): Uuid {
    const uuid = uuidFromBytes(this.bytes.subarray(at, at + 16));
    for (let i = 0; i < 4; i++) knownWords[4 * slot + i] = int32At(this.bytes, at + 4 * i);
    knownUuids[slot] = uuid;
    return uuid;
  }

  /** A view of the next `length` bytes. */
  view(length: number): Uint8Array {
    const at = this.#take(length);
    return this.bytes.subarray(at, at + length);
  }

  /** The next `length` bytes as UTF-8; what is none reads as U+FFFD. */
  text(length: number): string {
    const at = this.#take(length);
    if (length <= SHORT_STRING_BYTES) {
      const short = this.#ascii(at, length);
      if (short !== undefined) return short;
    }
    return utf8.decode(this.bytes.subarray(at, at + length));
  }

  skip(length: number): void {
    this.#take(length);
  }

  /**
   * A string of ASCII; undefined if it is none. Clients send the same few names over and over: one
   * that is known already costs no string, and its hash is known where it is looked up.
   */
  #ascii(at: number, length: number): string | undefined {
    const { bytes } = this;
    const end = at + length;
    let hash = length;
    for (let i = at; i < end; i++) {
      const code = bytes[i] as number;
      if (code >= 0x80) return undefined;
      hash = Math.imul(hash ^ code, 0x01000193);
    }
    const place = (hash ^ (hash >>> 15)) & (KNOWN_STRINGS - 1);
    const candidate = known[place];
    if (candidate?.length === length && this.#holds(candidate, at)) return candidate;
    const codes = codesByLength[length] as number[];
    for (let i = 0; i < length; i++) codes[i] = bytes[at + i] as number;
    const text = String.fromCharCode.apply(null, codes);
    known[place] = text;
    return text;
  }

  #holds(text: string, at: number): boolean {
    for (let i = 0; i < text.length; i++) {
      if (text.charCodeAt(i) !== this.bytes[at + i]) return false;
    }
    return true;
  }

  /** Moves on and returns where it was. */
  #take(length: number): number {
    const at = this.position;
    if (length < 0 || length > this.end - at) {
      throw new Malformed(`Cannot read ${length} bytes: ${this.end - at} left`);
    }
    this.position = at + length;
    return at;
  }
}
