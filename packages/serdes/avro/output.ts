// Writes the primitives of Avro's binary encoding.

import { SchemaMismatch } from "@odradek/client";
import { DEPTH_MAX, SMALL_LONG, workAllowed } from "./input.ts";

/** Values share a buffer of this size, because allocating takes longer than encoding most. */
const CHUNK_BYTES = 16 * 1024;
/** Up to this length, a loop is faster than a call into Node.js, and the length takes one byte. */
const SHORT_STRING = 63;

/** A state of the output, to which a union returns if a branch does not fit. */
export interface Checkpoint {
  readonly length: number;
  readonly depth: number;
  readonly work: number;
}

export class AvroOutput {
  #bytes = Buffer.alloc(0);
  /** Bytes before this belong to finished values, and never change. */
  #start = 0;
  #end = 0;
  #depth = 0;
  #work = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  int(value: number): void {
    const bytes = this.#reserve(5);
    let end = this.#end;
    let zigzag = (value << 1) ^ (value >> 31);
    for (; (zigzag & ~0x7f) !== 0; zigzag >>>= 7) bytes[end++] = zigzag | 0x80;
    bytes[end] = zigzag;
    this.#end = end + 1;
  }

  long(value: number | bigint): void {
    if (typeof value === "number" && Math.abs(value) < SMALL_LONG) {
      let zigzag = value < 0 ? -2 * value - 1 : 2 * value;
      for (; zigzag >= 0x80; zigzag = Math.floor(zigzag / 128)) this.byte(zigzag | 0x80);
      this.byte(zigzag);
    } else {
      let zigzag = (BigInt(value) << 1n) ^ (BigInt(value) >> 63n);
      for (; zigzag >= 0x80n; zigzag >>= 7n) this.byte(Number(zigzag & 0x7fn) | 0x80);
      this.byte(Number(zigzag));
    }
  }

  byte(value: number): void {
    this.#reserve(1)[this.#end++] = value;
  }

  float(value: number): void {
    this.#end = this.#reserve(4).writeFloatLE(value, this.#end);
  }

  double(value: number): void {
    this.#end = this.#reserve(8).writeDoubleLE(value, this.#end);
  }

  raw(value: Uint8Array): void {
    this.#reserve(value.length).set(value, this.#end);
    this.#end += value.length;
  }

  /** Returns false if half of a surrogate pair was written as U+FFFD. */
  string(value: string): boolean {
    if (value.length <= SHORT_STRING && this.#ascii(value)) return true;
    const length = Buffer.byteLength(value);
    this.int(length);
    this.#reserve(length).write(value, this.#end);
    this.#end += length;
    return value.isWellFormed();
  }

  #ascii(value: string): boolean {
    const { length } = value;
    const bytes = this.#reserve(length + 1);
    const start = this.#end + 1;
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i);
      if (code >= 0x80) return false;
      bytes[start + i] = code;
    }
    bytes[start - 1] = length << 1;
    this.#end = start + length;
    return true;
  }

  /** `spend`, `enter` and `leave` apply the limits of AvroInput, so that it can read the value. */
  spend(work: number): void {
    this.#work += work;
  }

  enter(): void {
    if (++this.#depth > DEPTH_MAX) reject(`it is nested more than ${DEPTH_MAX} levels deep`);
  }

  leave(): void {
    this.#depth--;
  }

  checkpoint(): Checkpoint {
    return { length: this.length, depth: this.#depth, work: this.#work };
  }

  restore({ length, depth, work }: Checkpoint): void {
    this.#end = this.#start + length;
    this.#depth = depth;
    this.#work = work;
  }

  /** Returns the value, and starts the next. */
  finish(): Uint8Array {
    if (this.#work > workAllowed(this.length)) reject("it has too many values for its size");
    const value = this.#bytes.subarray(this.#start, this.#end);
    if (this.#bytes.length > CHUNK_BYTES) [this.#bytes, this.#end] = [Buffer.alloc(0), 0];
    this.#start = this.#end;
    this.#work = 0;
    return value;
  }

  /** Returns a buffer with space at `#end`, which it may change. */
  #reserve(length: number): Buffer {
    return this.#end + length <= this.#bytes.length ? this.#bytes : this.#grow(length);
  }

  #grow(length: number): Buffer {
    const larger = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, 2 * (this.length + length)));
    this.#end = this.#bytes.copy(larger, 0, this.#start, this.#end);
    this.#start = 0;
    this.#bytes = larger;
    return larger;
  }
}

function reject(message: string): never {
  throw new SchemaMismatch([{ message }]);
}

/** Undefined while in use: a getter of the value may encode another value. */
let idleOutput: AvroOutput | undefined;

export function writeValue<T>(write: (output: AvroOutput, value: T) => void, value: T): Uint8Array {
  const output = idleOutput ?? new AvroOutput();
  idleOutput = undefined;
  write(output, value);
  const bytes = output.finish();
  idleOutput = output;
  return bytes;
}
