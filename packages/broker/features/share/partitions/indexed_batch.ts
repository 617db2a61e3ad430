// A decompressed record batch with the position of each record, from which smaller batches are
// made. Like a compacted batch, they keep the original's offset range and producer fields.

import { Batch, BATCH_HEADER_BYTES, MAGIC } from "@odradek/protocol/records/batch";
import { RecordCursor, smallRecordBytes } from "@odradek/protocol/records/record";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { OffsetSpan } from "./state/ranges.ts";

export class IndexedBatch {
  readonly #batch: Batch;
  readonly #records: Uint8Array;
  /** Ascending. */
  readonly #offsetDeltas: number[] = [];
  /** The start of each record, and the end of the last. */
  readonly #positions = [0];

  private constructor(batch: Batch, records: Uint8Array) {
    this.#batch = batch;
    this.#records = records;
    let position = 0;
    for (const cursor = new RecordCursor(records); !cursor.isAtEnd;) {
      cursor.next();
      if (cursor.offsetDelta <= (this.#offsetDeltas.at(-1) ?? -1)) {
        throw new Malformed("The offsets of a batch are not ascending");
      }
      this.#offsetDeltas.push(cursor.offsetDelta);
      position += cursor.sizeBytes;
      this.#positions.push(position);
    }
  }

  /**
   * Undefined for an old format, a very large batch, or a corrupt one. The consumer then gets the
   * stored bytes and reports the corruption, which a new CRC would hide.
   */
  static of(bytes: Uint8Array): IndexedBatch | undefined {
    const batch = new Batch(bytes);
    if (batch.magic !== MAGIC || batch.isControl || !batch.isCrcValid()) return undefined;
    try {
      const records = smallRecordBytes(batch);
      return records && new IndexedBatch(batch, records);
    } catch (error) {
      if (error instanceof Malformed) return undefined;
      throw error;
    }
  }

  get memoryBytes(): number {
    const { bytes, codec } = this.#batch;
    const decompressedBytes = codec === 0 ? 0 : this.#records.buffer.byteLength;
    return bytes.length + decompressedBytes + 16 * this.#positions.length;
  }

  /** An uncompressed batch of these records, or the stored batch if that is smaller. */
  select(spans: readonly OffsetSpan[]): Batch {
    let recordCount = 0;
    const pieces = spans.map(({ firstOffset, lastOffset }) => {
      const [first, end] = [this.#indexFrom(firstOffset), this.#indexFrom(lastOffset + 1)];
      recordCount += end - first;
      return this.#records.subarray(this.#positions[first], this.#positions[end]);
    });
    const sizeBytes = pieces.reduce((sum, { length }) => sum + length, BATCH_HEADER_BYTES);
    if (sizeBytes >= this.#batch.sizeBytes) return this.#batch;
    return this.#batch.withUncompressed(pieces, recordCount);
  }

  /** The index of the first record at or after an offset. */
  #indexFrom(offset: number): number {
    const delta = offset - this.#batch.baseOffset;
    let low = 0;
    let high = this.#offsetDeltas.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#offsetDeltas[middle] as number) < delta) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
