// Finds offsets by timestamp and by leader epoch, for ListOffsets and OffsetForLeaderEpoch.

import { type EpochEnd, findByTimestamp, findLargestTimestamp } from "@odradek/log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Partition } from "./partition.ts";

/** Negative timestamps with a meaning of their own. `SINCE` has their first ListOffsets version. */
const SPECIAL = {
  latest: -1,
  earliest: -2,
  maxTimestamp: -3,
  earliestLocal: -4,
  latestTiered: -5,
  earliestPendingUpload: -6,
} as const;
const SINCE = new Map<number, number>([
  [SPECIAL.latest, 1],
  [SPECIAL.earliest, 1],
  [SPECIAL.maxTimestamp, 7],
  [SPECIAL.earliestLocal, 8],
  [SPECIAL.latestTiered, 9],
  [SPECIAL.earliestPendingUpload, 11],
]);

const CONSUMER = -1;
/** The replica id of debugging tools, which may ask any replica. */
const DEBUGGING_REPLICA = -2;

export interface OffsetQuestion {
  readonly timestamp: number;
  /** The leader epoch that the client knows; -1: not told. */
  readonly leaderEpoch: number;
  readonly replicaId: number;
  readonly isReadCommitted: boolean;
  /** The version of the ListOffsets request. */
  readonly version: number;
}

export interface OffsetAtTime {
  /** -1 if the offset was not found by its time. */
  readonly timestamp: number;
  /** -1 if there is none. */
  readonly offset: number;
  readonly leaderEpoch: number;
}

const NONE: OffsetAtTime = { timestamp: -1, offset: -1, leaderEpoch: -1 };

/** Refuses with UNSUPPORTED_VERSION and the errors of leadership. */
export async function offsetFor(
  partition: Partition,
  question: OffsetQuestion,
): Promise<OffsetAtTime> {
  const { timestamp, version, replicaId } = question;
  const since = timestamp < 0 ? SINCE.get(timestamp) : 0;
  if (since === undefined || since > version) throw new Refusal("UNSUPPORTED_VERSION");
  if (replicaId === DEBUGGING_REPLICA) partition.checkEpoch(question.leaderEpoch);
  else partition.checkLeader(question.leaderEpoch);
  const { log, leaderEpoch } = partition;
  const { logStartOffset: startOffset } = log;
  const start: OffsetAtTime = {
    timestamp: -1,
    offset: startOffset,
    leaderEpoch: log.epochs.epochAt(startOffset),
  };
  const bound = boundOf(partition, question);
  switch (timestamp) {
    case SPECIAL.latest:
      checkIsKnown(partition, question);
      return { timestamp: -1, offset: bound, leaderEpoch };
    case SPECIAL.earliest:
    case SPECIAL.earliestLocal:
      return start;
    case SPECIAL.earliestPendingUpload:
    case SPECIAL.latestTiered:
      return NONE;
  }
  const found = timestamp === SPECIAL.maxTimestamp
    ? await findLargestTimestamp(log)
    : await findByTimestamp(log, timestamp);
  if (found !== undefined && found.offset < bound) return found;
  checkIsKnown(partition, question);
  return NONE;
}

/**
 * Refuses with OFFSET_NOT_AVAILABLE while a new leader does not know the high watermark yet. The
 * answer could be lower than one that the leader before has given.
 */
function checkIsKnown(partition: Partition, { replicaId }: OffsetQuestion): void {
  if (replicaId !== CONSUMER || !partition.isLeader || partition.isHighWatermarkKnown) return;
  throw new Refusal("OFFSET_NOT_AVAILABLE");
}

function boundOf(partition: Partition, { replicaId, isReadCommitted }: OffsetQuestion): number {
  if (replicaId !== CONSUMER) return partition.log.endOffset;
  return isReadCommitted ? partition.lastStableOffset : partition.highWatermark;
}

/** Returns where an epoch ended. Clients and followers learn from it where their log differs. */
export function endOfEpoch(
  partition: Partition,
  { leaderEpoch, epoch }: { readonly leaderEpoch: number; readonly epoch: number },
): EpochEnd {
  partition.checkLeader(leaderEpoch);
  return partition.log.endOffsetForEpoch(epoch);
}
