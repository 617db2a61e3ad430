// A queue of the records that a call of `sendAll` has taken over while it waits. Most are packed
// into shared arrays: objects for each would survive garbage collections, and double the CPU time.

import type { Content } from "../../serdes/content.ts";
import type { HeaderContent } from "../record.ts";
import { OutgoingRecord } from "./outgoing_record.ts";

const FIRST_SEGMENT_BYTES = 2048;
const SEGMENT_BYTES_MAX = 256 * 1024;
const SEGMENT_FIELDS_MAX = 8192;
const NO_HEADERS: readonly HeaderContent[] = [];

/**
 * A record is one field, itself, or these: index, timestamp, partition, key, value, header count,
 * and the key and value of each header. A number in place of a Content is a length in `bytes`.
 */
type Field = OutgoingRecord | string | number | null | undefined;

class Segment {
  readonly fields: Field[] = [];
  readonly bytes: Uint8Array;
  writtenBytes = 0;
  next: Segment | undefined;

  constructor(capacity: number) {
    this.bytes = new Uint8Array(capacity);
  }

  write(content: Content): void {
    if (content === null || typeof content === "string") return void this.fields.push(content);
    this.bytes.set(content, this.writtenBytes);
    this.writtenBytes += content.length;
    this.fields.push(content.length);
  }
}

export class HeldRecords {
  #first = new Segment(0);
  #last = this.#first;
  /** The read positions in the first segment. */
  #fieldAt = 0;
  #byteAt = 0;
  readonly #unpacked = new OutgoingRecord();

  /** Appends the object itself, which must own its contents. */
  keep(record: OutgoingRecord): void {
    this.#segmentFor(0).fields.push(record);
  }

  /** Appends a copy of everything but `source`. The caller may reuse the object. */
  pack({ index, timestamp, partition, key, value, headers }: OutgoingRecord): void {
    let bytes = bytesOf(key) + bytesOf(value);
    for (const header of headers) bytes += bytesOf(header.value);
    const segment = this.#segmentFor(bytes);
    segment.fields.push(index, timestamp, partition);
    segment.write(key);
    segment.write(value);
    segment.fields.push(headers.length);
    for (const header of headers) {
      segment.fields.push(header.key);
      segment.write(header.value ?? null);
    }
  }

  /** Removes the first record. A packed one is valid until the next call. */
  shift(): OutgoingRecord | undefined {
    while (this.#fieldAt === this.#first.fields.length) {
      if (this.#first.next === undefined) return undefined;
      this.#first = this.#first.next;
      this.#fieldAt = 0;
      this.#byteAt = 0;
    }
    const first = this.#field();
    if (typeof first !== "number") return first as OutgoingRecord;
    const record = this.#unpacked;
    record.index = first;
    record.timestamp = this.#field() as number;
    record.partition = this.#field() as number | undefined;
    record.key = this.#content();
    record.value = this.#content();
    record.headers = this.#headers(this.#field() as number);
    return record;
  }

  #segmentFor(bytes: number): Segment {
    const last = this.#last;
    const fits = last.writtenBytes + bytes <= last.bytes.length;
    if (fits && last.fields.length < SEGMENT_FIELDS_MAX) return last;
    const usual = Math.min(SEGMENT_BYTES_MAX, Math.max(FIRST_SEGMENT_BYTES, 2 * last.writtenBytes));
    last.next = new Segment(Math.max(bytes, usual));
    this.#last = last.next;
    return last.next;
  }

  #field(): Field {
    return this.#first.fields[this.#fieldAt++];
  }

  #content(): Content {
    const field = this.#field();
    if (typeof field !== "number") return field as string | null;
    this.#byteAt += field;
    return this.#first.bytes.subarray(this.#byteAt - field, this.#byteAt);
  }

  #headers(count: number): readonly HeaderContent[] {
    if (count === 0) return NO_HEADERS;
    const headers: HeaderContent[] = [];
    while (headers.length < count) {
      headers.push({ key: this.#field() as string, value: this.#content() });
    }
    return headers;
  }
}

function bytesOf(content: Content): number {
  return typeof content === "string" ? 0 : (content?.length ?? 0);
}
