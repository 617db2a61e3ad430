// The ballast of a directory is a file that only occupies space. Deleting it lets the node write
// its metadata, and start, on a volume that something else has filled. Kafka and older releases
// ignore files in a log directory that they do not know.

import { unlinkSync } from "node:fs";

export const BALLAST_FILE = ".odradek_ballast";

/** The ballast that the file operations of this thread may delete. */
let ballastPath: string | undefined;

/** Makes file operations of this thread that find no free space delete a ballast and retry. */
export function useBallastOf(directory: string | undefined): void {
  ballastPath = directory === undefined ? undefined : `${directory}/${BALLAST_FILE}`;
}

/** Returns whether this thread had a ballast to delete. */
export function releaseBallast(): boolean {
  if (ballastPath === undefined) return false;
  try {
    unlinkSync(ballastPath);
    return true;
  } catch {
    // The caller reports the full volume, which is the more useful error.
    return false;
  }
}
