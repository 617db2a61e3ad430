// Reads a local segment for an upload, verifies every batch and divides them into blocks. The
// upload replaces all replicas, so damage that passed here could never be repaired.

import type { PinnedFile } from "@odradek/log/disk/pinned_file";
import { LeaderEpochs } from "@odradek/log/epochs";
import { type BatchFingerprint, fingerprintOf } from "@odradek/log/history/fingerprint";
import {
  type Batch,
  batchBytes,
  HEAD_BYTES,
  MAGIC,
  readBatches,
} from "@odradek/protocol/records/batch";
import { crc32c } from "@odradek/protocol/wire/crc32c";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { UploadRequest } from "../contract.ts";
import { StorageError } from "../failure.ts";
import { PIECE_BYTES_MAX } from "../format/frame.ts";
import type { IndexedBlock } from "../format/segment_index.ts";

export type SourceRange = Pick<
  UploadRequest,
  "path" | "sizeBytes" | "startOffset" | "endOffset" | "epochs"
>;

export class SegmentSource {
  /** The blocks that `read` has yielded. */
  readonly blocks: IndexedBlock[] = [];
  firstTimestamp = -1;
  lastBatch: BatchFingerprint | undefined;
  /** The records in those blocks. A message of the old formats counts as one. */
  recordCount = 0;
  readonly #file: PinnedFile;
  readonly #range: SourceRange;
  readonly #blockBytes: number;
  readonly #epochs: LeaderEpochs;
  /** The position of the next batch in the file. */
  #position = 0;
  /** The end of the last batch in the range; undefined while batches are skipped. */
  #nextOffset: number | undefined;
  /** The end of the skipped batches; at first, the base offset in the name of the file. */
  #skippedOffset: number;
  #hasSkippedDamage = false;
  #lastEpoch = -1;
  #isLastEpochSuspect = false;

  constructor(file: PinnedFile, range: SourceRange, blockBytes: number) {
    this.#file = file;
    this.#range = range;
    this.#blockBytes = blockBytes;
    this.#epochs = new LeaderEpochs(range.epochs);
    this.#skippedOffset = Number(/(\d{20})\.log$/.exec(range.path)?.[1] ?? 0);
  }

  /** Yields the bytes of each block, which are valid until the next is requested. */
  async *read(buffer: Uint8Array): AsyncGenerator<Uint8Array> {
    const { sizeBytes, endOffset } = this.#range;
    if ((await this.#file.size()) !== sizeBytes) throw this.#resized();
    try {
      while (this.#position < sizeBytes) yield* this.#blocksOf(await this.#readWindow(buffer));
    } catch (error) {
      throw error instanceof Malformed ? this.#corrupt("a batch is malformed") : error;
    }
    if (this.#nextOffset === undefined) this.#checkSkipped(endOffset);
    if (this.#isLastEpochSuspect) throw this.#wrongEpoch();
  }

  /** Returns at least one whole batch. */
  async #readWindow(buffer: Uint8Array): Promise<Uint8Array> {
    const remaining = this.#range.sizeBytes - this.#position;
    const window = await this.#fill(buffer.subarray(0, remaining));
    const stated = batchBytes(window.subarray(0, HEAD_BYTES));
    if (stated === 0 || stated > remaining) throw this.#corrupt("a batch has an invalid header");
    if (stated > PIECE_BYTES_MAX) {
      throw this.#corrupt(`a batch exceeds the limit of ${PIECE_BYTES_MAX} bytes`);
    }
    return stated <= window.length ? window : await this.#fill(new Uint8Array(stated));
  }

  async #fill(target: Uint8Array): Promise<Uint8Array> {
    if ((await this.#file.read(target, this.#position)) < target.length) throw this.#resized();
    return target;
  }

  *#blocksOf(window: Uint8Array): Generator<Uint8Array> {
    let [start, end, maxTimestamp] = [0, 0, -1];
    let last: Batch | undefined;
    for (const batch of readBatches(window)) {
      const { length } = batch.bytes;
      if (end > start && end - start + length > this.#blockBytes) {
        yield this.#addBlock(window.subarray(start, end), maxTimestamp);
        [start, maxTimestamp] = [end, -1];
      }
      end += length;
      last = this.#accept(batch) ? batch : undefined;
      if (last !== undefined) maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp);
      else start = end;
      this.#position += length;
    }
    if (last !== undefined) this.lastBatch = fingerprintOf(last);
    if (end > start) yield this.#addBlock(window.subarray(start, end), maxTimestamp);
  }

  #addBlock(bytes: Uint8Array, maxTimestamp: number): Uint8Array {
    const endPosition = (this.blocks.at(-1)?.endPosition ?? 0) + bytes.length;
    const endOffset = this.#nextOffset as number;
    this.blocks.push({ endPosition, endOffset, maxTimestamp, crc: crc32c(bytes) });
    return bytes;
  }

  /** Returns false for a batch before the range. The CRC omits the magic, offset and epoch. */
  #accept(batch: Batch): boolean {
    const { startOffset, endOffset } = this.#range;
    const isIntact = batch.magic >= 0 && batch.magic <= MAGIC && batch.isCrcValid();
    if (this.#nextOffset === undefined && batch.nextOffset <= startOffset) {
      this.#hasSkippedDamage ||= !isIntact || !batch.isFrom(this.#skippedOffset);
      this.#skippedOffset = batch.nextOffset;
      return false;
    }
    if (!isIntact) throw this.#corrupt("a batch fails its CRC");
    const offsetMin = this.#nextOffset ?? (this.#hasSkippedDamage ? 0 : this.#skippedOffset);
    if (!batch.isFrom(offsetMin) || batch.nextOffset > endOffset) {
      throw this.#corrupt(`a batch has the unexpected offset ${batch.headerOffset}`);
    }
    if (this.#nextOffset === undefined) {
      this.#checkSkipped(batch.baseOffset);
      this.firstTimestamp = batch.maxTimestamp;
    }
    this.#checkEpoch(batch);
    this.recordCount += batch.magic === MAGIC ? batch.recordCount : 1;
    this.#nextOffset = batch.nextOffset;
    return true;
  }

  /** Damage before the range is harmless, unless it may have hidden a batch of the range. */
  #checkSkipped(firstOffset: number): void {
    if (!this.#hasSkippedDamage || firstOffset <= this.#range.startOffset) return;
    throw this.#corrupt(`a batch before offset ${firstOffset} is damaged`);
  }

  /** As in scrubbing, an epoch that differs from the checkpoint counts if a neighbour has it. */
  #checkEpoch({ leaderEpoch, headerOffset }: Batch): void {
    const isRepeated = leaderEpoch === this.#lastEpoch;
    if (this.#isLastEpochSuspect && !isRepeated) throw this.#wrongEpoch();
    const expected = isRepeated || leaderEpoch === -1 ? -1 : this.#epochs.epochAt(headerOffset);
    this.#isLastEpochSuspect = expected >= 0 && leaderEpoch !== expected;
    this.#lastEpoch = leaderEpoch;
  }

  #wrongEpoch(): StorageError {
    return this.#corrupt(`a batch has the unexpected leader epoch ${this.#lastEpoch}`);
  }

  #corrupt(problem: string): StorageError {
    const remedy = "let scrubbing repair it, or move the leadership to another replica";
    const detail = `near byte ${this.#position}, ${problem}; ${remedy}`;
    return new StorageError("source corrupt", `Cannot upload "${this.#range.path}": ${detail}`);
  }

  #resized(): StorageError {
    const { path, sizeBytes } = this.#range;
    const message = `Cannot upload "${path}": its size is no longer ${sizeBytes} bytes`;
    return new StorageError("source unreadable", message);
  }
}
