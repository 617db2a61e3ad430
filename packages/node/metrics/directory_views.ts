// Describes the log directories for metrics, with the free space of their volumes. A scrape must
// not hang with a volume, because the alert for that depends on it.

import type { Clock } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import { isFull, isOffline, type LogDirectory, reserveBytesOf } from "@odradek/broker";
import { type VolumeSpace, volumeSpace } from "@odradek/native/files/space";
import type { DirectoryView } from "./families/traffic.ts";

type Space = Pick<VolumeSpace, "usableBytes" | "sizeBytes">;

const TIMEOUT_MS = 3000;
const NO_SPACE: Space = { usableBytes: 0, sizeBytes: 0 };

/** Returns the function that reads the current views. */
export function directoryViews(
  directories: readonly LogDirectory[],
  clock: Clock,
  readSpace: (path: string) => Promise<Space> = volumeSpace,
): () => Promise<readonly DirectoryView[]> {
  // One call per directory at a time, since each one that hangs occupies a thread of the pool.
  const calls = new Map<string, Promise<Space | undefined>>();
  const spaceOf = (path: string): Promise<Space | undefined> => {
    return calls.getOrInsertComputed(path, () => {
      const reading = readSpace(path)
        .catch(() => NO_SPACE)
        .finally(() => calls.delete(path));
      return withTimeout(reading, { clock, timeoutMs: TIMEOUT_MS });
    });
  };
  const viewOf = async (directory: LogDirectory): Promise<DirectoryView> => {
    const space = await spaceOf(directory.path);
    return {
      path: directory.path,
      isOffline: isOffline(directory),
      isFull: isFull(directory),
      reserveBytes: reserveBytesOf(directory),
      freeBytes: space?.usableBytes,
      sizeBytes: space?.sizeBytes,
    };
  };
  return () => Promise.all(directories.map(viewOf));
}
