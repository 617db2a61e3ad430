// Finds offsets by timestamp and by leader epoch, for ListOffsets and OffsetForLeaderEpoch.

import {
  type EpochEnd,
  findByTimestamp,
  findLargestTimestamp,
  type TimestampedOffset,
} from "@odradek/log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../replica.ts";
import type { ReplicaOperation } from "../states.ts";
import { uploadedEndOf } from "../tiering.ts";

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
  /** As in `TimestampQuery`. */
  readonly timeoutMs?: number | undefined;
}

export interface TimestampQuery {
  /** Finds the first record at or after this time, or the first with the largest timestamp. */
  readonly timestamp: number | "largest";
  /** Limits a search in tiered storage. Absent or 0: `remote.list.offsets.request.timeout.ms`. */
  readonly timeoutMs?: number | undefined;
}

export interface OffsetAtTime {
  /** -1 if the offset was not found by its time. */
  readonly timestamp: number;
  /** -1 if there is none. */
  readonly offset: number;
  readonly leaderEpoch: number;
}

const NONE: OffsetAtTime = { timestamp: -1, offset: -1, leaderEpoch: -1 };

/**
 * Returns a promise only if it has to search the log. Throws Refusal with UNSUPPORTED_VERSION or an
 * error of leadership.
 */
export function offsetFor(
  partition: Replica,
  question: OffsetQuestion,
  search = searchLocally,
): OffsetAtTime | Promise<OffsetAtTime> {
  const { timestamp, version, replicaId, timeoutMs } = question;
  const since = timestamp < 0 ? SINCE.get(timestamp) : 0;
  if (since === undefined || since > version) throw new Refusal("UNSUPPORTED_VERSION");
  partition.check(operationOf(replicaId), question.leaderEpoch);
  const { log, leaderEpoch } = partition;
  if (timestamp === SPECIAL.earliest) return withEpoch(partition, log.logStartOffset);
  if (timestamp === SPECIAL.earliestLocal) return withEpoch(partition, log.localStartOffset);
  const bound = boundOf(partition, question);
  if (timestamp === SPECIAL.latestTiered || timestamp === SPECIAL.earliestPendingUpload) {
    const offset = uploadBoundary(partition, timestamp);
    return offset !== undefined && offset < bound ? withEpoch(partition, offset) : NONE;
  }
  // Until a new leader knows the high watermark, it could return less than its predecessor has.
  const isKnown = replicaId !== CONSUMER || !partition.isLeader || partition.isHighWatermarkKnown;
  if (timestamp !== SPECIAL.latest) {
    const wanted = timestamp === SPECIAL.maxTimestamp ? "largest" : timestamp;
    return search(partition, { timestamp: wanted, timeoutMs }).then((found) => {
      if (found !== undefined && found.offset < bound) return found;
      if (!isKnown) throw new Refusal("OFFSET_NOT_AVAILABLE");
      return NONE;
    });
  }
  if (!isKnown) throw new Refusal("OFFSET_NOT_AVAILABLE");
  if (partition.origin === "mirror") {
    // A mirror's log lacks the leader's epoch, so OffsetForLeaderEpoch would not know it.
    return { timestamp: -1, offset: bound, leaderEpoch: log.epochs.epochAt(bound - 1) };
  }
  return { timestamp: -1, offset: bound, leaderEpoch };
}

function operationOf(replicaId: number): ReplicaOperation {
  if (replicaId >= 0) return "lead";
  return replicaId === DEBUGGING_REPLICA ? "inspect" : "read";
}

/** Searches the local log, and keeps the partition on this reactor meanwhile. */
export async function searchLocally(
  replica: Replica,
  { timestamp }: TimestampQuery,
): Promise<TimestampedOffset | undefined> {
  const { log } = replica;
  replica.beginRequest();
  try {
    if (timestamp === "largest") return await findLargestTimestamp(log);
    return await findByTimestamp(log, timestamp);
  } finally {
    replica.endRequest();
  }
}

function withEpoch({ log }: Replica, offset: number): OffsetAtTime {
  return { timestamp: -1, offset, leaderEpoch: log.epochs.epochAt(offset) };
}

/** The last uploaded offset (KIP-1005) or the one after it (KIP-1023), if it is known. */
function uploadBoundary(partition: Replica, timestamp: number): number | undefined {
  const { tier, logStartOffset, localStartOffset } = partition.log;
  if (tier === undefined) return undefined;
  const end = uploadedEndOf(partition);
  if (timestamp === SPECIAL.latestTiered) {
    if (end === undefined) return undefined;
    // As in Kafka, the offset outlasts the expiry of its record.
    return end > logStartOffset ? end - 1 : tier.lastTieredOffset;
  }
  if (end !== undefined) return Math.max(end, logStartOffset);
  return logStartOffset === localStartOffset ? logStartOffset : undefined;
}

function boundOf(partition: Replica, { replicaId, isReadCommitted }: OffsetQuestion): number {
  if (replicaId !== CONSUMER) return partition.log.endOffset;
  return isReadCommitted ? partition.lastStableOffset : partition.highWatermark;
}

/** Returns where an epoch ended. Clients and followers learn from it where their log differs. */
export function endOfEpoch(
  partition: Replica,
  { leaderEpoch, epoch }: { readonly leaderEpoch: number; readonly epoch: number },
): EpochEnd {
  partition.check("read", leaderEpoch);
  return partition.log.endOffsetForEpoch(epoch);
}
