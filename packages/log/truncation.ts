// The end of a log is cut off, as a follower does with what its leader does not have (KIP-101,
// KIP-279, KIP-595). Nothing may be appended until it is done.
//
// 1. The smaller end is published: nobody begins to read what goes.
// 2. Work on the files that is under way ends: nothing is synced or renamed that is cut.
// 3. Whole segments go, and the one that holds the new end is cut at a batch: the file waits for
//    its readers, at most a second, and destroys the connections of those that are left.
// 4. Indexes, leader epochs, producers and the recovery point follow.
// 5. The checkpoint files are lowered to the new end. If that fails, the log has failed.

import { markCompacted } from "./compaction/mark.ts";
import type { LogCore } from "./core.ts";
import { throwLostWrite } from "./durability.ts";
import { withEmptyingMark } from "./opening/emptying_mark.ts";
import { removeGaplessMark } from "./opening/gapless_mark.ts";
import { withTruncationMark } from "./opening/roll_marks.ts";
import { loadProducers } from "./producers/load.ts";
import { ProducerStates } from "./producers/producers.ts";
import { lowerFirstRecentOffset } from "./producers/recent_writers.ts";
import { removeSnapshots } from "./producers/snapshot_files.ts";
import { discard } from "./removal.ts";
import { makeSegment } from "./rolling.ts";

/** As `PartitionLog.truncateTo`. */
export async function truncateTo(core: LogCore, offset: number): Promise<void> {
  if (offset < core.endOffset) await asTruncation(core, () => removeFrom(core, offset));
}

/** As `PartitionLog.truncateFully`. */
export function truncateFully(core: LogCore, offset: number): Promise<void> {
  return asTruncation(core, () => restartAt(core, offset));
}

/** Removes the empty segment that was created after a gap, if a leader change skipped its batch. */
export function removeUnusedSegment(core: LogCore): Promise<void> {
  const { directory, durability, endOffset, files, list } = core;
  return durability.exclusively(async () => {
    await discard(core, list.removeFrom(endOffset + 1));
    durability.hasNewNames();
    await removeSnapshots(files, directory, (offset) => offset > endOffset);
  });
}

export function asTruncation(core: LogCore, change: () => Promise<void>): Promise<void> {
  const { tasks } = core;
  const truncate = async (): Promise<void> => {
    if (core.confirmation !== undefined) await core.endGeneration();
    await change();
  };
  return tasks.run("truncation", () => tasks.interrupt("the log is being truncated", truncate));
}

async function removeFrom(core: LogCore, offset: number): Promise<void> {
  const { list, durability } = core;
  // A tiered log has the producers at its first segment, but not below. It then restarts at the log
  // start offset, so that it is rebuilt from the store.
  const keepsTier = offset === list.startOffset && core.logStartOffset < offset;
  if (offset <= list.startOffset && !keepsTier) {
    return await restartAt(core, Math.min(offset, core.logStartOffset));
  }
  const [holder] = core.segments.slice(list.indexOf(offset - 1));
  const endOffset = Math.min(offset, await holder?.startOf(offset) ?? offset);
  // The next segment may begin at the new end, and recovery must then accept the gap before it.
  if (core.compactedTo === undefined && (await followsGap(core, endOffset))) {
    await markCompacted(core, () => core.lowerCheckpoints?.("current"));
  }
  core.isBeingCut = true;
  core.publish({ localStartOffset: Math.min(core.localStartOffset, endOffset), endOffset });
  if (core.tier !== undefined) {
    core.tier.startOffset = Math.min(core.tier.startOffset, endOffset);
    core.tier.uploadedEndOffset = Math.min(core.tier.uploadedEndOffset, endOffset);
  }
  await durability.exclusively(async () => {
    // From last to first, so that a crash leaves a shorter log instead of a hole.
    await discard(core, list.removeFrom(endOffset).toReversed());
    await withTruncationMark(core, list.active.baseOffset, async () => {
      await list.active.truncate(endOffset);
      core.isBeingCut = false;
      // Otherwise a power loss could bring back the removed records, after newer ones.
      await list.active.sync().catch(throwLostWrite);
    });
    durability.cutTo(endOffset);
    await forget(core, endOffset);
    core.producers = await producersAt(core, endOffset);
    await core.lowerCheckpoints?.(endOffset);
  });
}

/** Whether compaction has removed the batch that held the previous offset. */
async function followsGap({ list, segments }: LogCore, offset: number): Promise<boolean> {
  if (offset <= list.startOffset) return false;
  const start = await segments[list.indexOf(offset - 1)]?.startOf(offset - 1);
  return start === undefined || start >= offset;
}

function producersAt(core: LogCore, offset: number): Promise<ProducerStates> {
  return loadProducers(core.files, {
    directory: core.directory,
    segments: core.segments.map(({ baseOffset }) => baseOffset),
    logStartOffset: core.snapshotFloor,
    offset,
    epochs: core.epochs,
  });
}

/** Empties the log. It must run within `asTruncation`. */
export async function restartAt(core: LogCore, offset: number): Promise<void> {
  const { list, durability } = core;
  core.publish({ localStartOffset: offset, endOffset: offset });
  core.resetTier();
  await durability.exclusively(async () => {
    const removed = core.segments;
    for (const segment of removed) segment.part();
    await withEmptyingMark(core, () => discard(core, removed));
    list.replaceAll([await makeSegment(core, offset)]);
    durability.hasNewNames();
    durability.cutTo(offset);
    await forget(core, Number.NEGATIVE_INFINITY);
    core.producers = new ProducerStates();
    await core.lowerCheckpoints?.(offset);
  });
}

/** Leader epochs and producer snapshots from an offset on. */
async function forget(core: LogCore, endOffset: number): Promise<void> {
  core.truncations++;
  core.checkpointedStart = Math.min(core.checkpointedStart, core.logStartOffset);
  // The log may now end within a gap, or below the mark's offset.
  await removeGaplessMark(core);
  if (core.compactedTo !== undefined && core.compactedTo > core.endOffset) {
    core.compactedTo = core.endOffset;
  }
  core.epochs.truncateFromEnd(endOffset);
  core.writeEpochs();
  await removeSnapshots(core.files, core.directory, (offset) => offset > endOffset);
  await lowerFirstRecentOffset(core.files, core.directory, core.endOffset);
}
