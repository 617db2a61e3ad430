// Records as compaction handles them: their headers stay as they are encoded. Which of them stay.

import { saturatedInt64, type WallTime } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { RecordCursor } from "@odradek/protocol/records/record";
import { Reader } from "@odradek/protocol/wire/reader";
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

/** What decides whether a record stays. */
export interface SievedRecord {
  readonly offsetDelta: number;
  readonly timestampDelta: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
}

/** What to add to a batch's timestamp deltas if its base timestamp becomes `baseTimestamp`. */
export function timestampShift(batch: Batch, baseTimestamp: number): bigint {
  return batch.exactBaseTimestamp - saturatedInt64(baseTimestamp);
}

/** Copies the records at `positions`. The shift is exact, also for timestamps above 2^53. */
export function copyRecords(
  records: Uint8Array,
  positions: readonly number[],
  shift: bigint,
): Uint8Array {
  const writer = new Writer(1024);
  for (const position of positions) {
    const reader = new Reader(records, position);
    const size = reader.varint();
    const end = reader.position + size;
    reader.skip(1);
    const timestampDelta = BigInt.asIntN(64, reader.varlong() + shift);
    writer.varint(1 + varlongBytes(timestampDelta) + end - reader.position);
    writer.int8(0);
    writer.varlong(timestampDelta);
    writer.copy(records.subarray(reader.position, end));
  }
  return writer.finishWhole();
}

function varlongBytes(value: bigint): number {
  let bytes = 1;
  for (let rest = (value < 0n ? ~value : value) >> 6n; rest > 0n; rest >>= 7n) bytes++;
  return bytes;
}

/** Decides of each record of a batch whether it stays, and sums up what does. */
export class Sieve {
  readonly #terms: CleanTerms;
  readonly #baseOffset: number;
  readonly #baseTimestamp: number;
  readonly #areTombstonesOver: boolean;
  keptCount = 0;
  keepsTombstone = false;
  /** The first timestamp among the retained records. */
  firstTimestamp: number | undefined;
  maxTimestamp = -1;

  constructor(batch: Batch, terms: CleanTerms) {
    this.#terms = terms;
    this.#baseOffset = batch.baseOffset;
    this.#baseTimestamp = batch.baseTimestamp;
    this.#areTombstonesOver = !terms.keepsTombstones && isExpired(batch, terms);
  }

  /** The positions of the records that stay. An object for each would take 400 bytes. */
  keptPositions(records: Uint8Array): number[] {
    const positions: number[] = [];
    const cursor = new RecordCursor(records);
    for (let position = 0; !cursor.isAtEnd; position += cursor.sizeBytes) {
      cursor.next();
      if (this.keeps(cursor)) positions.push(position);
    }
    return positions;
  }

  /** It matters only whether `value` is null. */
  keeps({ offsetDelta, timestampDelta, key, value }: SievedRecord): boolean {
    const { keys } = this.#terms;
    const offset = this.#baseOffset + offsetDelta;
    const isBeyond = offset >= keys.endOffset;
    const isKept =
      isBeyond ||
      (key !== null && keys.isLast(key, offset) && !(value === null && this.#areTombstonesOver));
    if (!isKept) return false;
    this.keptCount++;
    this.keepsTombstone ||= value === null;
    const timestamp = this.#baseTimestamp + timestampDelta;
    this.firstTimestamp ??= timestamp;
    if (timestamp > this.maxTimestamp) this.maxTimestamp = timestamp;
    return true;
  }
}
