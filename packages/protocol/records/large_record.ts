// A record of which only the head is in memory; the rest is passed on, or over.

import { Malformed } from "../wire/malformed.ts";
import { Reader } from "../wire/reader.ts";
import { Writer } from "../wire/writer.ts";
import { plain } from "./libraries.ts";
import type { Pieces } from "./pieces.ts";

const VARINT_BYTES_MAX = 5;

export class LargeRecord {
  readonly timestampDelta: number;
  /** Not rounded above 2^53. */
  readonly exactTimestampDelta: bigint;
  readonly offsetDelta: number;
  /** As in `RecordCursor`; final once the whole record has been read. */
  hasInvalidLength = false;
  readonly #pieces: Pieces;
  /** Where it ends. */
  readonly #end: number;
  /** -1: null. */
  readonly #keyLength: number;
  #isKeyRead = false;
  /** Undefined: not read yet. */
  #valueLength: number | undefined;

  private constructor(pieces: Pieces, end: number, head: Reader) {
    this.#pieces = pieces;
    this.#end = end;
    this.exactTimestampDelta = head.varlong();
    this.timestampDelta = Number(this.exactTimestampDelta);
    this.offsetDelta = head.varint();
    this.#keyLength = head.varint();
  }

  /** `bodyBytes`: without its length, which was read. */
  static async read(pieces: Pieces, bodyBytes: number): Promise<LargeRecord> {
    const end = pieces.position + bodyBytes;
    await pieces.whole(1);
    const head = [await pieces.varint(), await pieces.varint(), await pieces.varint()];
    return new LargeRecord(pieces, end, new Reader(Buffer.concat(head)));
  }

  get hasKey(): boolean {
    return this.#keyLength >= 0;
  }

  /** To be asked for once, and before anything that follows it. */
  async key(): Promise<Uint8Array | null> {
    this.#isKeyRead = true;
    return this.#keyLength < 0 ? null : await this.#pieces.whole(this.#keyLength);
  }

  /** After `key`. */
  async hasValue(): Promise<boolean> {
    this.#valueLength = new Reader(await this.#pieces.varint()).varint();
    return this.#valueLength >= 0;
  }

  /** All of it, with its length, unless something of it was read. Malformed if it is no record. */
  async *parts(
    timestampDelta: bigint = this.exactTimestampDelta,
    offsetDelta: number = this.offsetDelta,
  ): AsyncGenerator<Uint8Array> {
    const head = new Writer(64);
    head.int8(0);
    head.varlong(timestampDelta);
    head.varint(offsetDelta);
    head.varint(this.#keyLength);
    const size = new Writer(16);
    size.varint(head.length + this.#left);
    yield size.finishWhole();
    yield head.finishWhole();
    yield* this.#content();
  }

  /** As `parts`, in one piece: for who wants the record however large it is. */
  async whole(): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    for await (const part of this.parts()) parts.push(part);
    return plain(Buffer.concat(parts));
  }

  /** Passes over what was not read. Malformed if it is no record. */
  async finish(): Promise<void> {
    if (this.#left > 0) for await (const part of this.#content()) void part;
  }

  get #left(): number {
    return this.#end - this.#pieces.position;
  }

  /** Key, value and headers. */
  async *#content(): AsyncGenerator<Uint8Array> {
    if (!this.#isKeyRead) yield* this.#field(this.#keyLength);
    yield* this.#valueLength === undefined ? this.#sizedField() : this.#field(this.#valueLength);
    const count = yield* this.#varint();
    for (let left = count; left > 0;) {
      const ready = (await this.#pieces.ready()).subarray(0, this.#left);
      const { bytes, count: whole } = wholeHeaders(ready, left);
      left -= Math.max(1, whole);
      if (whole > 0) yield this.#pieces.take(bytes);
      else {
        yield* this.#sizedField({ isHeaderKey: true });
        yield* this.#sizedField();
      }
    }
    if (count < 0 || this.#left !== 0) {
      throw new Malformed(`Cannot read record: ${count} headers, ${this.#left} bytes left`);
    }
  }

  async *#varint(): AsyncGenerator<Uint8Array, number> {
    if (this.#left <= 0) throw new Malformed("Cannot read record: it is truncated");
    const bytes = await this.#pieces.varint();
    yield bytes;
    return new Reader(bytes).varint();
  }

  async *#sizedField({ isHeaderKey = false } = {}): AsyncGenerator<Uint8Array> {
    const length = yield* this.#varint();
    if (isHeaderKey) checkHeaderKey(length);
    yield* this.#field(length);
  }

  async *#field(length: number): AsyncGenerator<Uint8Array> {
    if (length > this.#left) {
      throw new Malformed(`Cannot read record: ${length} bytes, ${this.#left} left`);
    }
    this.hasInvalidLength ||= length < -1;
    if (length > 0) yield* this.#pieces.parts(length);
  }
}

/** How many end within the bytes, and where the last of them does. */
function wholeHeaders(ready: Uint8Array, countMax: number) {
  const reader = new Reader(ready);
  let bytes = 0;
  let count = 0;
  while (count < countMax && skipField(reader, checkHeaderKey) && skipField(reader)) {
    bytes = reader.position;
    count++;
  }
  return { bytes, count };
}

/** False: the field continues in the next piece, or its length is invalid. */
function skipField(reader: Reader, check?: (length: number) => void): boolean {
  if (reader.remaining < VARINT_BYTES_MAX) return false;
  const length = reader.varint();
  check?.(length);
  if (length > reader.remaining || length < -1) return false;
  if (length > 0) reader.skip(length);
  return true;
}

function checkHeaderKey(length: number): void {
  if (length < 0) throw new Malformed("Cannot read record: a header without a key");
}
