// Bytes that come piece by piece, read as if they were in one: by who cannot have all of them in
// memory.

import { Malformed } from "../wire/malformed.ts";
import { plain } from "./libraries.ts";

/** A varlong has no more. */
const VARLONG_BYTES_MAX = 10;

export class Pieces {
  readonly #source: AsyncIterator<Uint8Array> | Iterator<Uint8Array>;
  /** What has come and was not read yet. */
  #piece: Uint8Array = new Uint8Array(0);
  /** Bytes that were read. */
  position = 0;

  constructor(source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>) {
    this.#source =
      Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]();
  }

  /** What is there without waiting; empty at the end alone. */
  async ready(): Promise<Uint8Array> {
    while (this.#piece.length === 0) {
      const { value, done } = await this.#source.next();
      if (done === true) break;
      this.#piece = value;
    }
    return this.#piece;
  }

  /** So many bytes of what is ready. */
  take(length: number): Uint8Array {
    const taken = this.#piece.subarray(0, length);
    this.#piece = this.#piece.subarray(length);
    this.position += length;
    return taken;
  }

  /** The next `length` bytes as they come. Malformed if there are fewer. */
  async *parts(length: number): AsyncGenerator<Uint8Array> {
    for (let left = length; left > 0;) {
      const ready = await this.ready();
      if (ready.length === 0) throw new Malformed(`Cannot read ${left} bytes: the input has ended`);
      const part = this.take(Math.min(left, ready.length));
      left -= part.length;
      yield part;
    }
  }

  /** The next `length` bytes in one piece. Malformed if there are fewer. */
  async whole(length: number): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    for await (const part of this.parts(length)) parts.push(part);
    return parts.length === 1 ? (parts[0] as Uint8Array) : plain(Buffer.concat(parts));
  }

  /** The bytes of a varint or varlong. Malformed if it does not end. */
  async varint(): Promise<Uint8Array> {
    const bytes: number[] = [];
    do {
      const [byte] = await this.whole(1);
      bytes.push(byte as number);
    } while ((bytes.at(-1) as number) >= 0x80 && bytes.length < VARLONG_BYTES_MAX);
    return Uint8Array.from(bytes);
  }

  /** Stops the source when the reader needs no more. */
  async close(): Promise<void> {
    await this.#source.return?.(undefined);
  }
}
