// Recovery cannot tell a damaged batch from a torn write, unless it knows that the batch had been
// synced. The checkpoint files can be seconds old, so a journal replay leaves the newer offset in
// the partition directory, as an empty file:
//
//   .odradek_synced_<offset>.deleted
//
// It stays until the log has been judged and opened. Kafka removes it because of its suffix.

import type { DirectoryEntry, Files } from "@odradek/base";

const NAME = /^\.odradek_synced_(\d+)\.deleted$/;

function pathOf(directory: string, offset: number): string {
  return `${directory}/.odradek_synced_${offset}.deleted`;
}

export function isSyncedMark(name: string): boolean {
  return NAME.test(name);
}

/** Returns their offsets. */
export function syncedMarksAmong(entries: readonly DirectoryEntry[]): number[] {
  return entries.flatMap(({ name }) => NAME.exec(name)?.slice(1).map(Number) ?? []);
}

export async function writeSyncedMark(
  files: Files,
  directory: string,
  offset: number,
): Promise<void> {
  await files.writeWhole(pathOf(directory, offset), new Uint8Array(0), { isSynced: false });
  await files.syncDirectory(directory);
}

/** The removal is durable, because a mark would make a later truncation look like a loss. */
export async function removeSyncedMarks(
  files: Files,
  directory: string,
  offsets: readonly number[],
): Promise<void> {
  for (const offset of offsets) await files.remove(pathOf(directory, offset));
  await files.syncDirectory(directory);
}
