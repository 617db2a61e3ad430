// A new segment begins: the one before gets its last index entries, and is synced behind the back
// of the appends that follow.

import { markCompacted } from "./compaction/mark.ts";
import type { LogCore } from "./core.ts";
import { throwLostWrite } from "./durability.ts";
import { removeGaplessMark, writeGaplessMark } from "./opening/gapless_mark.ts";
import { removeRollMarks, type RollMark, writeRollMark } from "./opening/roll_marks.ts";
import { writeSnapshot } from "./producers/snapshot_files.ts";
import type { Segment } from "./segments/segment.ts";
import { openSegment, removeSegmentFiles } from "./segments/segment_files.ts";

/** `baseOffset` is the log's end, or lies behind it where a follower's leader has a gap. */
export async function roll(core: LogCore, baseOffset: number): Promise<void> {
  const { directory, durability, files, list } = core;
  const old = list.active;
  if (old.sizeBytes === 0 && old.baseOffset === baseOffset) return;
  if (baseOffset > core.endOffset && core.compactedTo === undefined) {
    await markCompacted(core, () => core.lowerCheckpoints?.("current"));
  }
  old.finishIndexes();
  // What ends at the recovery point is not looked at again by a start: its indexes must be there.
  if (durability.recoveryPoint >= core.endOffset) await old.syncIndexes();
  await durability.firstNames();
  const isUnsynced = old.sizeBytes > 0 && durability.recoveryPoint < core.endOffset;
  const marks = isUnsynced ? [{ baseOffset: old.baseOffset, sizeBytes: old.sizeBytes }] : [];
  list.push(await makeSuccessor(core, baseOffset, marks));
  durability.hasNewNames();
  const producers = core.producers.all();
  durability.later(async () => {
    // Unless the segment has gone again: its snapshot would stay behind.
    const isThere = baseOffset >= list.startOffset;
    if (isThere) await writeSnapshot(files, directory, { offset: baseOffset, producers });
    const endOffset = Math.min(baseOffset, core.endOffset);
    await durability.flushTo(endOffset);
    // A truncation has lowered the end, but a crash can still prevent it from removing the segment.
    const isSkipped = marks.length > 0 && old.baseOffset >= endOffset && !old.isGone;
    if (isSkipped) await old.sync().catch(throwLostWrite);
    await removeRollMarks(files, directory, marks);
  });
}

/** Writes the roll marks, then creates the next segment. Leaves neither behind if it fails. */
async function makeSuccessor(
  core: LogCore,
  baseOffset: number,
  marks: readonly RollMark[],
): Promise<Segment> {
  const { directory, durability, files } = core;
  try {
    for (const mark of marks) await writeRollMark(files, directory, mark);
    if (marks.length > 0) await secureRoll(core, baseOffset);
    return await makeSegment(core, baseOffset);
  } catch (error) {
    await removeRollMarks(files, directory, marks).catch((left: unknown) => {
      throw durability.fail(left);
    });
    throw error;
  }
}

/** Ensures that recovery detects a lost write before the segment that begins at `baseOffset`. */
async function secureRoll(core: LogCore, baseOffset: number): Promise<void> {
  if (!mayHaveGaps(core)) {
    if (core.list.active.baseOffset >= (core.gaplessFrom ?? Infinity)) return;
    await writeGaplessMark(core, baseOffset);
  }
  await core.files.syncDirectory(core.directory);
  // The topic may have become compacted while the mark was written.
  if (mayHaveGaps(core)) await removeGaplessMark(core);
}

function mayHaveGaps(core: LogCore): boolean {
  return core.config.compaction !== undefined || core.compactedTo !== undefined;
}

/** Nothing is left of one that could not be made: the next may begin at another offset. */
export async function makeSegment(core: LogCore, baseOffset: number): Promise<Segment> {
  const { directory, durability, files } = core;
  const createdMs = core.clock.now();
  core.isAsClosed = false;
  try {
    return await openSegment(files, directory, { baseOffset, createdMs });
  } catch (error) {
    await removeSegmentFiles(files, directory, baseOffset).catch((left: unknown) => {
      throw durability.fail(left);
    });
    throw error;
  }
}
