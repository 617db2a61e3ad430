// Roll marks let recovery distinguish lost writes from the gaps that compaction leaves. A segment
// is synced in the background after it has rolled, so a power loss can keep the next segment and
// lose the end of this one. Until that sync is done, an empty file records the segment's size:
//
//   .odradek_rolled_<base offset>_<bytes>
//
// Recovery ends the log at a segment that is shorter than its mark. It cuts a compacted log at a
// gap only if `gapless_mark.ts` excludes that gap: Kafka and earlier releases write no marks (and
// ignore them), and their checkpoints can lag behind compaction.
//
// Recovery syncs every marked segment. A truncation uses a mark of 0 bytes for that alone. On a
// volume that cannot create even an empty file, it sets a fixed modification time on
// `partition.metadata` instead, which makes recovery sync the last segment.

import { type DirectoryEntry, Fault, type Files } from "@odradek/base";
import { METADATA_FILE } from "../directories/partition_directory.ts";

export interface RollMark {
  readonly baseOffset: number;
  readonly sizeBytes: number;
}

const NAME = /^\.odradek_rolled_(\d+)_(\d+)$/;

/** A whole, even second in 2001, which file systems with coarse timestamps store unchanged. */
const TRUNCATING_MS = 1e12;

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

/**
 * Runs `cut`, which truncates and syncs a segment. If a kill comes between the two, recovery syncs
 * the segment: otherwise a later power loss could bring back the removed records.
 */
export async function withTruncationMark(
  { files, directory }: { readonly files: Files; readonly directory: string },
  baseOffset: number,
  cut: () => Promise<void>,
): Promise<void> {
  const mark = { baseOffset, sizeBytes: 0 };
  await writeRollMark(files, directory, mark).catch(async (error: unknown) => {
    throwUnlessFull(error);
    // This mark stays, since it costs only one sync at each recovery.
    await files.setModified(`${directory}/${METADATA_FILE}`, TRUNCATING_MS).catch(throwUnlessFull);
  });
  await cut();
  // No sync is needed: if this mark returns, it cuts nothing and sorts before a roll's mark.
  await files.remove(pathOf(directory, mark));
}

/** A truncation may be the only way to free space, so it must not fail for its mark. */
function throwUnlessFull(error: unknown): void {
  if (!(error instanceof Fault && error.kind === "disk full")) throw error;
}

export function rollMarksAmong(entries: readonly DirectoryEntry[]): RollMark[] {
  return entries.flatMap(({ name }) => {
    const match = NAME.exec(name);
    return match === null ? [] : [{ baseOffset: Number(match[1]), sizeBytes: Number(match[2]) }];
  });
}

/** Whether a truncation on a full volume may have left the last segment unsynced. */
export function hasTruncationTime(entries: readonly DirectoryEntry[]): boolean {
  return entries.some((one) => one.modifiedMs === TRUNCATING_MS && one.name === METADATA_FILE);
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
