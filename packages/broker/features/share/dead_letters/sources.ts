// Reads the keys and values that dead letters copy from the source partition.

import { Fault } from "@odradek/base";
import { JOB_HEADERS } from "@odradek/protocol/queues/names";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { readLargeBatch } from "@odradek/protocol/records/large_batch";
import type { LargeRecord } from "@odradek/protocol/records/large_record";
import {
  RecordCursor,
  type RecordHeader,
  smallRecordBytes,
} from "@odradek/protocol/records/record";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { ReadableLog } from "../../../replica/reading/log_reader.ts";
import type { DeadLetterDestination } from "./destination.ts";

export interface SourceOptions
  extends Pick<DeadLetterDestination, "bytesMax" | "decompressedBytesMax"> {
  /** Whether the source is a queue's due topic, which is trimmed before a letter can be resent. */
  readonly copiesHeaders: boolean;
}

export interface SourceContent {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
  /** The compression codec of its batch. */
  readonly codec: number;
}

/** The content of a record, or why a dead letter cannot have it. */
export type SourceRecord = SourceContent | "no longer in the log" | "too large" | "corrupt";

/** Decoded headers take many times their size. */
const HEADER_BYTES_MAX = 64 * 1024;
/** A resent job gets all its attempts again. */
const COUNT_HEADERS: ReadonlySet<string> = new Set([JOB_HEADERS.failures, JOB_HEADERS.passes]);

/**
 * Returns the records at the first of `offsets`, which ascend: at least one, and no more once their
 * size reaches `bytesMax`. Throws Fault if the disk fails, and Refusal if tiered storage does.
 */
export async function readSources(
  log: ReadableLog,
  offsets: readonly number[],
  options: SourceOptions,
): Promise<readonly SourceRecord[]> {
  const reading = new SourceReading(offsets, options);
  for (let offset = reading.wanted; offset !== undefined; offset = reading.wanted) {
    try {
      const batch = await batchAt(log, offset);
      if (batch !== undefined && !batch.isControl) await reading.take(batch);
      reading.skipTo(batch?.nextOffset ?? offset + 1, "no longer in the log");
    } catch (error) {
      // Consumers fail on a corrupt record too, so that it is a likely dead letter.
      const isCorrupt =
        error instanceof Malformed ||
        (error instanceof Fault && error.kind === "corrupt") ||
        (error instanceof Refusal && error.error === "CORRUPT_MESSAGE");
      if (!isCorrupt) throw error;
      reading.skipTo(offset + 1, "corrupt");
    }
  }
  return reading.found;
}

/** A copy of the first batch that ends at or after the offset. */
async function batchAt(log: ReadableLog, offset: number): Promise<Batch | undefined> {
  if (offset < log.logStartOffset || offset >= log.endOffset) return undefined;
  const { lease } = await log.read({ offset, upTo: log.endOffset, bytesMax: 1, minOneBatch: true });
  if (lease === undefined) return undefined;
  try {
    for (const batch of readBatches(new Uint8Array(lease.bytes))) {
      if (batch.nextOffset <= offset) continue;
      if (!batch.isCrcValid()) throw new Malformed("Cannot read batch: CRC mismatch");
      return batch;
    }
    return undefined;
  } finally {
    lease.release();
  }
}

class SourceReading {
  readonly found: SourceRecord[] = [];
  readonly #offsets: readonly number[];
  readonly #bytesMax: number;
  readonly #recordBytesMax: number;
  readonly #copiesHeaders: boolean;
  #bytes = 0;

  constructor(offsets: readonly number[], options: SourceOptions) {
    const { bytesMax, decompressedBytesMax } = options;
    this.#copiesHeaders = options.copiesHeaders;
    this.#offsets = offsets;
    this.#bytesMax = bytesMax;
    this.#recordBytesMax = Math.max(bytesMax, decompressedBytesMax);
  }

  /** The next offset to read; undefined: the reading is complete. */
  get wanted(): number | undefined {
    const isFull = this.found.length > 0 && this.#bytes >= this.#bytesMax;
    return isFull ? undefined : this.#offsets[this.found.length];
  }

  /** Gives up on the wanted offsets below `end`. */
  skipTo(end: number, why: SourceRecord): void {
    while ((this.wanted ?? end) < end) this.found.push(why);
  }

  async take(batch: Batch): Promise<void> {
    const small = smallRecordBytes(batch);
    for await (const some of small === undefined ? readLargeBatch(batch) : [small]) {
      if (some instanceof Uint8Array) this.#takeRecords(batch, some);
      else await this.#takeLarge(batch, some);
      if ((this.wanted ?? batch.nextOffset) >= batch.nextOffset) return;
    }
  }

  #takeRecords({ baseOffset, codec }: Batch, records: Uint8Array): void {
    for (const cursor = new RecordCursor(records); !cursor.isAtEnd;) {
      cursor.next();
      if (!this.#reach(baseOffset + cursor.offsetDelta)) continue;
      // Copies, so that a few small records do not keep large batches in memory.
      const { key, value } = cursor;
      this.found.push({
        key: key && new Uint8Array(key),
        value: value && new Uint8Array(value),
        headers: this.#copiesHeaders ? jobHeadersAt(cursor) : [],
        codec,
      });
      this.#bytes += cursor.sizeBytes;
    }
  }

  /** Holds no more of a decompressed record in memory than the dead-letter topic accepts. */
  async #takeLarge(batch: Batch, record: LargeRecord): Promise<void> {
    if (!this.#reach(batch.baseOffset + record.offsetDelta)) return;
    const parts: Uint8Array[] = [];
    let bytes = 0;
    for await (const part of record.parts()) {
      bytes += part.length;
      if (bytes <= this.#recordBytesMax) parts.push(part);
    }
    if (bytes > this.#recordBytesMax) this.found.push("too large");
    else this.#takeRecords(batch, Buffer.concat(parts));
  }

  /** Advances to a record's offset. Returns whether the record is wanted. */
  #reach(offset: number): boolean {
    this.skipTo(offset, "no longer in the log");
    return this.wanted === offset;
  }
}

function jobHeadersAt(cursor: RecordCursor): RecordHeader[] {
  if (cursor.headerBytes.length > HEADER_BYTES_MAX) return [];
  return cursor
    .headers()
    .filter(({ key }) => !COUNT_HEADERS.has(key) && !key.startsWith("__dlq."))
    .map(({ key, value }) => ({ key, value: value && new Uint8Array(value) }));
}
