// Which snapshots have had their time: from the oldest on, by age and by the size of snapshots and
// log together, but never the newest. With a snapshot goes the part of the log that only it needed:
// what lies below the next one.

import { ageOf, type Clock, type Files, type WallTime, wallTime } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import { readCheckpointTimestamp } from "../checkpoint_file.ts";
import { storedSnapshots } from "./stored.ts";

export interface CleaningLimits {
  /** Of log and snapshots together. Below zero: no limit. */
  readonly retentionBytes: number;
  /** Below zero: no limit. */
  readonly retentionMs: number;
}

export interface AgedSnapshot {
  readonly endOffset: number;
  readonly sizeBytes: number;
  /** Of the last record in it, wall clock ms. */
  readonly lastTimestamp: number;
}

export interface LogSegment {
  readonly baseOffset: number;
  readonly sizeBytes: number;
}

export interface CleaningTerms extends WallTime {
  readonly limits: CleaningLimits;
  /** Oldest first. */
  readonly segments: readonly LogSegment[];
}

export interface CleaningContext {
  readonly files: Files;
  readonly clock: Clock;
  readonly log: PartitionLog;
  readonly limits: CleaningLimits;
}

/**
 * Removes what has had its time. The log may begin later then: the quorum must be told, for a
 * leader that does not know would offer to others what is gone.
 */
export async function clean({ files, clock, log, limits }: CleaningContext): Promise<void> {
  const stored = await storedSnapshots(files, log.directory);
  const aged = await Promise.all(stored.map(async (snapshot) => ({
    ...snapshot,
    lastTimestamp: await readCheckpointTimestamp(files, snapshot.path),
  })));
  const count = expiredSnapshots(aged, { limits, segments: log.segments, ...wallTime(clock) });
  // Snapshots first: what the log loses, the newest of them holds.
  for (const { path } of stored.slice(0, count)) await files.remove(path);
  const oldest = stored[count];
  if (count === 0 || oldest === undefined) return;
  // The rest of a segment stays readable, and its epochs known.
  log.advanceStart(log.segmentOf(oldest.endOffset)?.baseOffset ?? 0);
  log.removeFirst(await log.expired(oldest.endOffset));
}

/** How many go. `snapshots`: oldest first. */
export function expiredSnapshots(
  snapshots: readonly AgedSnapshot[],
  { limits, segments, ...time }: CleaningTerms,
): number {
  let count = 0;
  while (count < snapshots.length - 1) {
    const [oldest] = snapshots.slice(count) as [AgedSnapshot];
    const isOld = limits.retentionMs >= 0 && ageOf(oldest.lastTimestamp, time) > limits.retentionMs;
    const size = sizeFrom(snapshots.slice(count), segments);
    const isTooMuch = limits.retentionBytes >= 0 && size > limits.retentionBytes;
    if (!isOld && !isTooMuch) break;
    count++;
  }
  return count;
}

/** Bytes of these snapshots, and of what of the log is not below the oldest of them. */
function sizeFrom(snapshots: readonly AgedSnapshot[], segments: readonly LogSegment[]): number {
  const startOffset = snapshots[0]?.endOffset ?? 0;
  const kept = segments.filter((_, i) => (segments[i + 1]?.baseOffset ?? Infinity) > startOffset);
  return [...snapshots, ...kept].reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
