// Renames a replica directory that the metadata does not assign to this broker.

import { Fault } from "@odradek/base";
import { retireDirectory } from "@odradek/log";
import { otherSpelling } from "../partitions/opening/case_collisions.ts";

/**
 * Returns the new path. Undefined: the directory is gone, because its replica was deleted while the
 * broker started, and a reactor has renamed it first. Throws Fault if the disk fails.
 */
export async function moveStray(
  path: string,
  disk: Parameters<typeof retireDirectory>[2],
): Promise<string | undefined> {
  const parent = path.slice(0, path.lastIndexOf("/"));
  // A reactor may have replaced it with the replica of a topic whose name differs only in case.
  if (await otherSpelling(disk.files, parent, path.slice(parent.length + 1))) return undefined;
  try {
    return await retireDirectory(path, "stray", disk);
  } catch (error) {
    const isGone = error instanceof Fault && (await disk.files.list(path)) === undefined;
    if (!isGone) throw error;
    // The failure may also have been that of the sync, after the rename.
    await disk.files.syncDirectory(parent);
    return undefined;
  }
}
