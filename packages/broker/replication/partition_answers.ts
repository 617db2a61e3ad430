// Handles a leader's answer for one partition: appends its records, or truncates the log if it
// differs from the leader's. `fetcher.ts` calls it.

import { Fault, safeInteger } from "@odradek/base";
import { errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../replica/replica.ts";
import { truncateFully, truncateTo } from "../replica/writing/copy.ts";
import { cutDiverging, takeFetched } from "./fetched.ts";
import type { Followed, FollowedPartitions } from "./followed_partitions.ts";
import { EARLIEST, LATEST, type LeaderLink, type PartitionAnswer } from "./leader.ts";

/** Half of what one answer may have for a partition by default. */
const NEAR_BYTES = 512 * 1024;
const NO_RECORDS = new Uint8Array(0);

/** Observes what leaders' responses mean for the completeness of replicas. */
export interface FollowerWatch {
  /** Whether to call `leaderEndsAt` once the log reaches the leader's high watermark. */
  needsLeaderEnd(partition: Replica): boolean;
  /** A log that reaches this offset has all records that were committed before the response. */
  leaderEndsAt(partition: Replica, endOffset: number): void;
  /** The log now ends below `highWatermark`, which it had before: committed records are gone. */
  truncated(partition: Replica, highWatermark: number): void;
}

interface FetcherParts {
  readonly leader: Pick<LeaderLink, "endOf">;
  readonly watch: FollowerWatch | undefined;
  readonly partitions: Pick<FollowedPartitions, "get" | "endSession">;
}

/**
 * Returns undefined if there is nothing to wait for. Throws or rejects with the leader's Refusal,
 * or with a Fault if the records are damaged or the disk fails.
 */
export function carryOutAnswer(
  followed: Followed,
  answer: PartitionAnswer,
  fetcher: FetcherParts,
): Promise<void> | undefined {
  const { watch } = fetcher;
  const { partition, leaderEpoch, fetchOffset = 0 } = followed;
  const error = errorName(answer.errorCode);
  if (error === "OFFSET_OUT_OF_RANGE") {
    return watched(partition, fetcher, () => comeWithin(fetcher, followed));
  }
  if (error !== "NONE") throw new Refusal(error);
  const {
    divergingEpoch: { epoch, endOffset },
    records,
  } = answer;
  if (endOffset >= 0n) {
    const end = { epoch, endOffset: Number(endOffset) };
    return watched(partition, fetcher, () => cutDiverging(partition, leaderEpoch, end));
  }
  const highWatermark = safeInteger(answer.highWatermark);
  const needsEnd = watch?.needsLeaderEnd(partition);
  const taking = takeFetched(partition, {
    fetchOffset,
    leaderEpoch,
    records: records ?? NO_RECORDS,
    highWatermark,
    logStartOffset: safeInteger(answer.logStartOffset),
  });
  if (!needsEnd) return taking;
  return Promise.resolve(taking).then(() => reportLeaderEnd(fetcher, followed, highWatermark));
}

/** The high watermark does not suffice: below the minimum ISR, a new leader's stays outdated. */
async function reportLeaderEnd(
  { leader, partitions, watch }: FetcherParts,
  followed: Followed,
  highWatermark: number,
): Promise<void> {
  const { partition, leaderEpoch } = followed;
  if (partition.log.endOffset < highWatermark) return;
  await partition.log.untilConfirmed();
  const endOffset = await leader.endOf(followed, LATEST).catch((error: unknown) => {
    // The next attempt needs another response for this partition.
    partitions.endSession();
    // The next fetch logs a broken connection once for all partitions.
    if (error instanceof Fault && error.kind === "network") return undefined;
    throw error;
  });
  const isCurrent = partitions.get(partition) === followed && partition.isFollowerIn(leaderEpoch);
  if (!isCurrent) partitions.endSession();
  else if (endOffset !== undefined) watch?.leaderEndsAt(partition, endOffset);
}

/** Runs a truncation, reports removed committed records, and refetches an incomplete replica. */
async function watched(
  partition: Replica,
  { partitions, watch }: FetcherParts,
  truncate: () => Promise<void>,
): Promise<void> {
  const { highWatermark } = partition;
  try {
    await truncate();
  } finally {
    // A switch has saved the records that it truncates.
    const isLoss = partition.log.endOffset < highWatermark && partition.origin !== "truncated";
    if (isLoss) watch?.truncated(partition, highWatermark);
    // If the log now ends at the leader's end, no later response of the session has the partition.
    if (watch?.needsLeaderEnd(partition)) partitions.endSession();
  }
}

/** Truncates a log that ends after the leader's. Empties one that ends before that starts. */
async function comeWithin({ leader, partitions }: FetcherParts, followed: Followed): Promise<void> {
  const { partition, leaderEpoch } = followed;
  const { endOffset } = partition.log;
  // Another fetcher may take over in the same leader epoch, and bring the replica in sync.
  const isHandedOver = (): boolean => partitions.get(partition) !== followed;
  const end = await leader.endOf(followed, LATEST);
  if (isHandedOver()) return;
  if (end < endOffset) return await truncateTo(partition, end, leaderEpoch);
  const start = await leader.endOf(followed, EARLIEST);
  if (isHandedOver()) return;
  if (start > endOffset) return await truncateFully(partition, start, leaderEpoch);
  throw new Refusal("OFFSET_OUT_OF_RANGE");
}

/**
 * Whether a replica has nearly everything that its leader has. An answer with few bytes had all
 * that was left. One without any says nothing, since others may have taken the room.
 */
export function isNear(
  { log }: Replica,
  { records, highWatermark }: PartitionAnswer,
  partitionBytesMax: number,
): boolean {
  const nearBytes = Math.min(NEAR_BYTES, partitionBytesMax / 2);
  const bytes = records?.length ?? 0;
  return log.endOffset >= safeInteger(highWatermark) || (bytes > 0 && bytes < nearBytes);
}
