// Reads the primitives of Avro's binary encoding: zigzag varints and little-endian floats.

import { isUtf8 } from "node:buffer";
import type { AvroRecord } from "@odradek/schemas/avro/types";
import { InvalidRecord } from "../errors.ts";

/** Twice any value below this is exact as a number. */
export const SMALL_LONG = 2 ** 52;
export const DEPTH_MAX = 1000;

/** A reusable list for each length at which a loop decodes a string faster than Node.js does. */
const CODE_LISTS = Array.from({ length: 25 }, (_, length) => Array.from({ length }, () => 0));

/** Nulls and empty records take no bytes, so the length alone does not limit the work. */
export function workAllowed(length: number): number {
  return 1_000_000 + 16 * length;
}

/** A long name makes the value's JSON larger, although it takes no bytes in the record. */
export function workOf(name: string): number {
  return 1 + (name.length >> 5);
}

export function workOfRecord({ fields }: AvroRecord): number {
  return [...fields.keys()].reduce((sum, name) => sum + workOf(name), 1);
}

/** All methods throw InvalidRecord. */
export class AvroInput {
  readonly #bytes: Buffer;
  #position = 0;
  #depth = 0;
  #workLeft: number;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#workLeft = workAllowed(bytes.length);
  }

  /** A number if that is exact, else a bigint. */
  long(): number | bigint {
    const start = this.#position;
    for (let zigzag = 0, scale = 1; scale <= SMALL_LONG; scale *= 128) {
      const byte = this.byte();
      zigzag += (byte & 0x7f) * scale;
      if (zigzag > Number.MAX_SAFE_INTEGER) break;
      if (byte < 0x80) return (zigzag & 1) === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
    }
    this.#position = start;
    for (let zigzag = 0n, shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.byte();
      zigzag |= BigInt(byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      if (zigzag >> 64n !== 0n) break;
      const value = (zigzag >> 1n) ^ -(zigzag & 1n);
      return Number.isSafeInteger(Number(value)) ? Number(value) : value;
    }
    return this.fail("a long has more than 64 bits");
  }

  int(): number {
    const byte = this.#bytes[this.#position] ?? 0x80;
    if (byte >= 0x80) return this.#largeInt();
    this.#position++;
    return (byte >> 1) ^ -(byte & 1);
  }

  #largeInt(): number {
    const value = this.long();
    return typeof value === "number" && (value | 0) === value
      ? value
      : this.fail("an int has more than 32 bits");
  }

  byte(): number {
    return this.#bytes[this.#advance(1)] as number;
  }

  float(): number {
    return this.#bytes.readFloatLE(this.#advance(4));
  }

  double(): number {
    return this.#bytes.readDoubleLE(this.#advance(8));
  }

  /** A copy, so that it does not keep the fetch response in memory. */
  bytes(length: number = this.int()): Buffer {
    return Buffer.from(this.#bytes.subarray(this.#advance(length), this.#position));
  }

  string(): string {
    const start = this.#advance(this.int());
    const end = this.#position;
    const short = end - start < CODE_LISTS.length ? asciiText(this.#bytes, start, end) : undefined;
    if (short !== undefined) return short;
    const text = this.#bytes.toString(undefined, start, end);
    const isReplaced = text.includes("\ufffd") && !isUtf8(this.#bytes.subarray(start, end));
    return isReplaced ? this.fail("a string is not valid UTF-8: read it as bytes") : text;
  }

  /** The number of items in the next block of an array or map; 0 at its end. */
  blockLength(): number {
    const count = this.int();
    // A negative count is followed by the block's size in bytes.
    if (count < 0) this.long();
    this.spend(Math.abs(count));
    return Math.abs(count);
  }

  spend(work: number): void {
    this.#workLeft -= work;
    if (this.#workLeft < 0) this.fail("it has too many values for its size");
  }

  enter(): void {
    if (++this.#depth > DEPTH_MAX) this.fail(`it is nested more than ${DEPTH_MAX} levels deep`);
  }

  leave(): void {
    this.#depth--;
  }

  /** Bytes that are left over mean that the record was written with another schema. */
  finish(): void {
    const left = this.#bytes.length - this.#position;
    if (left > 0) this.fail(`${left} bytes follow the value`);
  }

  fail(problem: string): never {
    throw new InvalidRecord(`Invalid Avro at byte ${this.#position}: ${problem}`);
  }

  /** Returns the position before. */
  #advance(length: number): number {
    const start = this.#position;
    if (length < 0 || start + length > this.#bytes.length) this.fail("the value is cut off");
    this.#position += length;
    return start;
  }
}

/** Undefined if a byte is not ASCII. */
function asciiText(bytes: Buffer, start: number, end: number): string | undefined {
  const codes = CODE_LISTS[end - start] as number[];
  for (let i = start; i < end; i++) {
    const code = bytes[i] as number;
    if (code >= 0x80) return undefined;
    codes[i - start] = code;
  }
  return String.fromCharCode(...codes);
}
