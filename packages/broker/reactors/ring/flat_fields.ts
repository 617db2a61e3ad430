// Fields that lie one behind the other, as the hot frames have them: no names, no types, both sides
// know the order. Texts that come again and again, topic ids above all, go over once and are a
// number from then on; so frames must be read in the order in which they were written.

import type { Uuid } from "@odradek/base";

/** Texts that both sides remember. The oldest one makes way for a new one. */
const KNOWN_MAX = 4096;
const UNKNOWN = 0xffff;
/** From here on a copy by the system beats one by V8, which takes care with shared memory. */
const LONG_BYTES = 1024;

export class FlatWriter {
  #bytes = Buffer.alloc(0);
  #view: DataView = new DataView(new ArrayBuffer(0));
  readonly #known = new Map<string, number>();
  readonly #texts: string[] = [];
  #nextText = 0;
  /** Where the next field goes. */
  at = 0;

  into(buffer: ArrayBufferLike, at: number): void {
    this.at = at;
    if (this.#view.buffer === buffer) return;
    this.#bytes = Buffer.from(buffer as ArrayBuffer);
    this.#view = new DataView(buffer);
  }

  byte(value: number): void {
    this.#view.setUint8(this.at, value);
    this.at += 1;
  }

  /** An int32. */
  int(value: number): void {
    this.#view.setInt32(this.at, value, true);
    this.at += 4;
  }

  /** Any number. */
  number(value: number): void {
    this.#view.setFloat64(this.at, value, true);
    this.at += 8;
  }

  bytes(value: Uint8Array): void {
    this.int(value.length);
    if (value.length < LONG_BYTES) this.#bytes.set(value, this.at);
    else Buffer.prototype.copy.call(value, this.#bytes, this.at);
    this.at += value.length;
  }

  /** Takes `textBytes`. */
  text(value: string): void {
    const length = this.#bytes.write(value, this.at + 4);
    this.int(length);
    this.at += length;
  }

  /** A text that comes again. Takes `knownBytes`. */
  known(value: string): void {
    const number = this.#known.get(value);
    if (number !== undefined) {
      this.#view.setUint16(this.at, number, true);
      this.at += 2;
      return;
    }
    this.#view.setUint16(this.at, UNKNOWN, true);
    this.at += 2;
    this.text(value);
    const place = this.#nextText;
    const oldest = this.#texts[place];
    if (oldest !== undefined) this.#known.delete(oldest);
    this.#texts[place] = value;
    this.#known.set(value, place);
    this.#nextText = (place + 1) % KNOWN_MAX;
  }
}

/** At most. */
export function textBytes(value: string): number {
  return 4 + 3 * value.length;
}

/** At most. */
export function knownBytes(value: string): number {
  return 2 + textBytes(value);
}

/** The maximum encoded size of a topic id. */
export const TOPIC_BYTES = knownBytes("x".repeat(22));

export class FlatReader {
  #buffer: ArrayBufferLike = new ArrayBuffer(0);
  #bytes = Buffer.alloc(0);
  #view: DataView = new DataView(this.#buffer);
  readonly #texts: string[] = [];
  #nextText = 0;
  /** Where the next field lies. */
  at = 0;

  from(buffer: ArrayBufferLike, at: number): void {
    this.at = at;
    if (this.#buffer === buffer) return;
    this.#buffer = buffer;
    this.#bytes = Buffer.from(buffer as ArrayBuffer);
    this.#view = new DataView(buffer);
  }

  byte(): number {
    const value = this.#view.getUint8(this.at);
    this.at += 1;
    return value;
  }

  int(): number {
    const value = this.#view.getInt32(this.at, true);
    this.at += 4;
    return value;
  }

  number(): number {
    const value = this.#view.getFloat64(this.at, true);
    this.at += 8;
    return value;
  }

  /** As they lie there: good until the frame is given back. */
  bytes(): Uint8Array {
    const length = this.int();
    const value = new Uint8Array(this.#buffer, this.at, length);
    this.at += length;
    return value;
  }

  text(): string {
    const length = this.int();
    const value = this.#bytes.toString("utf8", this.at, this.at + length);
    this.at += length;
    return value;
  }

  known(): string {
    const number = this.#view.getUint16(this.at, true);
    this.at += 2;
    if (number !== UNKNOWN) return this.#texts[number] as string;
    const value = this.text();
    this.#texts[this.#nextText] = value;
    this.#nextText = (this.#nextText + 1) % KNOWN_MAX;
    return value;
  }

  topicId(): Uuid {
    return this.known() as Uuid;
  }
}
