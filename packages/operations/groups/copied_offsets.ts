// Adapts a group's offsets to a copy of their log. An offset outside the log would make a consumer
// apply `auto.offset.reset`, which can skip records.

export interface EpochOffset {
  readonly offset: number;
  /** -1 if unknown. */
  readonly leaderEpoch: number;
}

export interface FinishedRange {
  readonly firstOffset: number;
  /** Inclusive. */
  readonly lastOffset: number;
}

interface LogExtent {
  readonly startOffset: number;
  readonly endOffset: number;
}

/** A moved offset loses its leader epoch, which a consumer would take for a truncation. */
export function clampOffset<Offset extends EpochOffset>(committed: Offset, log: LogExtent): Offset {
  const offset = Math.max(log.startOffset, Math.min(log.endOffset, committed.offset));
  return offset === committed.offset ? committed : { ...committed, offset, leaderEpoch: -1 };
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
