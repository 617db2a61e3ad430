// Roll marks let recovery distinguish lost writes from the gaps that compaction leaves. A segment
// is synced in the background after it has rolled, so a power loss can keep the next segment and
// lose the end of this one. Until that sync is done, an empty file records the segment's size:
//
//   .odradek_rolled_<base offset>_<bytes>
//
// Recovery ends the log at a segment that is shorter than its mark. It cuts a compacted log at a
// gap only if `gapless_mark.ts` excludes that gap: Kafka and earlier releases write no marks (and
// ignore them), and their checkpoints can lag behind compaction.

import type { DirectoryEntry, Files } from "@odradek/base";

export interface RollMark {
  readonly baseOffset: number;
  readonly sizeBytes: number;
}

const NAME = /^\.odradek_rolled_(\d+)_(\d+)$/;

function pathOf(directory: string, { baseOffset, sizeBytes }: RollMark): string {
  return `${directory}/.odradek_rolled_${baseOffset}_${sizeBytes}`;
}

/** The mark is durable once the directory is synced. */
export async function writeRollMark(
  files: Files,
  directory: string,
  mark: RollMark,
): Promise<void> {
  await files.writeWhole(pathOf(directory, mark), new Uint8Array(0), { isSynced: false });
}

export function rollMarksAmong(entries: readonly DirectoryEntry[]): RollMark[] {
  return entries.flatMap(({ name }) => {
    const match = NAME.exec(name);
    return match === null ? [] : [{ baseOffset: Number(match[1]), sizeBytes: Number(match[2]) }];
  });
}

/** Durably: a mark that came back after a compaction or truncation would cut the log. */
export async function removeRollMarks(
  files: Files,
  directory: string,
  marks: readonly RollMark[],
): Promise<void> {
  if (marks.length === 0) return;
  for (const mark of marks) await files.remove(pathOf(directory, mark));
  await files.syncDirectory(directory);
}
