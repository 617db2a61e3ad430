// Splits fetched records into batches of a limited size, without copying or decoding them.

import { RecordCursor } from "@odradek/protocol/records/record";
import { SHORT_BITS, shortVarint, signed } from "@odradek/protocol/records/short_varint";
import { RawRecords } from "./raw_records.ts";
import type { UnpackedBatch } from "./record_walk.ts";

/** Each result starts where the previous one ends. Throws Malformed for inconsistent lengths. */
export function* limitedRecords(whole: RawRecords, maxRecords: number): Generator<RawRecords> {
  const { topic, partition } = whole;
  let { firstOffset } = whole;
  let parts: UnpackedBatch[] = [];
  let free = maxRecords;
  const take = (nextOffset: number, leaderEpoch: number): RawRecords => {
    const lag = whole.nextOffset + whole.lag - nextOffset;
    const range = { topic, partition, firstOffset, nextOffset, leaderEpoch, lag };
    const records = new RawRecords(range, parts);
    firstOffset = nextOffset;
    parts = [];
    free = maxRecords;
    return records;
  };
  for (const fetched of whole.batches) {
    let rest = trimmed(fetched, whole.firstOffset);
    if (rest.count === 0) continue;
    const last = parts.at(-1)?.batch;
    if (free === 0 && last !== undefined) yield take(last.nextOffset, last.leaderEpoch);
    while (rest.count > free) {
      const { batch, records, count } = rest;
      const at = positionAfter(records, free);
      parts.push({ batch, records: records.subarray(0, at), count: free, isTrimmed: true });
      rest = { batch, records: records.subarray(at), count: count - free, isTrimmed: true };
      yield take(batch.baseOffset + firstOf(rest.records).offsetDelta, batch.leaderEpoch);
    }
    parts.push(rest);
    free -= rest.count;
  }
  yield take(whole.nextOffset, whole.leaderEpoch);
}

/** Omits the records at or after `endOffset`, which is the boundary of a record batch. */
export function recordsBefore(whole: RawRecords, endOffset: number): RawRecords {
  if (whole.nextOffset <= endOffset) return whole;
  const batches = whole.batches.filter(({ batch }) => batch.baseOffset < endOffset);
  const lag = whole.nextOffset + whole.lag - endOffset;
  return new RawRecords({ ...whole, nextOffset: endOffset, lag }, batches);
}

/** Drops the records before `firstOffset`: brokers return whole batches. */
function trimmed(fetched: UnpackedBatch, firstOffset: number): UnpackedBatch {
  const { batch, records } = fetched;
  if (batch.baseOffset >= firstOffset) return fetched;
  const cursor = new RecordCursor(records);
  let { count } = fetched;
  let at = 0;
  for (; count > 0; count--) {
    cursor.next();
    if (batch.baseOffset + cursor.offsetDelta >= firstOffset) break;
    at += cursor.sizeBytes;
  }
  return { batch, records: records.subarray(at), count, isTrimmed: true };
}

/** The byte position after `count` records. Reads only their length prefixes. */
function positionAfter(records: Uint8Array, count: number): number {
  let at = 0;
  for (let i = 0; i < count; i++) {
    const prefix = shortVarint(records, at);
    const size = signed(prefix);
    // The cursor reads long prefixes, and rejects invalid ones.
    at += size > 0 ? (prefix >>> SHORT_BITS) + size : firstOf(records.subarray(at)).sizeBytes;
  }
  return at;
}

function firstOf(records: Uint8Array): RecordCursor {
  const cursor = new RecordCursor(records);
  cursor.next();
  return cursor;
}
