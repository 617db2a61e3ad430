// The committed bytes of a log at one moment, as ranges of its segment files. A backup opens the
// files and then checks that they are still those. It is no task of the log, so a slow store delays
// neither compaction nor retention.

import type { LogCore } from "../core.ts";
import { whenWarm } from "../reading/cold.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { Segment } from "../segments/segment.ts";

/** The whole batches of [startOffset, endOffset) in one file. */
export interface SegmentRange {
  readonly path: string;
  readonly position: number;
  readonly sizeBytes: number;
  readonly startOffset: number;
  readonly endOffset: number;
}

export interface CapturedRanges {
  readonly ranges: readonly SegmentRange[];
  /** False once a path may name another file. */
  readonly isCurrent: () => boolean;
}

/** The files that one backup of a log holds open. Compaction may replace all others. */
const SEGMENTS_MAX = { compacted: 1024, other: 16 };

export class BackupSource {
  readonly #core: LogCore;

  constructor(core: LogCore) {
    this.#core = core;
  }

  /** As `LogCore.swaps`. */
  get swaps(): number {
    return this.#core.swaps;
  }

  /**
   * The first ranges of [from, upTo); undefined if the log has changed during the call. `from` must
   * be local. Rejects with Fault if the disk fails.
   */
  async capture(from: number, upTo: number): Promise<CapturedRanges | undefined> {
    const core = this.#core;
    const { directory, swaps, truncations, config } = core;
    const first = Math.max(0, core.list.indexOf(from));
    const segments = core.segments
      .slice(first, first + SEGMENTS_MAX[config.compaction ? "compacted" : "other"])
      .filter(({ baseOffset }, i) => i === 0 || baseOffset < upTo);
    const isCurrent = (): boolean =>
      core.directory === directory &&
      core.swaps === swaps &&
      core.truncations === truncations &&
      !core.isBeingCut &&
      !segments.some(({ isGone }) => isGone);
    // A segment that compaction has just swapped in does not have its final name yet.
    await core.durability.settled();
    core.durability.check();
    return await whenWarm({ uses: (file) => segments.some((one) => one.uses(file)) }, () => {
      if (!isCurrent()) return undefined;
      const ranges = segments.map((one, i) => this.#range(one, i ? one.baseOffset : from, upTo));
      return { ranges, isCurrent };
    });
  }

  #range(segment: Segment, startOffset: number, upTo: number): SegmentRange {
    const segmentEnd = this.#core.endOf(segment);
    const positionOf = (offset: number): number => {
      if (offset <= segment.baseOffset) return 0;
      const batch = offset < segmentEnd ? segment.locate(offset) : undefined;
      return batch?.position ?? segment.sizeBytes;
    };
    const path = `${this.#core.directory}/${segmentFileName(segment.baseOffset, "log")}`;
    const endOffset = Math.min(segmentEnd, upTo);
    const position = positionOf(startOffset);
    return { path, position, sizeBytes: positionOf(endOffset) - position, startOffset, endOffset };
  }
}
