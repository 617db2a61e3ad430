// Reads the keys of records, for groups that keep the order per key. This is the only part of a
// share partition that inspects records, so it reads copies instead of mapped bytes.

import type { PartitionLog } from "@odradek/log";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { readLargeBatch } from "@odradek/protocol/records/large_batch";
import { RecordCursor, smallRecordBytes } from "@odradek/protocol/records/record";
import { crc32c } from "@odradek/protocol/wire/crc32c";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { RecordKeys } from "./state/key_order.ts";

export interface KeysRequest {
  readonly firstOffset: number;
  /** No key beyond it is returned. */
  readonly lastOffset: number;
  /** The offset below which the log is readable. */
  readonly upTo: number;
}

/** Limits the time for which one step blocks the reactor. */
const STEP_BYTES = 256 * 1024;

/** Returns the keys of at least one offset. Rejects like `PartitionLog.read`. */
export async function readKeys(
  log: Pick<PartitionLog, "read">,
  request: KeysRequest,
): Promise<RecordKeys> {
  const { firstOffset, upTo } = request;
  const read = { offset: firstOffset, upTo, bytesMax: STEP_BYTES, minOneBatch: true };
  const { lease } = await log.read(read);
  const offsets: number[] = [];
  const hashes: number[] = [];
  const add = (offset: number, key: Uint8Array | null): void => {
    if (key === null || offset < firstOffset || offset > request.lastOffset) return;
    offsets.push(offset);
    hashes.push(crc32c(key) | 0);
  };
  let lastOffset = upTo - 1;
  let decodedBytes = 0;
  try {
    for (const batch of readBatches(lease?.bytes ?? new Uint8Array(0))) {
      const decoded = batch.isControl ? 0 : visitKeys(batch, add);
      decodedBytes += typeof decoded === "number" ? decoded : await decoded;
      lastOffset = Math.max(firstOffset, batch.lastOffset);
      if (lastOffset >= request.lastOffset || decodedBytes >= STEP_BYTES) break;
    }
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  } finally {
    lease?.release();
  }
  return { firstOffset, lastOffset: Math.min(lastOffset, request.lastOffset), offsets, hashes };
}

type KeyVisitor = (offset: number, key: Uint8Array | null) => void;

/**
 * Returns the decompressed size. Records that cannot be decoded count as having no key: they reach
 * a consumer, which can reject them, instead of blocking the partition.
 */
function visitKeys(batch: Batch, visit: KeyVisitor): number | Promise<number> {
  try {
    const records = smallRecordBytes(batch);
    if (records === undefined) return visitLargeBatch(batch, visit);
    visitRecords(records, batch.baseOffset, visit);
    return records.length;
  } catch (error) {
    if (error instanceof Malformed) return STEP_BYTES;
    throw error;
  }
}

async function visitLargeBatch(batch: Batch, visit: KeyVisitor): Promise<number> {
  try {
    for await (const some of readLargeBatch(batch)) {
      if (some instanceof Uint8Array) visitRecords(some, batch.baseOffset, visit);
      else visit(batch.baseOffset + some.offsetDelta, await some.key());
    }
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  }
  return STEP_BYTES;
}

function visitRecords(records: Uint8Array, baseOffset: number, visit: KeyVisitor): void {
  for (const cursor = new RecordCursor(records); !cursor.isAtEnd;) {
    cursor.next();
    visit(baseOffset + cursor.offsetDelta, cursor.key);
  }
}
