// One segment: a `.log` of batches back to back, with its indexes. The active one is written to,
// all are read. Which offsets may be read is for the log to say.

import { type DataFile, Fault, type Lease } from "@odradek/base";
import {
  type Batch,
  BATCH_HEADER_BYTES,
  batchOf,
  HEAD_BYTES,
  MAGIC,
  NO_TIMESTAMP,
} from "@odradek/protocol/records/batch";
import { Chunks } from "../reading/chunks.ts";
import { requireWarm, whenWarm } from "../reading/cold.ts";
import { NO_ENTRY, type TailRange, TailRing } from "../reading/tail.ts";
import { TrustedBytes } from "../reading/trusted_bytes.ts";
import { type FoundParts, SegmentParts, type SegmentPlace } from "./parts.ts";
import {
  type BatchPlace,
  type BatchVisitor,
  findBatch,
  findNextBatch,
  visitBatches,
  walk,
} from "./places.ts";
import { scan } from "./scan.ts";
import type { TimeEntry } from "./time_index.ts";
import type { TransactionIndexHandover } from "./transaction_index.ts";

/** What was found out about a segment before it is used: sizes in bytes, timestamps in ms. */
export interface SegmentState extends Required<FoundParts> {
  readonly baseOffset: number;
  readonly largest: TimeEntry;
  readonly firstTimestamp: number | undefined;
  readonly bytesSinceEntry: number;
  readonly hasUnsyncedIndexes: boolean;
}

const NONE: TimeEntry = { timestamp: NO_TIMESTAMP, offset: 0 };

export class Segment extends SegmentParts {
  /** Wall clock ms when it was made, or found at start. */
  readonly createdMs: number;
  #bytesSinceEntry: number;
  #hasUnsyncedIndexes: boolean;
  /**
   * The largest timestamp so far. Undefined: it is that of the last entry of the time index, as of
   * all that nobody has written to since the start.
   */
  #largestMs: number | undefined;
  /** The last offset of the first batch that has it. */
  #largestOffset = 0;
  /** Of the first batch; what rolling by time counts from. */
  #firstTimestamp: number | undefined;
  #isGone = false;
  /** Counts the changes of bytes that were already in the `.log` file. */
  revision = 0;
  #chunks: Chunks | undefined;
  #trusted: TrustedBytes | undefined;
  /** Undefined until a fetch reads this as the active segment. Appends are copied from then on. */
  #tail: TailRing | undefined;
  /** The address of the last batch in `#tail`. */
  #lastEntry = NO_ENTRY;

  /** `known`: what is not in it was not looked for. */
  constructor(
    place: SegmentPlace,
    createdMs: number,
    known: FoundParts & Partial<SegmentState>,
  ) {
    super(place, known);
    this.createdMs = createdMs;
    const { largest: { timestamp, offset } = NONE, lastTimeEntry: last } = known;
    const isInIndex = timestamp === last?.timestamp && offset === last.offset;
    if (timestamp !== NO_TIMESTAMP && !isInIndex) this.noteLargest(timestamp, offset);
    this.#firstTimestamp = known.firstTimestamp;
    this.#bytesSinceEntry = known.bytesSinceEntry ?? 0;
    this.#hasUnsyncedIndexes = known.hasUnsyncedIndexes ?? false;
  }

  /** What only a look at the batches tells. */
  get resumed(): Pick<SegmentState, "largest" | "firstTimestamp" | "bytesSinceEntry"> {
    return {
      largest: this.largestTimestamp,
      firstTimestamp: this.#firstTimestamp,
      bytesSinceEntry: this.#bytesSinceEntry,
    };
  }

  /** What a survey would find, once its indexes are written and synced. */
  get state(): SegmentState {
    const { baseOffset, parts, resumed } = this;
    return { baseOffset, ...parts, ...resumed, hasUnsyncedIndexes: false };
  }

  /** The log has parted with it: only leases that were given before are good. */
  get isGone(): boolean {
    return this.#isGone;
  }

  get largestTimestamp(): TimeEntry {
    const timestamp = this.#largestMs;
    if (timestamp !== undefined) return { timestamp, offset: this.#largestOffset };
    const last = this.entryCounts.time > 0 ? this.lastTime : undefined;
    return last ?? { timestamp: NO_TIMESTAMP, offset: this.baseOffset };
  }

  private noteLargest(timestamp: number, offset: number): void {
    this.#largestMs = timestamp;
    this.#largestOffset = offset;
  }

  /** Timestamp of the first batch, -1 if it has none; undefined while the segment is empty. */
  get firstTimestamp(): number | undefined {
    return this.#firstTimestamp;
  }

  /** One write of batches that follow what is there. Fault if the disk does not take them. */
  append(batches: readonly Batch[], indexIntervalBytes: number): void {
    // Before the batches, so that a failure leaves the log unchanged.
    this.spillEntries();
    let position = this.file.size;
    this.file.write(batches.map((batch) => batch.bytes), position);
    for (const batch of batches) {
      this.note(batch, position, indexIntervalBytes);
      position += batch.bytes.length;
      if (this.#tail !== undefined) this.#lastEntry = this.#tail.add(this.#lastEntry, batch);
    }
  }

  /** Keeps the next appends in memory, because a fetch will probably read them. */
  keepTail(): void {
    this.#tail ??= TailRing.of(this.files);
  }

  /** The size of a range if all of it is in memory, otherwise 0. */
  findInTail(range: TailRange): number {
    return this.#tail?.find(this.#lastEntry, range) ?? 0;
  }

  /** As `TailRing.leaseFound`, after `findInTail`. */
  leaseFromTail(): Lease | undefined {
    return this.#tail?.leaseFound();
  }

  private note(batch: Batch, position: number, indexIntervalBytes: number): void {
    const { lastOffset, maxTimestamp } = batch;
    this.#firstTimestamp ??= maxTimestamp;
    const largestMs = this.#largestMs ?? this.largestTimestamp.timestamp;
    if (maxTimestamp > largestMs) this.noteLargest(maxTimestamp, lastOffset);
    if (this.#bytesSinceEntry > indexIntervalBytes) {
      this.offsetIndex.append(lastOffset, position);
      this.timeIndex.append(this.largestTimestamp);
      this.#bytesSinceEntry = 0;
    }
    this.#bytesSinceEntry += batch.bytes.length;
  }

  /**
   * After a start or a truncation: what only the log itself knows of the segment that goes on being
   * written. Returns where its last batch ends; undefined if the segment does not end with one, or
   * the index points to none.
   */
  async resume(): Promise<number | undefined> {
    let endOffset = this.baseOffset;
    if (this.sizeBytes === 0) return endOffset;
    const entry = this.entryCounts.offset === 0 ? undefined : this.offsetIndex.last;
    const from = entry?.position ?? 0;
    this.#bytesSinceEntry = 0;
    if (from < 0) return undefined;
    // Else the scan comes by the first batch.
    if (from > 0) await this.readFirstTimestamp();
    let end = from;
    for await (const { position, batch } of scan(this.file, from)) {
      // By a single flipped bit a batch would pass for a message.
      const isOne = batch.magic === MAGIC || batch.isCrcValid();
      if (!isOne || !batch.isFrom(endOffset)) return undefined;
      end = position + batch.sizeBytes;
      const { maxTimestamp: timestamp, lastOffset: offset } = batch;
      this.#firstTimestamp ??= timestamp;
      if (timestamp > this.largestTimestamp.timestamp) this.noteLargest(timestamp, offset);
      this.#bytesSinceEntry += batch.bytes.length;
      endOffset = batch.nextOffset;
    }
    const isSound = end === this.sizeBytes && endOffset > (entry?.offset ?? -1);
    return isSound ? endOffset : undefined;
  }

  /** Cuts off the batches from an offset on, as `DataFile.truncate` does. */
  async truncate(offset: number): Promise<void> {
    const position = await whenWarm(this, () => {
      // Loads the index blocks that the truncations below search.
      this.offsetIndex.countBelow(offset);
      this.timeIndex.countBelow(offset);
      this.transactions.countBelow(offset);
      return this.locate(offset)?.position;
    });
    await this.transactions.truncate(offset);
    if (position === undefined) return;
    await this.file.truncate(position);
    this.dropCachedBytes();
    await this.offsetIndex.truncate(offset);
    await this.timeIndex.truncate(offset);
    this.#firstTimestamp = undefined;
    this.#largestMs = undefined;
    await this.resume();
  }

  /** Must be called after bytes of the `.log` file were truncated or overwritten. */
  dropCachedBytes(): void {
    this.revision++;
    this.#lastEntry = NO_ENTRY;
    this.#trusted = undefined;
    this.dropChunks();
  }

  /** Makes lookups read the file again. */
  dropChunks(): void {
    this.#chunks?.clear();
  }

  get trusted(): TrustedBytes {
    return (this.#trusted ??= new TrustedBytes(this.file));
  }

  private get chunks(): Chunks {
    return (this.#chunks ??= new Chunks(this.file));
  }

  /** The first batch whose last offset is `offset` or more. */
  locate(offset: number): BatchPlace | undefined {
    return this.locateFrom(this.positionBefore(offset), offset);
  }

  locateFrom(position: number, offset: number): BatchPlace | undefined {
    return findBatch(this.chunks, position, offset);
  }

  /** As `locateFrom`, for a position near the batch that was located last. */
  locateNext(position: number, offset: number): BatchPlace | undefined {
    return findNextBatch(this.chunks, position, offset);
  }

  /** Visits the batches from the index entry before an offset on. Returns whether it saw all. */
  visitBatches(offset: number, visit: BatchVisitor): boolean {
    return visitBatches(this.chunks, this.positionBefore(offset), visit);
  }

  /** The batches from a position on, where one begins. */
  places(position: number): Generator<BatchPlace> {
    return walk(this.file, position);
  }

  /** Bytes for a socket. They may be mapped, so the caller must not touch them. */
  view(position: number, length: number): Lease {
    requireWarm(this.file, position, length);
    return this.file.view(position, length);
  }

  /** Like `view`, but returns undefined instead of a copy: see `DataFile.map`. */
  map(position: number, length: number, isNeeded: boolean): Lease | undefined {
    const { file } = this;
    requireWarm(file, position, length);
    return file.map ? file.map(position, length, isNeeded) : file.view(position, length);
  }

  /** Bytes that the caller may inspect. */
  copy(position: number, length: number): Uint8Array {
    requireWarm(this.file, position, length);
    const bytes = new Uint8Array(length);
    this.file.readSync(bytes, position);
    return bytes;
  }

  /** Fills `target`, without a read if the bytes are near the batch that was located last. */
  copyLocated(target: Uint8Array, position: number): void {
    this.chunks.copy(target, position);
  }

  /** As `copyLocated`, for part of a range that the same lookup has found in memory. */
  copyWarm(target: Uint8Array, position: number): void {
    if (this.chunks.recent(position, target.length)) this.chunks.copy(target, position);
    else this.file.readSync(target, position);
  }

  /** Whether the file is one of this segment's, and the segment is still part of its log. */
  uses(file: DataFile): boolean {
    return !this.#isGone && this.hasFile(file);
  }

  /** The base offset of the batch that holds an offset, or of the next one; undefined: none. */
  startOf(offset: number): Promise<number | undefined> {
    return whenWarm(this, () => {
      const place = this.#isGone ? undefined : this.locate(offset);
      // A wrapper of old messages does not have its base offset in its header.
      return place && batchOf(this.copy(place.position, place.sizeBytes)).baseOffset;
    });
  }

  /** The last entries of the indexes, and all of them in their files: for roll and close. */
  finishIndexes(): void {
    if (this.sizeBytes > 0) this.timeIndex.append(this.largestTimestamp);
    this.writeIndexes();
  }

  /** Moves aborted transactions from memory to their file, without a sync. */
  async spillTransactions(): Promise<void> {
    try {
      if (!this.#isGone) await this.transactions.spill();
    } catch (error) {
      // They stay in memory for the next attempt, and appends report the full disk themselves.
      if (!(error instanceof Fault && error.kind === "disk full")) throw error;
    }
  }

  writeIndexes(): void {
    if (this.writeEntries()) this.#hasUnsyncedIndexes = true;
  }

  /** Indexes were written that a loss of power may take away or tear. */
  get hasUnsyncedIndexes(): boolean {
    return this.#hasUnsyncedIndexes;
  }

  async syncIndexes(): Promise<void> {
    if (!this.#hasUnsyncedIndexes) return;
    await this.offsetIndex.sync();
    await this.timeIndex.sync();
    this.#hasUnsyncedIndexes = false;
  }

  /** The timestamp of the first batch; -1 if there is none. */
  async readFirstTimestamp(): Promise<number> {
    if (this.#firstTimestamp === undefined && this.sizeBytes >= HEAD_BYTES) {
      const header = await this.readUnlessGone(BATCH_HEADER_BYTES);
      if (header.length >= HEAD_BYTES) this.#firstTimestamp = batchOf(header).maxTimestamp;
    }
    return this.#firstTimestamp ?? NO_TIMESTAMP;
  }

  /** The first bytes; none if the segment is removed, since its files are then renamed. */
  private async readUnlessGone(length: number): Promise<Uint8Array> {
    try {
      if (!this.#isGone) return await this.file.read(0, length);
    } catch (error) {
      if (!this.#isGone) throw error;
    }
    return new Uint8Array(0);
  }

  /**
   * Writes the offset and time entries that are only in memory, and returns what the transaction
   * index has only there. Fault if the disk fails; the segment then stays usable.
   */
  handOverIndexes(): TransactionIndexHandover | undefined {
    this.writeEntries();
    return this.transactions.handOver();
  }

  /**
   * Opens a `.log` file that another thread has written but not synced. The kernel may forget a
   * writeback error of a file that is not open (`disk/unsynced_files.ts`).
   */
  holdUnsynced(): void {
    try {
      this.file.write([new Uint8Array(0)], this.sizeBytes);
    } catch (error) {
      // The next append or sync meets the same fault and reports it.
      if (!(error instanceof Fault)) throw error;
    }
  }

  /** It belongs to the log no more. Its files are closed later. */
  part(): void {
    this.#isGone = true;
  }

  override async close(): Promise<void> {
    this.#isGone = true;
    await super.close();
  }
}
