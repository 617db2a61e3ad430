// What a leader knows of a follower, and how each fetch changes it. A follower that fetches from an
// offset has everything below it. Pure functions, which `leadership.ts` calls.

export interface Progress {
  /** The end of the follower's log; -1: it has not fetched from this leader yet. */
  readonly endOffset: number;
  /** The start of the follower's log. */
  readonly startOffset: number;
  /** The epoch of the follower's registration at its last fetch (KIP-903); -1: not told. */
  readonly brokerEpoch: number;
  /** When the follower last fetched, in monotonic ms. */
  readonly fetchedMs: number;
  /** The end of the leader's log at that fetch. */
  readonly leaderEndOffset: number;
  /** When the follower last had everything that the leader had, in monotonic ms. */
  readonly caughtUpMs: number;
  /** When the end of its log last grew, in monotonic ms. */
  readonly advancedMs: number;
}

export interface FollowerFetch {
  readonly offset: number;
  readonly startOffset: number;
  readonly brokerEpoch: number;
  readonly nowMs: number;
  /** The end of the leader's log at this fetch. */
  readonly leaderEndOffset: number;
}

export interface KeptUp {
  /** When the follower last fetched anything, in monotonic ms. */
  readonly atMs: number;
  readonly brokerEpoch: number;
}

/** The progress before the first fetch. In-sync replicas count as caught up at the beginning. */
export function firstProgress(isInSync: boolean, nowMs: number): Progress {
  return {
    endOffset: -1,
    startOffset: 0,
    brokerEpoch: -1,
    fetchedMs: Number.NEGATIVE_INFINITY,
    leaderEndOffset: Number.POSITIVE_INFINITY,
    caughtUpMs: isInSync ? nowMs : Number.NEGATIVE_INFINITY,
    advancedMs: Number.NEGATIVE_INFINITY,
  };
}

/**
 * The progress after a fetch. Under steady writes a follower never has everything. So it also
 * counts as caught up at its previous fetch if it now has what the leader had then.
 */
export function progressAfter(before: Progress, fetch: FollowerFetch): Progress {
  const { offset, startOffset, brokerEpoch, nowMs, leaderEndOffset } = fetch;
  // A restarted follower may have lost records, so what it had before does not count.
  const isNewLife = before.brokerEpoch >= 0 && brokerEpoch !== before.brokerEpoch;
  let caughtUpMs = isNewLife ? Number.NEGATIVE_INFINITY : before.caughtUpMs;
  if (offset >= leaderEndOffset) caughtUpMs = nowMs;
  else if (!isNewLife && offset >= before.leaderEndOffset) {
    caughtUpMs = Math.max(caughtUpMs, before.fetchedMs);
  }
  return {
    endOffset: offset,
    startOffset,
    brokerEpoch,
    fetchedMs: nowMs,
    leaderEndOffset,
    caughtUpMs,
    advancedMs: offset > before.endOffset ? nowMs : before.advancedMs,
  };
}

/**
 * The progress after fetches that did not name the partition, because the follower had everything
 * and nothing new had come. Does not count if the follower was restarted in between.
 */
export function keptUp(before: Progress, { atMs, brokerEpoch }: KeptUp): Progress {
  if (brokerEpoch !== before.brokerEpoch || atMs <= before.fetchedMs) return before;
  return { ...before, fetchedMs: atMs, caughtUpMs: Math.max(before.caughtUpMs, atMs) };
}

/** Whether a follower has been behind for too long to stay in sync. */
export function isLagging(
  { endOffset, caughtUpMs }: Progress,
  { nowMs, lagMsMax, leaderEndOffset }: {
    readonly nowMs: number;
    readonly lagMsMax: number;
    readonly leaderEndOffset: number;
  },
): boolean {
  return endOffset !== leaderEndOffset && nowMs - caughtUpMs > lagMsMax;
}
