// Repairs a segment with damaged or unreadable batches from the leader's copy. The caller has taken
// the replica out of the ISR. No record is removed before the leader has returned a valid copy of
// it.

import { Fault } from "@odradek/base";
import type { ClosedSegment, DamagedRange, PartitionLog, SegmentPatch } from "@odradek/log";
import { type Batch, batchOf } from "@odradek/protocol/records/batch";
import type { LeaderCopy } from "./leader_copy.ts";

export interface RepairRequest {
  readonly log: PartitionLog;
  /** The high watermark of the replica: the leader must have everything below it. */
  readonly highWatermark: number;
  readonly segment: ClosedSegment;
  /** Undefined if the segment cannot be read. */
  readonly ranges: readonly DamagedRange[] | undefined;
}

/** Patches are held in memory. Larger damage is repaired by replication. */
const PATCH_BYTES_MAX = 32 * 1024 * 1024;

/** Returns what was done, for the log. Rejects as `LeaderCopy` does, with the replica unchanged. */
export async function repairFromLeader(
  request: RepairRequest,
  leader: LeaderCopy,
): Promise<string> {
  const { segment, ranges } = request;
  const localStart = await leader.localStartOffset();
  const copyOf: CopyOf = ({ offset, endOffset }) =>
    leader.batches(Math.max(offset, localStart), endOffset);
  const replaced = ranges && (await patchFrom(segment, ranges, copyOf));
  if (replaced !== undefined) return `${replaced} with the leader's`;
  if (!segment.isCurrent) return "the segment has since been removed";
  return await truncate(request, leader, localStart);
}

/** Yields the intact batches of a range. Each is valid until the next one is requested. */
type CopyOf = (range: DamagedRange) => AsyncIterable<Batch>;

/** Returns what was done, or undefined if the copy cannot fill the ranges. */
export async function patchFrom(
  segment: ClosedSegment,
  ranges: readonly DamagedRange[],
  copyOf: CopyOf,
): Promise<string | undefined> {
  const patches = await fetchPatches(ranges, copyOf);
  if (patches === undefined || !(await segment.patch(patches))) return undefined;
  const count = patches.reduce((sum, { batches }) => sum + batches.length, 0);
  return `replaced ${count} ${count === 1 ? "batch" : "batches"}`;
}

async function fetchPatches(
  ranges: readonly DamagedRange[],
  copyOf: CopyOf,
): Promise<SegmentPatch[] | undefined> {
  const bytesOf = ({ position, endPosition }: DamagedRange): number => endPosition - position;
  if (ranges.reduce((sum, range) => sum + bytesOf(range), 0) > PATCH_BYTES_MAX) return undefined;
  const patches: SegmentPatch[] = [];
  for (const range of ranges) {
    const batches: Batch[] = [];
    let remainingBytes = bytesOf(range);
    for await (const batch of copyOf(range)) {
      remainingBytes -= batch.bytes.length;
      if (remainingBytes < 0) return undefined;
      batches.push(batchOf(new Uint8Array(batch.bytes)));
    }
    patches.push({ range, batches });
  }
  return patches;
}

/**
 * Removes the segment and all later ones, which replication then copies again. Records below the
 * leader's local start offset stay in tiered storage, whose upload has verified them.
 */
async function truncate(
  { log, highWatermark, segment }: RepairRequest,
  leader: LeaderCopy,
  leaderLocalStart: number,
): Promise<string> {
  const leaderStart = log.tier === undefined ? leaderLocalStart : await leader.startOffset();
  // The leader's tombstones and markers match only its own older segments.
  const isCompacted = log.config.compaction !== undefined || log.compactedTo !== undefined;
  const isWhole = isCompacted || segment.baseOffset <= Math.max(leaderStart, log.localStartOffset);
  const offset = isWhole ? leaderStart : segment.baseOffset;
  const leaderEnd = await leader.endOffset();
  if (leaderEnd < highWatermark) {
    const ends = `ends at offset ${leaderEnd}, below the high watermark ${highWatermark}`;
    throw new Fault("corrupt", `The leader's copy ${ends}`);
  }
  let verifiedBytes = 0;
  const from = Math.max(offset, leaderLocalStart);
  for await (const batch of leader.batches(from, Math.min(leaderEnd, log.endOffset))) {
    verifiedBytes += batch.bytes.length;
  }
  // Otherwise the leader could add this replica to the ISR on the evidence of the fetches above.
  await leader.reportEnd(offset);
  await (isWhole ? log.truncateFully(offset) : log.truncateTo(offset));
  return `verified ${verifiedBytes} bytes of the leader's copy and truncated to offset ${offset}`;
}
