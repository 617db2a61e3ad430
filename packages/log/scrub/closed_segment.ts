// What the scrubber can do with one closed segment of a live log: verify it, rebuild its indexes,
// or patch its batches. Retention, compaction or a truncation may take the segment away at any
// time.

import type { Jobs } from "@odradek/base";
import { inRewriteTurn } from "../compaction/rewrite_turn.ts";
import { removeCleaned, swapIn } from "../compaction/swap.ts";
import type { LogCore } from "../core.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { Segment } from "../segments/segment.ts";
import { applyPatches, type SegmentPatch } from "./patch.ts";
import { reindexSegment } from "./reindex_job.ts";
import { type IndexSuffix, type SegmentDamage, verifySegment } from "./verify_job.ts";

export interface ScrubContext {
  readonly jobs: Jobs;
  readonly signal: AbortSignal;
}

export interface VerifyLimits {
  /** The memory of a `CompactionShare` that holds the read rate. */
  readonly rate: SharedArrayBuffer;
  /** A batch that states a larger size counts as damaged. */
  readonly batchBytesMax: number;
}

export class ClosedSegment {
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
  readonly #core: LogCore;
  readonly #segment: Segment;

  private constructor(core: LogCore, segment: Segment) {
    this.#core = core;
    this.#segment = segment;
    this.baseOffset = segment.baseOffset;
    this.endOffset = core.endOf(segment);
    this.sizeBytes = segment.sizeBytes;
  }

  /** Returns the segment with this base offset, if it is closed and its files are complete. */
  static at(core: LogCore, baseOffset: number): ClosedSegment | undefined {
    const segment = core.segments[core.list.indexOf(baseOffset)];
    if (segment?.baseOffset !== baseOffset) return undefined;
    const closed = new ClosedSegment(core, segment);
    return closed.isCurrent ? closed : undefined;
  }

  get path(): string {
    return `${this.#core.directory}/${segmentFileName(this.baseOffset, "log")}`;
  }

  /** False once the segment has been removed, replaced or truncated. */
  get isCurrent(): boolean {
    const core = this.#core;
    const segment = this.#segment;
    return (
      !segment.isGone &&
      !core.isBeingCut &&
      segment !== core.list.active &&
      segment.sizeBytes === this.sizeBytes &&
      core.endOf(segment) === this.endOffset &&
      this.endOffset <= core.durability.recoveryPoint
    );
  }

  /** Resolves with undefined if the segment is intact, or if it has changed meanwhile. */
  async verify(limits: VerifyLimits, context: ScrubContext): Promise<SegmentDamage | undefined> {
    const core = this.#core;
    const { baseOffset, endOffset, sizeBytes } = this;
    // A segment that compaction has just swapped in does not have its final name yet.
    await core.durability.settled();
    if (!this.isCurrent || endOffset <= core.startOffset) return undefined;
    const { directory, epochs } = core;
    const request = { directory, baseOffset, endOffset, sizeBytes, epochs: epochs.entries };
    const damage = await context.jobs.run(verifySegment, { ...request, ...limits }, context.signal);
    if (!this.isCurrent) return undefined;
    if (damage?.kind === "indexes" && baseOffset < core.startOffset) {
      // Recovery does not restore the time and transaction entries of deleted records.
      return damage.suffixes.includes("index") ? damage : undefined;
    }
    if (damage?.kind !== "records") return damage;
    const ranges = damage.ranges.filter((range) => range.endOffset > core.startOffset);
    return ranges.length === 0 ? undefined : { kind: "records", ranges };
  }

  /** Needs free space for a copy of the segment. Resolves with false if the segment has changed. */
  rebuildIndexes(damaged: readonly IndexSuffix[], context: ScrubContext): Promise<boolean> {
    const core = this.#core;
    return inRewriteTurn(core, async () => {
      if (!this.isCurrent) return false;
      await core.durability.exclusively(() => removeCleaned(core));
      core.hasCleaned = true;
      try {
        return await this.#reindex(damaged.includes("txnindex"), context);
      } finally {
        await core.durability.exclusively(() => removeCleaned(core));
      }
    });
  }

  async #reindex(isReplayed: boolean, { jobs, signal }: ScrubContext): Promise<boolean> {
    const core = this.#core;
    const segments = core.segments.map(({ baseOffset }) => baseOffset);
    const request = {
      directory: core.directory,
      baseOffset: this.baseOffset,
      endOffset: this.endOffset,
      indexIntervalBytes: core.config.indexIntervalBytes,
      // Snapshots at or below this offset are ignored, and the first segment may need its own.
      replay: isReplayed ? { logStartOffset: core.list.startOffset - 1, segments } : undefined,
    };
    const copy = await jobs.run(reindexSegment, request, signal);
    let isSwapped = false;
    await core.durability.exclusively(async () => {
      isSwapped = this.isCurrent;
      if (isSwapped) await swapIn(core, [this.#segment], copy);
    });
    return isSwapped;
  }

  /** Resolves with false, and changes nothing, if the patches do not fit or the segment changed. */
  async patch(patches: readonly SegmentPatch[]): Promise<boolean> {
    const core = this.#core;
    const isCompacted = core.config.compaction !== undefined || core.compactedTo !== undefined;
    let isPatched = false;
    await core.durability.exclusively(async () => {
      if (!this.isCurrent) return;
      const file = await core.files.open(this.path);
      try {
        isPatched =
          file.size === this.sizeBytes && (await applyPatches(file, patches, { isCompacted }));
      } finally {
        this.#segment.dropCachedBytes();
        await file.close();
      }
    });
    return isPatched;
  }
}
