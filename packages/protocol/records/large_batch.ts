// The records of a batch of any size, with no more than a piece of it in memory: for batches that
// unpack to more than anybody wants to hold, or may hold up others with.

import { Refusal } from "../refusal.ts";
import { Malformed } from "../wire/malformed.ts";
import { Reader } from "../wire/reader.ts";
import { LargeRecord } from "./large_record.ts";
import { plain } from "./libraries.ts";
import { Message } from "./message.ts";
import { Pieces } from "./pieces.ts";
import { RecordCursor } from "./record.ts";
import type { Batch } from "./record_batch.ts";
import { unpack } from "./unpacking.ts";

/** Larger records are not held. */
const WHOLE_BYTES_MAX = 256 * 1024;
const VARINT_BYTES_MAX = 5;

/** Whole records back to back, or one that is too large for that. */
export type SomeRecords = Uint8Array | LargeRecord;

/** What cursors and large records tell of a record. */
export type RecordHead = Pick<
  RecordCursor,
  "offsetDelta" | "timestampDelta" | "hasKey" | "hasInvalidLength"
>;

/**
 * All of them. Malformed if they are not as many as the batch says, or do not decompress. Refuses
 * with INVALID_RECORD if one is larger than `bodyBytesMax`.
 */
export async function* readLargeBatch(
  batch: Batch,
  bodyBytesMax: number = Number.POSITIVE_INFINITY,
  decompress: (batch: Batch) => AsyncIterable<Uint8Array> = unpackedOf,
): AsyncGenerator<SomeRecords> {
  const pieces = new Pieces(batch instanceof Message ? [batch.records] : decompress(batch));
  try {
    for (let left = batch.recordCount; left > 0;) {
      const ready = await pieces.ready();
      const { bytes, count } = wholeRecords(ready, { countMax: left, bodyBytesMax });
      left -= Math.max(1, count);
      if (count > 0) yield pieces.take(bytes);
      else yield* nextRecord(pieces, bodyBytesMax);
    }
    if ((await pieces.ready()).length > 0) {
      throw new Malformed("Cannot read batch: bytes are left after the last record");
    }
  } finally {
    await pieces.close();
  }
}

function unpackedOf({ codec, payload }: Batch): AsyncIterable<Uint8Array> {
  return unpack(codec, payload);
}

/** One that goes on in the next piece. */
async function* nextRecord(pieces: Pieces, bodyBytesMax: number): AsyncGenerator<SomeRecords> {
  const size = await pieces.varint();
  const bodyBytes = checked(new Reader(size).varint(), bodyBytesMax);
  if (bodyBytes <= WHOLE_BYTES_MAX) {
    return yield plain(Buffer.concat([size, await pieces.whole(bodyBytes)]));
  }
  const record = await LargeRecord.read(pieces, bodyBytes);
  yield record;
  await record.finish();
}

interface Bounds {
  readonly countMax: number;
  readonly bodyBytesMax: number;
}

/** How many end within the bytes, and where the last of them does. */
function wholeRecords(ready: Uint8Array, { countMax, bodyBytesMax }: Bounds) {
  const reader = new Reader(ready);
  let bytes = 0;
  let count = 0;
  while (count < countMax && reader.remaining >= VARINT_BYTES_MAX) {
    const size = checked(reader.varint(), bodyBytesMax);
    if (size > reader.remaining) break;
    reader.skip(size);
    bytes = reader.position;
    count++;
  }
  return { bytes, count };
}

function checked(bodyBytes: number, bodyBytesMax: number): number {
  if (bodyBytes < 0) throw new Malformed(`Cannot read record: invalid size of ${bodyBytes} bytes`);
  if (bodyBytes <= bodyBytesMax) return bodyBytes;
  const most = `max.decompressed.message.bytes of the topic is ${bodyBytesMax}`;
  throw new Refusal("INVALID_RECORD", `A record of ${bodyBytes} bytes is too large; ${most}`);
}

/** The same of records that are there in one piece. Refuses with INVALID_RECORD. */
export function checkRecordSizes(records: Uint8Array, bodyBytesMax: number): void {
  if (records.length <= bodyBytesMax) return;
  wholeRecords(records, { countMax: Number.POSITIVE_INFINITY, bodyBytesMax });
}

/** One after another: each is good until the next is asked for. */
export function* headsOf(some: SomeRecords): Generator<RecordHead> {
  if (some instanceof LargeRecord) return yield some;
  for (const cursor = new RecordCursor(some); !cursor.isAtEnd;) {
    cursor.next();
    yield cursor;
  }
}
