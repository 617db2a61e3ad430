// Verifies one closed segment, as a job: the size, CRC, offsets and leader epoch of each batch, and
// the indexes. It changes no file. `broker/features/scrubbing/` schedules it and acts on the
// result.

import { type Clock, Fault, type Files, type Job } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { CompactionShare, Pacer } from "../compaction/share.ts";
import type { EpochEntry } from "../directories/checkpoints.ts";
import { LeaderEpochs } from "../epochs.ts";
import { type SegmentSuffix, segmentFileName } from "../segments/parts.ts";
import { OffsetIndexAudit, TimeIndexAudit, TransactionIndexAudit } from "./index_audits.ts";
import { readStored, SegmentReader } from "./segment_reader.ts";

export interface VerifyRequest {
  /** The directory of the partition. */
  readonly directory: string;
  readonly baseOffset: number;
  /** The base offset of the next segment. */
  readonly endOffset: number;
  readonly sizeBytes: number;
  readonly epochs: readonly EpochEntry[];
  readonly batchBytesMax: number;
  /** The memory of a `CompactionShare`, whose rate the caller may change while the job runs. */
  readonly rate: SharedArrayBuffer;
}

/** Bytes of a segment between two valid batches, or between one and an end of the file. */
export interface DamagedRange {
  readonly position: number;
  readonly endPosition: number;
  /** The records that these bytes held lie in [offset, endOffset). */
  readonly offset: number;
  readonly endOffset: number;
}

export type IndexSuffix = "index" | "timeindex" | "txnindex";

export type SegmentDamage =
  | { readonly kind: "records"; readonly ranges: readonly DamagedRange[] }
  | { readonly kind: "indexes"; readonly suffixes: readonly IndexSuffix[] }
  | { readonly kind: "unreadable"; readonly cause: string };

/** Resolves with undefined if the segment is intact. */
export const verifySegment: Job<VerifyRequest, SegmentDamage | undefined> = {
  module: import.meta.url,
  name: "verifySegment",
  isLong: true,
  isPaced: true,
  run: async (request, files, clock) => {
    try {
      return await new Verification(request, files, clock).run();
    } catch (error) {
      if (!(error instanceof Fault) || error.kind !== "disk") throw error;
      return { kind: "unreadable", cause: error.message };
    }
  },
};

/** With more damaged ranges than this, the rest of the segment counts as one. */
const RANGES_MAX = 64;

/** A position between two batches, and the lowest offset that the next one may have. */
interface Boundary {
  readonly position: number;
  readonly offset: number;
}

class Verification {
  readonly #request: VerifyRequest;
  readonly #files: Files;
  readonly #reader: SegmentReader;
  readonly #epochs: LeaderEpochs;
  readonly #unreadableIndexes = new Set<IndexSuffix>();
  /** The leader epoch of the latest batch that was accepted. */
  #lastEpoch: number | undefined;

  constructor(request: VerifyRequest, files: Files, clock: Clock) {
    this.#request = request;
    this.#files = files;
    this.#epochs = new LeaderEpochs(request.epochs);
    const pacer = new Pacer(new CompactionShare(request.rate), clock);
    const throttle = (bytes: number): Promise<void> | undefined => pacer.took(bytes);
    this.#reader = new SegmentReader(files, { ...request, path: this.#path("log"), throttle });
  }

  async run(): Promise<SegmentDamage | undefined> {
    const { baseOffset, sizeBytes } = this.#request;
    const audits = await this.#audits();
    const all = Object.values(audits);
    const ranges: DamagedRange[] = [];
    let at: Boundary = { position: 0, offset: baseOffset };
    let previous = at;
    while (at.position < sizeBytes) {
      const batch = await this.#reader.validBatch(at.position);
      if (batch !== undefined && (await this.#belongs(batch, at))) {
        this.#lastEpoch = batch.leaderEpoch;
        for (const audit of all) audit.add(batch, at.position);
        previous = at;
        at = { position: at.position + batch.bytes.length, offset: batch.nextOffset };
        continue;
      }
      // The CRC does not cover the base offset: if offsets descend, either batch may be wrong.
      const from = batch !== undefined && batch.baseOffset < at.offset ? previous : at;
      const candidates = ranges.length < RANGES_MAX ? audits.index.positions() : [];
      at = await this.#resume({ position: at.position, offset: from.offset }, candidates);
      ranges.push({ ...from, endPosition: at.position, endOffset: at.offset });
      previous = at;
    }
    if (ranges.length > 0) return { kind: "records", ranges };
    const suffixes = (Object.keys(audits) as IndexSuffix[]).filter(
      (one) => this.#unreadableIndexes.has(one) || !audits[one].isValid(),
    );
    return suffixes.length > 0 ? { kind: "indexes", suffixes } : undefined;
  }

  /** Checks the fields that the CRC does not cover. */
  async #belongs(batch: Batch, { position, offset }: Boundary): Promise<boolean> {
    if (!batch.isFrom(offset) || batch.nextOffset > this.#request.endOffset) return false;
    const { leaderEpoch } = batch;
    const epoch = this.#epochs.epochAt(batch.baseOffset);
    // Records from before Kafka 0.11 have no epoch.
    if (epoch < 0 || leaderEpoch === -1 || leaderEpoch === epoch) return true;
    // If a neighbour agrees, the epoch checkpoint is wrong, and no repair of batches would end.
    if (leaderEpoch === this.#lastEpoch) return true;
    const next = position + batch.bytes.length;
    if (next >= this.#request.sizeBytes) return false;
    return (await this.#reader.validBatch(next))?.leaderEpoch === leaderEpoch;
  }

  /** Finds a valid batch after a damaged one, by its stated size or else by the offset index. */
  async #resume(damaged: Boundary, indexed: Iterable<number>): Promise<Boundary> {
    const { sizeBytes, endOffset } = this.#request;
    const stated = await this.#reader.statedBytes(damaged.position);
    for (const candidates of [[damaged.position + stated], indexed]) {
      for (const position of candidates) {
        if (position <= damaged.position || position >= sizeBytes) continue;
        const batch = await this.#reader.validBatch(position);
        if (batch === undefined) continue;
        if (!(await this.#belongs(batch, { position, offset: damaged.offset }))) continue;
        return { position, offset: batch.baseOffset };
      }
    }
    return { position: sizeBytes, offset: endOffset };
  }

  async #audits(): Promise<{
    readonly index: OffsetIndexAudit;
    readonly timeindex: TimeIndexAudit;
    readonly txnindex: TransactionIndexAudit;
  }> {
    const { baseOffset } = this.#request;
    return {
      index: new OffsetIndexAudit(await this.#readIndex("index"), baseOffset),
      timeindex: new TimeIndexAudit(await this.#readIndex("timeindex"), baseOffset),
      txnindex: new TransactionIndexAudit(await this.#readIndex("txnindex")),
    };
  }

  async #readIndex(suffix: IndexSuffix): Promise<Uint8Array> {
    const path = this.#path(suffix);
    if (suffix === "txnindex" && this.#files.modifiedMs(path) === undefined) {
      return new Uint8Array(0);
    }
    try {
      const file = await this.#files.open(path);
      const length = file.size;
      await file.close();
      return await readStored(this.#files, path, { position: 0, length });
    } catch (error) {
      if (!(error instanceof Fault) || error.kind !== "disk") throw error;
      this.#unreadableIndexes.add(suffix);
      return new Uint8Array(0);
    }
  }

  #path(suffix: SegmentSuffix): string {
    const { directory, baseOffset } = this.#request;
    return `${directory}/${segmentFileName(baseOffset, suffix)}`;
  }
}
