// Describes the log directories for metrics, with the free space of their volumes.

import { statfs } from "node:fs/promises";
import { isFull, isOffline, type LogDirectory, reserveBytesOf } from "@odradek/broker";
import type { DirectoryView } from "./families/traffic.ts";

export async function directoryViews(
  directories: readonly LogDirectory[],
): Promise<readonly DirectoryView[]> {
  return await Promise.all(directories.map(async (directory) => {
    const space = await statfs(directory.path).catch(() => undefined);
    return {
      path: directory.path,
      isOffline: isOffline(directory),
      isFull: isFull(directory),
      reserveBytes: reserveBytesOf(directory),
      freeBytes: (space?.bavail ?? 0) * (space?.bsize ?? 0),
      sizeBytes: (space?.blocks ?? 0) * (space?.bsize ?? 0),
    };
  }));
}
