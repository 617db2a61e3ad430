// A roll mark needs a directory sync, which would delay the appends at every roll. A log without
// gaps between its segments avoids that: it syncs at its first roll only, with one empty file:
//
//   .odradek_gapless_<base offset>
//
// Recovery treats a gap before any later segment as a lost write, even if the topic has become
// compacted since, or its batches come from a compacted log. The log removes the file before it can
// have such a gap, and when it closes, because Kafka would not.

import type { DirectoryEntry, Files } from "@odradek/base";
import type { LogCore } from "../core.ts";
import { rollMarksAmong } from "./roll_marks.ts";

const NAME = /^\.odradek_gapless_(\d+)$/;

function pathOf(directory: string, baseOffset: number): string {
  return `${directory}/.odradek_gapless_${baseOffset}`;
}

/** The mark is durable once the directory is synced. Does nothing if the log has one. */
export async function writeGaplessMark(core: LogCore, baseOffset: number): Promise<void> {
  if (core.gaplessFrom !== undefined) return;
  const path = pathOf(core.directory, baseOffset);
  await core.files.writeWhole(path, new Uint8Array(0), { isSynced: false });
  core.gaplessFrom = baseOffset;
}

/** Removes it durably. The caller ensures that the earlier rolls no longer depend on it. */
export async function removeGaplessMark(core: LogCore): Promise<void> {
  const { directory, files, gaplessFrom } = core;
  if (gaplessFrom === undefined) return;
  await files.remove(pathOf(directory, gaplessFrom));
  core.gaplessFrom = undefined;
  await files.syncDirectory(directory);
}

/** Returns their base offsets. */
export function gaplessMarksAmong(entries: readonly DirectoryEntry[]): number[] {
  return entries.flatMap(({ name }) => {
    const match = NAME.exec(name);
    return match === null ? [] : [Number(match[1])];
  });
}

/**
 * Removes the marks that a crash has left, after recovery has used them. Most logs have one, so the
 * removal is synced only by the log's next flush or compaction. No new gap is durable before that.
 */
export async function removeGaplessMarks(
  files: Files,
  directory: string,
  entries: readonly DirectoryEntry[],
): Promise<void> {
  const baseOffsets = gaplessMarksAmong(entries);
  // After a kill during a roll, the names of the protected segments may not be durable yet.
  if (baseOffsets.length > 0 && rollMarksAmong(entries).length > 0) {
    await files.syncDirectory(directory);
  }
  for (const baseOffset of baseOffsets) await files.remove(pathOf(directory, baseOffset));
}
