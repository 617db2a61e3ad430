// Records as compaction handles them: their headers stay as they are encoded. Which of them stay.

import type { WallTime } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { RecordCursor } from "@odradek/protocol/records/record";
import { Writer } from "@odradek/protocol/wire/writer";
import type { KeyOffsets } from "./key_offsets.ts";
import { hasHorizonPassed } from "./range.ts";

export interface CleanTerms extends WallTime {
  readonly keys: KeyOffsets;
  readonly deleteRetentionMs: number;
  /** Set if earlier segments were skipped, so the values that tombstones delete may still exist. */
  readonly keepsTombstones?: boolean;
  /** As `CompactContext.suspendsExpiry`. */
  readonly suspendsExpiry?: boolean;
}

/** Whether a batch's tombstones, or its marker, may be removed. */
export function isExpired({ deleteHorizonMs }: Batch, terms: CleanTerms): boolean {
  if (terms.suspendsExpiry || deleteHorizonMs === undefined) return false;
  return hasHorizonPassed(deleteHorizonMs, terms.deleteRetentionMs, terms);
}

export interface RawRecord {
  readonly offsetDelta: number;
  readonly timestamp: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headerBytes: Uint8Array;
}

/** `records`: of the batch, whole ones back to back. */
export function rawRecords({ baseTimestamp }: Batch, records: Uint8Array): RawRecord[] {
  const raw: RawRecord[] = [];
  for (const cursor = new RecordCursor(records); !cursor.isAtEnd;) {
    cursor.next();
    const { offsetDelta, key, value, headerBytes } = cursor;
    const timestamp = baseTimestamp + cursor.timestampDelta;
    raw.push({ offsetDelta, timestamp, key, value, headerBytes });
  }
  return raw;
}

export function encodeRecords(records: readonly RawRecord[], baseTimestamp: number): Uint8Array {
  const writer = new Writer(1024);
  for (const record of records) {
    const body = encodeRecord(record, record.timestamp - baseTimestamp);
    writer.varint(body.length);
    writer.copy(body);
  }
  return writer.finishWhole();
}

function encodeRecord(record: RawRecord, timestampDelta: number): Uint8Array {
  const writer = new Writer(128);
  writer.int8(0);
  writer.varlong(BigInt(timestampDelta));
  writer.varint(record.offsetDelta);
  for (const bytes of [record.key, record.value]) {
    writer.varint(bytes === null ? -1 : bytes.length);
    if (bytes !== null) writer.copy(bytes);
  }
  writer.copy(record.headerBytes);
  return writer.finishWhole();
}

/** Decides of each record of a batch whether it stays, and sums up what does. */
export class Sieve {
  readonly #terms: CleanTerms;
  readonly #baseOffset: number;
  readonly #areTombstonesOver: boolean;
  keptCount = 0;
  keepsTombstone = false;
  /** The first timestamp among the retained records. */
  firstTimestamp: number | undefined;
  maxTimestamp = -1;

  constructor(batch: Batch, terms: CleanTerms) {
    this.#terms = terms;
    this.#baseOffset = batch.baseOffset;
    this.#areTombstonesOver = !terms.keepsTombstones && isExpired(batch, terms);
  }

  /** `value`: null, or anything. */
  keeps({ offsetDelta, timestamp, key, value }: Omit<RawRecord, "headerBytes">): boolean {
    const { keys } = this.#terms;
    const offset = this.#baseOffset + offsetDelta;
    const isBeyond = offset >= keys.endOffset;
    const isKept =
      isBeyond ||
      (key !== null && keys.isLast(key, offset) && !(value === null && this.#areTombstonesOver));
    if (!isKept) return false;
    this.keptCount++;
    this.keepsTombstone ||= value === null;
    this.firstTimestamp ??= timestamp;
    if (timestamp > this.maxTimestamp) this.maxTimestamp = timestamp;
    return true;
  }
}
