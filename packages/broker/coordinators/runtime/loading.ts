// Loads a coordinator's state from its log, a few ms at a time.

import { type Clock, Fault } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import { Edit } from "@odradek/metadata";
import { readMarker } from "@odradek/log/producers/markers";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { readLargeBatch } from "@odradek/protocol/records/large_batch";
import { RecordCursor, smallRecordBytes } from "@odradek/protocol/records/record";
import { Slices } from "../../calls/slices.ts";
import type { Fold, FoldTypes } from "../fold.ts";

export interface LoadOptions<T extends FoldTypes> {
  readonly fold: Fold<T>;
  readonly log: PartitionLog;
  /** The current high watermark, which may rise during loading. */
  readonly highWatermark: () => number;
  /** Bytes that are read at a time. */
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export interface LoadedState<State> {
  readonly state: State;
  /** The state at the high watermark. */
  readonly committed: State;
  readonly endOffset: number;
}

/** Throws Fault or Malformed if the log cannot be read, and the signal's reason. */
export async function load<T extends FoldTypes>(
  options: LoadOptions<T>,
): Promise<LoadedState<T["state"]>> {
  const { log, bytesMax, clock, signal } = options;
  const slices = new Slices(clock, signal);
  const reading = new Reading(options, slices);
  let offset = log.localStartOffset;
  while (offset < log.endOffset) {
    signal.throwIfAborted();
    const upTo = log.endOffset;
    const { lease } = await log.read({ offset, upTo, bytesMax, minOneBatch: true });
    // Compaction may leave a gap after the last record.
    if (lease === undefined) break;
    try {
      // What was read may have come from the disk.
      if (slices.isOver) await slices.pause();
      for (const batch of readBatches(lease.bytes)) {
        if (batch.nextOffset <= offset) continue;
        const pending = reading.take(batch);
        if (pending !== undefined) await pending;
        offset = batch.nextOffset;
      }
    } finally {
      lease.release();
    }
  }
  return { ...reading.result, endOffset: log.endOffset };
}

class Reading<T extends FoldTypes> {
  readonly #options: LoadOptions<T>;
  readonly #slices: Slices;
  #state: T["state"];
  /** Allows changes in place to everything that is created during loading. */
  #edit = new Edit();
  /** Undefined while everything that was read is committed. */
  #committed: T["state"] | undefined;

  constructor(options: LoadOptions<T>, slices: Slices) {
    this.#options = options;
    this.#slices = slices;
    this.#state = options.fold.empty;
  }

  get result(): { readonly state: T["state"]; readonly committed: T["state"] } {
    return { state: this.#state, committed: this.#committed ?? this.#state };
  }

  /** Returns a promise only if it has to wait: most batches have a few records. */
  take(batch: Batch): Promise<void> | undefined {
    const { fold, log, highWatermark } = this.#options;
    if (!batch.isCrcValid()) {
      const place = `batch ${batch.headerOffset} of "${log.directory}"`;
      throw new Fault("corrupt", `Cannot read ${place}: CRC mismatch`);
    }
    if (this.#committed === undefined && batch.isFrom(highWatermark())) {
      this.#committed = this.#state;
      this.#edit = new Edit();
    }
    if (batch.isControl) {
      const marker = readMarker(batch);
      if (marker !== undefined) this.#state = fold.applyEnd(this.#state, marker);
      return undefined;
    }
    const records = smallRecordBytes(batch);
    return records === undefined ? this.#takeLarge(batch) : this.#takeRecords(batch, records);
  }

  async #takeLarge(batch: Batch): Promise<void> {
    for await (const some of readLargeBatch(batch)) {
      await this.#takeRecords(batch, some instanceof Uint8Array ? some : await some.whole());
    }
  }

  #takeRecords(batch: Batch, records: Uint8Array): Promise<void> | undefined {
    const cursor = new RecordCursor(records);
    return this.#applySlice(batch, cursor) ? undefined : this.#takeRest(batch, cursor);
  }

  async #takeRest(batch: Batch, cursor: RecordCursor): Promise<void> {
    do await this.#slices.pause();
    while (!this.#applySlice(batch, cursor));
  }

  /** Applies records until the time slice is over. Returns whether none is left. */
  #applySlice(batch: Batch, cursor: RecordCursor): boolean {
    const { fold, log } = this.#options;
    const { localStartOffset: startOffset } = log;
    const { baseOffset } = batch;
    const producerId = batch.isTransactional ? batch.producerId : -1;
    while (!cursor.isAtEnd) {
      if (this.#slices.isOverAfterStep) return false;
      cursor.next();
      const { key, value } = cursor;
      const offset = baseOffset + cursor.offsetDelta;
      if (key === null || offset < startOffset) continue;
      const record = fold.decode({ key, value });
      if (record === undefined) continue;
      this.#state = fold.apply(this.#state, record, { offset, producerId, edit: this.#edit });
    }
    return true;
  }
}
