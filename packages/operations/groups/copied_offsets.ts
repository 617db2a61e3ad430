// Adapts the finished offsets of a share group to a copy of their log.

import type { LogExtent } from "@odradek/metadata/copies";

export interface FinishedRange {
  readonly firstOffset: number;
  /** Inclusive. */
  readonly lastOffset: number;
}

/** A finished range beyond the end of the log would make a share group skip new records. */
export function clampRanges(ranges: readonly FinishedRange[], log: LogExtent): FinishedRange[] {
  return ranges
    .map(({ firstOffset, lastOffset }) => ({
      firstOffset: Math.max(firstOffset, log.startOffset),
      lastOffset: Math.min(lastOffset, log.endOffset - 1),
    }))
    .filter(({ firstOffset, lastOffset }) => firstOffset <= lastOffset);
}
