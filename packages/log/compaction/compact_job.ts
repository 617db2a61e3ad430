// A round of compaction, as a job. It first maps each key of the dirty segments to its last offset.
// Then it rewrites the log from its start, one group of small segments at a time, and has the log
// swap in each before it begins the next. A segment that would not change is only read.

import { type Clock, Fault, type Files, type Job, reason, type WallTime } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { readLargeBatch } from "@odradek/protocol/records/large_batch";
import { RecordCursor, smallRecordBytes } from "@odradek/protocol/records/record";
import { Malformed } from "@odradek/protocol/wire/malformed";
import {
  CleanedWriter,
  type RewriteRequest,
  removeCleaned,
  sourceBatches,
} from "../rewriting/cleaned_files.ts";
import { SwapChannel } from "../rewriting/swap_channel.ts";
import { type AbortedTransaction, encodeAborted } from "../segments/transaction_index.ts";
import { type BatchFate, cleanBatch } from "./clean_batch.ts";
import { cleanLargeBatch } from "./clean_large_batch.ts";
import { KeyOffsets } from "./key_offsets.ts";
import type { CompactionRange } from "./range.ts";
import { isExpired } from "./raw_records.ts";
import { CompactionShare, Pacer } from "./share.ts";
import { TransactionsSeen } from "./transactions_seen.ts";

/** A known producer's last data batch, or the epoch of its last marker. */
export interface LastOfProducer {
  readonly producerId: number;
  readonly epoch: number;
  /** -1: only markers are known. */
  readonly lastDataOffset: number;
}

interface SourceSegment {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
}

export interface CompactionPlan extends CompactionRange, WallTime {
  /** Whether records below `firstDirtyOffset` are dirty too, since a group did not fit. */
  readonly isPartial: boolean;
  /** All segments below `upTo`, ascending. */
  readonly segments: readonly SourceSegment[];
  readonly aborted: readonly AbortedTransaction[];
  readonly producers: readonly LastOfProducer[];
  readonly segmentBytes: number;
  readonly mapBytesMax: number;
  readonly mapLoadFactor: number;
  readonly deleteRetentionMs: number;
}

export interface CompactRequest extends CompactionPlan, RewriteRequest {
  /** The memory of the node's `CompactionShare`. Absent: the job is not throttled. */
  readonly share?: SharedArrayBuffer | undefined;
  /** As `CompactContext.suspendsExpiry`. */
  readonly suspendsExpiry?: boolean | undefined;
}

export interface Compacted {
  /** The next round begins here. */
  readonly endOffset: number;
  /** As `TombstoneExpiry.horizonMs`. */
  readonly horizonMs: number;
  /** The error message, if a group was skipped for lack of space. */
  readonly shortage: string | undefined;
}

/** Adjacent segments that become one. */
interface Group {
  readonly baseOffset: number;
  endOffset: number;
  sizeBytes: number;
  /** The base offsets of the segments. */
  readonly sources: number[];
}

const RELATIVE_OFFSET_MAX = 0x7fff_ffff;

export const compactSegments: Job<CompactRequest, Compacted> = {
  module: import.meta.url,
  name: "compactSegments",
  isLong: true,
  run: async (request, files, clock) => await new Compaction(request, files, clock).run(),
};

class Compaction {
  readonly #request: CompactRequest;
  readonly #files: Files;
  readonly #keys: KeyOffsets;
  readonly #producers: ReadonlyMap<number, LastOfProducer>;
  readonly #pacer: Pacer;
  readonly #clock: Clock;
  readonly #seen: TransactionsSeen;
  #horizonMs = Number.POSITIVE_INFINITY;
  /** Set once a group was skipped for lack of space. */
  #shortage: string | undefined;

  constructor(request: CompactRequest, files: Files, clock: Clock) {
    this.#request = request;
    this.#files = files;
    this.#clock = clock;
    this.#seen = new TransactionsSeen(request.aborted);
    this.#pacer = new Pacer(new CompactionShare(request.share), clock);
    this.#keys = new KeyOffsets(request);
    this.#producers = new Map(request.producers.map((one) => [one.producerId, one]));
  }

  /** Fault "corrupt" if records cannot be read, however valid their CRC is. */
  async run(): Promise<Compacted> {
    try {
      return await this.#run();
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      const { directory } = this.#request;
      const message = `Cannot compact "${directory}": ${reason(error)}`;
      throw new Fault("corrupt", message, { cause: error });
    } finally {
      this.#keys[Symbol.dispose]();
    }
  }

  async #run(): Promise<Compacted> {
    if (!this.#request.isExpiryOnly) await this.#mapKeys();
    const channel = new SwapChannel(this.#request.channel);
    const { endOffset } = this.#keys;
    for (const group of this.#groupsBelow(endOffset)) {
      if (!(await this.#clean(group))) continue;
      const compactedTo = this.#isPartial ? 0 : Math.min(group.endOffset, endOffset);
      await channel.offer({ ...group, compactedTo }, this.#clock);
    }
    return { endOffset, horizonMs: this.#horizonMs, shortage: this.#shortage };
  }

  get #isPartial(): boolean {
    return this.#request.isPartial || this.#shortage !== undefined;
  }

  async #mapKeys(): Promise<void> {
    const { segments, firstDirtyOffset, aborted } = this.#request;
    // This pass does not read the markers of earlier transactions.
    const seen = new TransactionsSeen(
      aborted.filter(({ lastOffset }) => lastOffset >= firstDirtyOffset),
    );
    for (const { baseOffset, endOffset } of segments) {
      if (endOffset <= firstDirtyOffset) continue;
      for await (const batch of this.#batches(baseOffset)) {
        await this.#pacer.took(batch.bytes.length);
        if (batch.lastOffset < firstDirtyOffset) continue;
        if (batch.isControl) seen.end(batch);
        else if (!seen.isAborted(batch) && !(await this.#mapBatch(batch))) return;
        this.#keys.endOffset = batch.nextOffset;
      }
      // A gap may follow the last batch.
      this.#keys.endOffset = endOffset;
    }
  }

  /** Returns false if the map is full. The round then ends within the batch. */
  async #mapBatch(batch: Batch): Promise<boolean> {
    const records = smallRecordBytes(batch);
    if (records !== undefined) return this.#mapRecords(batch, records);
    for await (const some of readLargeBatch(batch)) {
      const fits =
        some instanceof Uint8Array
          ? this.#mapRecords(batch, some)
          : this.#mapKey(await some.key(), batch.baseOffset + some.offsetDelta);
      if (!fits) return false;
    }
    return true;
  }

  #mapRecords({ baseOffset }: Batch, records: Uint8Array): boolean {
    for (const cursor = new RecordCursor(records); !cursor.isAtEnd;) {
      cursor.next();
      if (!this.#mapKey(cursor.key, baseOffset + cursor.offsetDelta)) return false;
    }
    return true;
  }

  #mapKey(key: Uint8Array | null, offset: number): boolean {
    if (offset < this.#request.firstDirtyOffset) return true;
    if (key !== null && !this.#keys.set(key, offset)) return false;
    this.#keys.endOffset = offset + 1;
    return true;
  }

  #groupsBelow(offset: number): Group[] {
    const groups: Group[] = [];
    const { segments, segmentBytes } = this.#request;
    for (const { baseOffset, endOffset, sizeBytes } of segments) {
      if (baseOffset >= offset) break;
      const last = groups.at(-1);
      const fits =
        last !== undefined &&
        last.sizeBytes + sizeBytes <= segmentBytes &&
        endOffset - 1 - last.baseOffset <= RELATIVE_OFFSET_MAX;
      if (fits) {
        last.sources.push(baseOffset);
        last.sizeBytes += sizeBytes;
        last.endOffset = endOffset;
      } else groups.push({ baseOffset, endOffset, sizeBytes, sources: [baseOffset] });
    }
    return groups;
  }

  /** Writes a group's `.cleaned` files. Returns false if it is unchanged, or does not fit. */
  async #clean({ baseOffset, sources }: Group): Promise<boolean> {
    const writer = new CleanedWriter(this.#files, this.#request, baseOffset);
    const aborted: AbortedTransaction[] = [];
    let isChanged = sources.length > 1;
    let fits = true;
    const skip = async (error: unknown): Promise<void> => {
      if (!(error instanceof Fault && error.kind === "disk full")) throw error;
      fits = false;
      this.#shortage = error.message;
      await writer.close();
      await removeCleaned(this.#files, this.#request);
    };
    try {
      // A skipped group is still read to its end, since its transactions continue in later ones.
      for (const source of sources) {
        for await (const batch of this.#batches(source)) {
          const kept = await this.#keep(batch, aborted);
          if (!isChanged && kept !== batch) {
            isChanged = true;
            await this.#copyBefore(batch, source, writer).catch(skip);
          }
          const written = isChanged && fits ? kept : undefined;
          if (written !== undefined) await writer.write(written).catch(skip);
          await this.#pacer.took(batch.bytes.length + (written?.bytes.length ?? 0));
        }
      }
      const lastSource = sources.at(-1) ?? baseOffset;
      if (isChanged && fits) await writer.finish(encodeAborted(aborted), lastSource).catch(skip);
      return isChanged && fits;
    } finally {
      await writer.close();
    }
  }

  /** Copies the batches that precede a segment's first change. */
  async #copyBefore(changed: Batch, source: number, writer: CleanedWriter): Promise<void> {
    for await (const batch of this.#batches(source)) {
      if (batch.lastOffset === changed.lastOffset) return;
      await writer.write(batch);
      await this.#pacer.took(batch.bytes.length);
    }
  }

  async #keep(batch: Batch, aborted: AbortedTransaction[]): Promise<Batch | undefined> {
    const { now, clockHistory, deleteRetentionMs, upTo, isExpiryOnly } = this.#request;
    const { suspendsExpiry = false } = this.#request;
    const end = batch.isControl ? this.#seen.end(batch) : undefined;
    if (end?.kept !== undefined) aborted.push(end.kept);
    const isDiscarded = end === undefined ? this.#seen.isAborted(batch) : end.isEmpty;
    if (isExpiryOnly && batch.deleteHorizonMs === undefined) return batch;
    // The header of the round's last batch lets consumers advance to the end of the range.
    const keepsHeader = this.#isLastOfProducer(batch) || batch.nextOffset === upTo;
    const fate: BatchFate = { isDiscarded, keepsHeader };
    const keepsTombstones = this.#isPartial;
    const expiry = { now, clockHistory, deleteRetentionMs, keepsTombstones, suspendsExpiry };
    const options = { keys: this.#keys, ...expiry };
    const cleaned = cleanBatch(batch, fate, options);
    const kept = cleaned === "large" ? await cleanLargeBatch(batch, fate, options) : cleaned;
    // A batch keeps its horizon after its tombstones are gone.
    const horizonMs = kept?.deleteHorizonMs;
    if (horizonMs !== undefined && !isExpired(batch, options)) {
      this.#horizonMs = Math.min(this.#horizonMs, horizonMs);
    }
    return kept;
  }

  /** Whether recovery needs the batch to restore a known producer's sequence or epoch. */
  #isLastOfProducer(batch: Batch): boolean {
    const last = this.#producers.get(batch.producerId);
    if (last === undefined) return false;
    if (last.lastDataOffset >= 0) return batch.lastOffset === last.lastDataOffset;
    return batch.isControl && batch.producerEpoch === last.epoch;
  }

  #batches(baseOffset: number): AsyncGenerator<Batch> {
    return sourceBatches(this.#files, this.#request, baseOffset);
  }
}
