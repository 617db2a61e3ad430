// Compares the three indexes of a segment with its batches, in one pass. An index is valid if its
// lookups give correct results: Kafka's versions and settings differ in which entries they write.

import { type Batch, NO_TIMESTAMP } from "@odradek/protocol/records/batch";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { readMarker } from "../producers/markers.ts";
import { OFFSET_ENTRY_BYTES } from "../segments/offset_index.ts";
import { TIME_ENTRY_BYTES } from "../segments/time_index.ts";
import { type AbortedTransaction, decodeAborted } from "../segments/transaction_index.ts";

export interface IndexAudit {
  /** Called for each batch of the segment, in order. */
  add(batch: Batch, position: number): void;
  /** Called after the last batch. */
  isValid(): boolean;
}

/** Each entry must name the start of a batch, and no earlier batch may contain its offset. */
export class OffsetIndexAudit implements IndexAudit {
  readonly #view: DataView;
  readonly #baseOffset: number;
  #at = 0;
  #previousOffset = -1;
  #nextOffset: number;
  #isValid = true;

  constructor(bytes: Uint8Array, baseOffset: number) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#baseOffset = baseOffset;
    this.#nextOffset = baseOffset;
  }

  /** The positions that the entries name, which are candidates for the start of a batch. */
  *positions(): Generator<number> {
    for (let at = 0; at + OFFSET_ENTRY_BYTES <= this.#view.byteLength; at += OFFSET_ENTRY_BYTES) {
      yield this.#view.getInt32(at + 4);
    }
  }

  add(batch: Batch, position: number): void {
    const view = this.#view;
    const hasEntry = this.#at + OFFSET_ENTRY_BYTES <= view.byteLength;
    if (hasEntry && view.getInt32(this.#at + 4) === position) {
      const offset = this.#baseOffset + view.getInt32(this.#at);
      if (offset < this.#nextOffset || offset <= this.#previousOffset) this.#isValid = false;
      this.#previousOffset = offset;
      this.#at += OFFSET_ENTRY_BYTES;
    }
    this.#nextOffset = batch.nextOffset;
  }

  isValid(): boolean {
    const isExhausted = this.#at === this.#view.byteLength;
    return this.#isValid && isExhausted && this.#previousOffset < this.#nextOffset;
  }
}

/**
 * Each entry must have the largest timestamp up to its offset, the last one that of the segment.
 */
export class TimeIndexAudit implements IndexAudit {
  readonly #view: DataView;
  readonly #baseOffset: number;
  #at = 0;
  #largestMs = NO_TIMESTAMP;
  #indexedMs = NO_TIMESTAMP;
  #isValid = true;

  constructor(bytes: Uint8Array, baseOffset: number) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#baseOffset = baseOffset;
  }

  add(batch: Batch): void {
    const view = this.#view;
    const beforeMs = this.#largestMs;
    this.#largestMs = Math.max(beforeMs, batch.maxTimestamp);
    if (this.#at + TIME_ENTRY_BYTES > view.byteLength) return;
    if (this.#baseOffset + view.getInt32(this.#at + 8) > batch.lastOffset) return;
    this.#indexedMs = Number(view.getBigInt64(this.#at));
    if (this.#indexedMs !== this.#largestMs || this.#indexedMs <= beforeMs) this.#isValid = false;
    this.#at += TIME_ENTRY_BYTES;
  }

  isValid(): boolean {
    const isExhausted = this.#at === this.#view.byteLength;
    return this.#isValid && isExhausted && this.#indexedMs === this.#largestMs;
  }
}

/**
 * Each entry must name an abort marker, and each aborted record of the segment must be covered by
 * an entry. The first offset of a transaction that began in an earlier segment is not verified.
 */
export class TransactionIndexAudit implements IndexAudit {
  readonly #entries: readonly AbortedTransaction[];
  /** Per producer id: the offset of the first record of its open transaction in this segment. */
  readonly #firstOffsets = new Map<number, number>();
  /** Per producer id: the offset of its latest commit marker that ended records. */
  readonly #commits = new Map<number, number>();
  #next = 0;
  #isValid = true;

  constructor(bytes: Uint8Array) {
    try {
      this.#entries = decodeAborted(bytes);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      this.#entries = [];
      this.#isValid = false;
    }
  }

  add(batch: Batch): void {
    if (!batch.isTransactional || batch.recordCount === 0) return;
    const { producerId, baseOffset } = batch;
    if (!batch.isControl) {
      if (!this.#firstOffsets.has(producerId)) this.#firstOffsets.set(producerId, baseOffset);
      return;
    }
    const marker = readMarker(batch);
    if (marker === undefined) return;
    const firstOffset = this.#firstOffsets.get(producerId);
    this.#firstOffsets.delete(producerId);
    if (!marker.isCommit) this.#aborted(producerId, { firstOffset, lastOffset: marker.offset });
    else if (firstOffset !== undefined) this.#commits.set(producerId, marker.offset);
  }

  #aborted(
    producerId: number,
    seen: { readonly firstOffset: number | undefined; readonly lastOffset: number },
  ): void {
    const entry = this.#entries[this.#next];
    if (entry?.lastOffset !== seen.lastOffset) {
      if (seen.firstOffset !== undefined) this.#isValid = false;
      return;
    }
    this.#next++;
    const coversAborted = entry.firstOffset <= (seen.firstOffset ?? seen.lastOffset);
    const coversCommitted = entry.firstOffset < (this.#commits.get(producerId) ?? -1);
    const isStable = entry.lastStableOffset >= 0 && entry.lastStableOffset <= seen.lastOffset + 1;
    if (entry.producerId !== producerId || !coversAborted || coversCommitted || !isStable) {
      this.#isValid = false;
    }
  }

  isValid(): boolean {
    return this.#isValid && this.#next === this.#entries.length;
  }
}
