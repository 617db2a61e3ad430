// A restored or mirrored log keeps the leader epochs of its source, and continues far above them.

/** A copy's leader epochs begin this far above the source's, which may have advanced since. */
export const COPY_EPOCH_GAP = 1_000_000;
