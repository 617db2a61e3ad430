// What the scrubber can do with one closed segment of a live log: verify it, rebuild its indexes,
// or patch its batches. Retention, compaction or a truncation may take the segment away at any
// time. `verify` and `rebuildIndexes` are tasks of the log, and may reject with TaskCancelled.

import type { LogCore } from "../core.ts";
import { type RewriteContext, rewrite } from "../rewriting/rewrite.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { Segment } from "../segments/segment.ts";
import { applyPatches, type SegmentPatch } from "./patch.ts";
import { reindexSegment } from "./reindex_job.ts";
import { type IndexSuffix, type SegmentDamage, verifySegment } from "./verify_job.ts";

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
  verify(limits: VerifyLimits, context: RewriteContext): Promise<SegmentDamage | undefined> {
    const task = (signal: AbortSignal) => this.#verify(limits, { ...context, signal });
    return this.#core.tasks.run("verification", task, context.signal);
  }

  async #verify(limits: VerifyLimits, context: RewriteContext): Promise<SegmentDamage | undefined> {
    const core = this.#core;
    const { baseOffset, endOffset, sizeBytes } = this;
    // A segment that compaction has just swapped in does not have its final name yet.
    await core.durability.settled();
    if (!this.isCurrent || endOffset <= core.localStartOffset) return undefined;
    const { directory, epochs } = core;
    const request = { directory, baseOffset, endOffset, sizeBytes, epochs: epochs.entries };
    const damage = await context.jobs.run(verifySegment, { ...request, ...limits }, context.signal);
    context.signal.throwIfAborted();
    if (!this.isCurrent) return undefined;
    if (damage?.kind === "indexes" && baseOffset < core.localStartOffset) {
      // Recovery does not restore the time and transaction entries of deleted records.
      return damage.suffixes.includes("index") ? damage : undefined;
    }
    if (damage?.kind !== "records") return damage;
    const ranges = damage.ranges.filter((range) => range.endOffset > core.localStartOffset);
    return ranges.length === 0 ? undefined : { kind: "records", ranges };
  }

  /** Needs free space for a copy of the segment. Resolves with false if the segment has changed. */
  rebuildIndexes(damaged: readonly IndexSuffix[], context: RewriteContext): Promise<boolean> {
    const core = this.#core;
    const task = async (signal: AbortSignal): Promise<boolean> => {
      if (!this.isCurrent) return false;
      const { baseOffset, endOffset } = this;
      const segments = core.segments.map((segment) => segment.baseOffset);
      // Snapshots at or below this offset are ignored, and the first segment may need its own.
      const logStartOffset = core.list.startOffset - 1;
      const replay = damaged.includes("txnindex") ? { logStartOffset, segments } : undefined;
      await rewrite(core, { ...context, signal }, (request) =>
        context.jobs.run(reindexSegment, { ...request, baseOffset, endOffset, replay }, signal),
      );
      return true;
    };
    return core.tasks.run("reindexing", task, context.signal);
  }

  /** Resolves with false, and changes nothing, if the patches do not fit or the segment changed. */
  async patch(patches: readonly SegmentPatch[]): Promise<boolean> {
    const core = this.#core;
    const isCompacted = core.config.compaction !== undefined || core.compactedTo !== undefined;
    let isPatched = false;
    await core.endGeneration();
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
