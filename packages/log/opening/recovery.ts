// What is done to a partition's log after a crash: everything from the recovery point on is read
// and checked, the indexes are made anew, and at the first bad batch the log ends: that batch, what
// follows it and all later segments go. It reads every byte: the survey that calls it is a job.

import type { DataFile, DirectoryEntry, Files } from "@odradek/base";
import { type Batch, MAGIC } from "@odradek/protocol/records/batch";
import type { EpochEntry } from "../directories/checkpoints.ts";
import { LeaderEpochs } from "../epochs.ts";
import { IndexBuilder, overwrite } from "../segments/index_builder.ts";
import { loadEpochs } from "../epoch_file.ts";
import { loadProducers } from "../producers/load.ts";
import type { ProducerState } from "../producers/producer_state.ts";
import { ProducerStates, replay } from "../producers/producers.ts";
import { gaplessMarksAmong } from "./gapless_mark.ts";
import { hasTruncationTime, rollMarksAmong } from "./roll_marks.ts";
import { scan } from "../segments/scan.ts";
import { segmentFileName, type SegmentSuffix } from "../segments/parts.ts";
import {
  doomSegments,
  removeSegmentFiles,
  segmentOffsetsAmong,
} from "../segments/segment_files.ts";
import { snapshotOffsetsAmong, writeSnapshot } from "../producers/snapshot_files.ts";
import { type AbortedTransaction, encodeAborted } from "../segments/transaction_index.ts";

export interface RecoveryRequest {
  /** Of the partition. */
  readonly directory: string;
  /** Everything below is on disk for sure. */
  readonly recoveryPoint: number;
  readonly logStartOffset: number;
  readonly indexIntervalBytes: number;
  /** Whether compaction may have left gaps between segments. If so, see `roll_marks.ts`. */
  readonly mayHaveGaps: boolean;
  /** Whether a checkpoint shows a finished compaction. A gapless mark is then outdated. */
  readonly wasCompacted: boolean;
  /**
   * Whether to write the batches above the recovery point again. After a failed sync, Linux keeps
   * their pages as if they were on disk, so the next sync would succeed without writing them.
   */
  readonly rewritesUnsynced?: boolean;
  /** What lies in the directory. */
  readonly entries: readonly DirectoryEntry[];
}

export interface Recovered {
  /** Of the first segment that was read. Its indexes, and those behind it, are not synced. */
  readonly fromOffset: number;
  readonly endOffset: number;
  readonly epochs: readonly EpochEntry[];
  readonly producers: readonly ProducerState[];
  /** Bytes that were cut off or lay in segments that went. */
  readonly bytesTruncated: number;
}

/** Fault "disk" or "corrupt" if the directory cannot be used. */
export async function recoverLog(request: RecoveryRequest, files: Files): Promise<Recovered> {
  return await new Recovery(request, files).run();
}

class Recovery {
  readonly #request: RecoveryRequest;
  readonly #files: Files;
  #epochs = new LeaderEpochs();
  #producers = new ProducerStates();
  /** Of the segment that is looked at. */
  #aborted: AbortedTransaction[] = [];
  #endOffset: number;
  /** Between segments: what compaction leaves, and not a write that was lost. */
  #mayHaveGaps: boolean;
  #bytesTruncated = 0;
  /** By base offset: the sizes of the segments that had rolled and were not synced yet. */
  readonly #marks: ReadonlyMap<number, number>;
  /** Segments with a higher base offset were created without a gap before them. */
  readonly #gaplessFrom: number;

  constructor(request: RecoveryRequest, files: Files) {
    this.#request = request;
    this.#files = files;
    this.#endOffset = request.logStartOffset;
    this.#mayHaveGaps = request.mayHaveGaps;
    const marks = rollMarksAmong(request.entries);
    if (hasTruncationTime(request.entries)) {
      marks.unshift({ baseOffset: segmentOffsetsAmong(request.entries).at(-1) ?? 0, sizeBytes: 0 });
    }
    this.#marks = new Map(marks.map(({ baseOffset, sizeBytes }) => [baseOffset, sizeBytes]));
    const gapless = request.wasCompacted ? [] : gaplessMarksAmong(request.entries);
    this.#gaplessFrom = Math.min(...gapless);
  }

  async run(): Promise<Recovered> {
    const { directory, recoveryPoint, logStartOffset, entries } = this.#request;
    this.#epochs = await loadEpochs(this.#files, directory);
    const segments = segmentOffsetsAmong(entries);
    // The segment that holds the recovery point is read from its beginning: its indexes are made
    // anew, and for that of the transactions it must be known which were open there.
    // What lies below the log's start may be back, in parts: nobody wants it.
    const from = Math.max(recoveryPoint, logStartOffset);
    const first = segments.findLast((base) => base <= from) ?? segments[0] ?? 0;
    const skipped = segments.filter((baseOffset) => baseOffset < first);
    // The skipped segments may have lost writes, and a truncation to the log start would read them.
    if (first > recoveryPoint) await this.#deleteSegments(skipped);
    // What the file says from there on may be older than a truncation: the batches tell better.
    this.#epochs.truncateFromEnd(first);
    this.#producers = await loadProducers(this.#files, {
      directory,
      segments,
      snapshots: snapshotOffsetsAmong(entries),
      logStartOffset,
      offset: first,
      epochs: this.#epochs,
    });
    const offsets = segments.filter((baseOffset) => baseOffset >= first);
    let isFirst = true;
    for (const [i, baseOffset] of offsets.entries()) {
      const nextOffset = offsets[i + 1] ?? Number.POSITIVE_INFINITY;
      // Power was lost after a later segment had reached the disk, and this one not.
      const isLost = !isFirst && !this.#mayFollow(baseOffset);
      if (!isLost && await this.#recoverSegment(baseOffset, nextOffset)) {
        isFirst = false;
        continue;
      }
      await this.#dropSegments(offsets.slice(isLost ? i : i + 1));
      break;
    }
    await this.#finish();
    return {
      fromOffset: first,
      endOffset: this.#endOffset,
      epochs: this.#epochs.entries,
      producers: this.#producers.all(),
      bytesTruncated: this.#bytesTruncated,
    };
  }

  /** False: it ended before its end, and the log ends with it. */
  async #recoverSegment(
    baseOffset: number,
    nextOffset: number,
  ): Promise<boolean> {
    const path = this.#path(baseOffset, "log");
    const file = await this.#files.open(path);
    try {
      const index = new IndexBuilder(
        baseOffset,
        this.#request.indexIntervalBytes,
      );
      let validBytes = 0;
      let syncedBytes = 0;
      this.#endOffset = baseOffset;
      this.#aborted = [];
      for await (const { position, batch } of scan(file)) {
        // Within a segment only compaction leaves gaps: a write that was lost leaves zeros.
        if (!batch.isFrom(this.#endOffset) || !isSound(batch, nextOffset)) break;
        this.#take(batch);
        index.add(batch, position);
        validBytes = position + batch.bytes.length;
        if (batch.nextOffset <= this.#request.recoveryPoint) syncedBytes = validBytes;
      }
      if (this.#request.rewritesUnsynced) await rewrite(file, syncedBytes, validBytes);
      await this.#writeIndexes(baseOffset, index);
      const mark = this.#marks.get(baseOffset);
      if (validBytes === file.size) {
        if (mark === undefined) return true;
        // The mark is removed after recovery, and a kill leaves the segment unsynced.
        await file.sync();
        return validBytes >= mark;
      }
      this.#bytesTruncated += file.size - validBytes;
      await file.truncate(validBytes);
      await file.sync();
      return false;
    } finally {
      await file.close();
    }
  }

  async #writeIndexes(baseOffset: number, index: IndexBuilder): Promise<void> {
    const files = this.#files;
    await overwrite(files, this.#path(baseOffset, "index"), index.offsetIndex());
    await overwrite(files, this.#path(baseOffset, "timeindex"), index.timeIndex());
    const name = segmentFileName(baseOffset, "txnindex");
    const path = `${this.#request.directory}/${name}`;
    if (this.#aborted.length > 0) await files.writeWhole(path, encodeAborted(this.#aborted));
    else if (this.#request.entries.some((one) => one.name === name)) await files.remove(path);
  }

  /** Whether a segment follows the previous one without a lost write between them. */
  #mayFollow(baseOffset: number): boolean {
    if (baseOffset <= this.#endOffset) return baseOffset === this.#endOffset;
    if (baseOffset <= this.#request.recoveryPoint) return true;
    return this.#mayHaveGaps && baseOffset <= this.#gaplessFrom;
  }

  #take(batch: Batch): void {
    // The topic was compacted once, here or at the leader from which this log comes. The header of
    // an older message does not tell how many it wraps.
    const lacksRecords = batch.magic === MAGIC && batch.recordCount <= batch.lastOffsetDelta;
    if (lacksRecords || batch.isFrom(this.#endOffset + 1)) this.#mayHaveGaps = true;
    this.#epochs.assignOf(batch);
    if (this.#epochs.followsCopy(batch)) this.#producers.forgetCoordinators();
    // The log may start inside a batch, whose remaining records can still be aborted.
    if (batch.lastOffset >= this.#request.logStartOffset) {
      const aborted = replay(this.#producers, batch);
      if (aborted !== undefined) this.#aborted.push(aborted);
    }
    this.#endOffset = batch.nextOffset;
  }

  async #deleteSegments(baseOffsets: readonly number[]): Promise<void> {
    if (baseOffsets.length === 0) return;
    const paths = await doomSegments(this.#files, this.#request.directory, { baseOffsets });
    for (const path of paths) await this.#files.remove(path);
  }

  /** For good: after a loss of power they must not be back behind what is written from here on. */
  async #dropSegments(offsets: readonly number[]): Promise<void> {
    const { directory } = this.#request;
    for (const baseOffset of offsets) {
      const file = await this.#files.open(this.#path(baseOffset, "log"));
      this.#bytesTruncated += file.size;
      await file.close();
      await removeSegmentFiles(this.#files, directory, baseOffset);
    }
    if (offsets.length > 0) await this.#files.syncDirectory(directory);
  }

  /**
   * The leader epochs are written with the next sync: until then, another recovery derives them
   * from the same batches. The survey removes the producer snapshots above the end.
   */
  async #finish(): Promise<void> {
    const { directory } = this.#request;
    const endOffset = this.#endOffset;
    this.#epochs.truncateFromEnd(endOffset);
    const producers = this.#producers.all();
    // Who would read it finds none of them in the batches either.
    if (producers.length === 0) return;
    const snapshot = { offset: endOffset, producers, isSynced: false };
    await writeSnapshot(this.#files, directory, snapshot);
  }

  #path(baseOffset: number, suffix: SegmentSuffix): string {
    return `${this.#request.directory}/${segmentFileName(baseOffset, suffix)}`;
  }
}

const REWRITE_BYTES = 1024 * 1024;

/** The kernel may forget a writeback error once the file is closed, so this syncs it. */
async function rewrite(file: DataFile, start: number, end: number): Promise<void> {
  for (let at = start; at < end; at += REWRITE_BYTES) {
    file.write([await file.read(at, Math.min(REWRITE_BYTES, end - at))], at);
  }
  if (start < end) await file.sync();
}

/** Whole it is already: `scan` sees to that. */
function isSound(batch: Batch, nextOffset: number): boolean {
  return batch.lastOffset < nextOffset && batch.isCrcValid();
}
