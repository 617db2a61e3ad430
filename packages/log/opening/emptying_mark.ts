// Emptying a log removes one segment at a time, and no part of it may survive a crash. The last
// segments alone lack older records. The first ones alone lack the keys that compaction removed in
// favour of later records. So a file's name records the decision, and the next start completes it:
//
//   .odradek_emptying_<base offset of the last segment>_<its bytes>
//
// Kafka and earlier releases ignore the file. It does not apply once they have appended.

import { type DirectoryEntry, Fault, type Files } from "@odradek/base";
import type { LogCore } from "../core.ts";
import { segmentFileName } from "../segments/parts.ts";
import { doomSegments, removeLeftovers, segmentOffsetsAmong } from "../segments/segment_files.ts";

const NAME = /^\.odradek_emptying_(\d+)_(\d+)$/;

/** Records the decision durably. No sync may be in progress. */
async function writeEmptyingMark(core: LogCore, path: string): Promise<void> {
  const { directory, files, list } = core;
  try {
    await files.writeWhole(path, new Uint8Array(0), { isSynced: false });
  } catch (error) {
    if (!(error instanceof Fault && error.kind === "disk full")) throw error;
    // The removal may be the only way to free space. A rename needs no new inode, and a start
    // rebuilds a missing index.
    await files.rename(`${directory}/${segmentFileName(list.startOffset, "timeindex")}`, path);
  }
  await files.syncDirectory(directory);
}

/** `remove` must remove all segments durably, and the active one last. */
export async function withEmptyingMark(core: LogCore, remove: () => Promise<void>): Promise<void> {
  if (core.segments.length === 1) return await remove();
  const path = pathOf(core);
  await writeEmptyingMark(core, path);
  await remove();
  await core.files.remove(path);
  await core.files.syncDirectory(core.directory);
}

function pathOf({ directory, list: { active } }: LogCore): string {
  return `${directory}/.odradek_emptying_${active.baseOffset}_${active.sizeBytes}`;
}

/** Completes an interrupted emptying. Returns the directory's entries after that. */
export async function completeEmptying(
  files: Files,
  { directory, wasClean }: { readonly directory: string; readonly wasClean: boolean },
  entries: readonly DirectoryEntry[],
): Promise<readonly DirectoryEntry[]> {
  const marks = entries.filter(({ name }) => NAME.test(name));
  if (marks.length === 0) return entries;
  // After a kill, the mark or the last removal may not be durable yet.
  await files.syncDirectory(directory);
  if (!wasClean && marks.some(({ name }) => describes(name, entries))) {
    await doomSegments(files, directory, { baseOffsets: segmentOffsetsAmong(entries) });
  }
  for (const { name } of marks) await files.remove(`${directory}/${name}`);
  await files.syncDirectory(directory);
  return await removeLeftovers(files, directory);
}

function describes(mark: string, entries: readonly DirectoryEntry[]): boolean {
  const [, baseOffset = 0, sizeBytes = 0] = (NAME.exec(mark) ?? []).map(Number);
  if (segmentOffsetsAmong(entries).at(-1) !== baseOffset) return false;
  // A power loss can have shortened the segment.
  const last = segmentFileName(baseOffset, "log");
  return entries.some(({ name, size }) => name === last && size <= sizeBytes);
}
