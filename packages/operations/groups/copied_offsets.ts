// Adapts a group's offsets to a copy of their log. An offset outside the log would make a consumer
// apply `auto.offset.reset`, which can skip records.

export interface EpochOffset {
  readonly offset: number;
  /** -1 if unknown. */
  readonly leaderEpoch: number;
}

/** A moved offset loses its leader epoch, which a consumer would take for a truncation. */
export function clampOffset<Offset extends EpochOffset>(
  committed: Offset,
  log: { readonly startOffset: number; readonly endOffset: number },
): Offset {
  const offset = Math.max(log.startOffset, Math.min(log.endOffset, committed.offset));
  return offset === committed.offset ? committed : { ...committed, offset, leaderEpoch: -1 };
}
