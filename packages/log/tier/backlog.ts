// The local records of a tiered log that are not uploaded, and since when they have been due.

import { ageOf, Fault, wallTime } from "@odradek/base";
import type { LogCore } from "../core.ts";
import { whenWarm } from "../reading/cold.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { Segment } from "../segments/segment.ts";
import { TaskCancelled } from "../tasks/log_tasks.ts";

export interface UploadLimits {
  readonly lastStableOffset: number;
  /** Whether the volume is full, so that `remote.copy.lag.*` is ignored. */
  readonly isUrgent: boolean;
}

/** After a start, all segments appear due until the manifest is read, which may take this long. */
const CONFIRMATION_MS = 10_000;

export class UploadBacklog {
  readonly #core: LogCore;
  /** Replicas roll at different offsets, so another leader may have uploaded part of a segment. */
  #overlap:
    | { readonly segment: Segment; readonly offset: number; readonly bytes: number }
    | undefined;
  #roll: { readonly segment: Segment; readonly ms: number } | undefined;

  constructor(core: LogCore) {
    this.#core = core;
  }

  get startOffset(): number {
    const { tier, localStartOffset } = this.#core;
    return Math.max(tier?.uploadedEndOffset ?? 0, localStartOffset);
  }

  /** The segments from `startOffset` on. The last is the active one. */
  get segments(): readonly Segment[] {
    const { list } = this.#core;
    return list.all.slice(list.indexOf(this.startOffset));
  }

  /** Until `measure` has resolved, the first segment counts in full. */
  get sizeBytes(): number {
    return this.segments.reduce((sum, one) => sum + one.sizeBytes, 0) - (this.#overlapBytes ?? 0);
  }

  /** The exact `sizeBytes`. Rejects with Fault if the disk fails, or with TaskCancelled. */
  measure(): Promise<number> {
    const core = this.#core;
    return whenWarm({ uses: (file) => core.segments.some((one) => one.uses(file)) }, () => {
      const { startOffset: offset } = this;
      const segment = this.segments[0] as Segment;
      if (segment.isGone) throw new TaskCancelled("the segment is gone");
      if (segment.baseOffset < offset && this.#overlapBytes === undefined) {
        const bytes = segment.locate(offset)?.position ?? segment.sizeBytes;
        this.#overlap = { segment, offset, bytes };
      }
      return this.sizeBytes;
    });
  }

  get #overlapBytes(): number | undefined {
    const { segment, offset, bytes } = this.#overlap ?? {};
    return offset === this.startOffset && segment === this.segments[0] ? bytes : undefined;
  }

  /** The next segment to upload, if it is closed, stable and past the copy lag. */
  due({ lastStableOffset, isUrgent }: UploadLimits): Segment | undefined {
    const { tiering } = this.#core.config;
    const [first, ...later] = this.segments;
    const [next] = later;
    if (tiering?.isCopyDisabled !== false || !first || !next) return undefined;
    if (next.baseOffset > lastStableOffset) return undefined;
    const { copyLagMs, copyLagBytes } = tiering;
    if (isUrgent || copyLagMs === 0 || (copyLagMs < 0 && copyLagBytes < 0)) return first;
    // A missing or future timestamp must not postpone the upload.
    const { timestamp } = first.largestTimestamp;
    const writtenMs = timestamp < 0 ? next.createdMs : Math.min(timestamp, next.createdMs);
    const isOld = copyLagMs > 0 && ageOf(writtenMs, wallTime(this.#core.clock)) >= copyLagMs;
    const laterBytes = later.reduce((sum, one) => sum + one.sizeBytes, 0);
    return isOld || (copyLagBytes >= 0 && laterBytes >= copyLagBytes) ? first : undefined;
  }

  /** Returns the ms for which the next segment has been due. Call it at intervals. */
  observeLag(limits: UploadLimits): number {
    const { tier, clock, config } = this.#core;
    if (tier === undefined) return 0;
    if (config.tiering?.isCopyDisabled) tier.openedOffset = undefined;
    const now = clock.now();
    tier.dueSinceMs = this.due(limits) && (tier.dueSinceMs ?? now);
    const [, next] = this.segments;
    if (tier.dueSinceMs === undefined || next === undefined) return 0;
    const observedMs = Math.max(0, now - Math.max(tier.dueSinceMs, next.createdMs));
    const isStarting = tier.confirmedEpoch === undefined && observedMs < CONFIRMATION_MS;
    if (isStarting || next.baseOffset > (tier.openedOffset ?? -1)) return observedMs;
    return Math.max(observedMs, now - this.#rolledMs(next) - this.#copyDelayMs);
  }

  /** The longest time from the roll of a segment until it is due. */
  get #copyDelayMs(): number {
    const { copyLagMs = 0, copyLagBytes = 0 } = this.#core.config.tiering ?? {};
    if (copyLagMs >= 0) return copyLagMs;
    return copyLagBytes > 0 ? Number.POSITIVE_INFINITY : 0;
  }

  /** `createdMs` does not survive a restart, but the snapshot that the roll wrote does. */
  #rolledMs(segment: Segment): number {
    if (this.#roll?.segment === segment) return this.#roll.ms;
    const { files, directory } = this.#core;
    const modifiedMs = (part: "snapshot" | "log"): number =>
      files.modifiedMs(`${directory}/${segmentFileName(segment.baseOffset, part)}`) ??
      segment.createdMs;
    try {
      this.#roll = { segment, ms: Math.min(modifiedMs("snapshot"), modifiedMs("log")) };
      return this.#roll.ms;
    } catch (error) {
      // The upload reports a failing disk.
      if (error instanceof Fault) return segment.createdMs;
      throw error;
    }
  }
}
