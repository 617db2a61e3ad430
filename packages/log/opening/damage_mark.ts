// Recovery removes the bytes that prove a lost write. An empty file in the partition directory
// keeps that finding across a failed opening or a kill, until the broker has recorded it.

import type { DirectoryEntry, Files } from "@odradek/base";

const NAME = ".odradek_damaged";

export function hasDamageMark(entries: readonly DirectoryEntry[]): boolean {
  return entries.some(({ name }) => name === NAME);
}

/** It needs no sync: after a power loss, no election relies on unsynced records. */
export function writeDamageMark(files: Files, directory: string): Promise<void> {
  return files.writeWhole(`${directory}/${NAME}`, new Uint8Array(0), { isSynced: false });
}

/** Durably, or the mark could return and withhold a replica that has caught up. */
export async function removeDamageMark(files: Files, directory: string): Promise<void> {
  await files.remove(`${directory}/${NAME}`);
  await files.syncDirectory(directory);
}
