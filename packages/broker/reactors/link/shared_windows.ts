// Coordinates a reactor's mapped files with the other reactors. They read its windows, and they may
// have leases on its segments from the time when they owned the partition.

import type { Clock } from "@odradek/base";
import type { DiskOptions } from "@odradek/log/disk/files";
import { endLeasesAbove, WindowPool, windowShare } from "@odradek/log/disk/windows";
import type { ReactorLink } from "./link.ts";

type WindowOptions = Pick<DiskOptions, "windows" | "beforeUnmap" | "beforeTruncate">;

/**
 * Returns options for the `diskFiles` of a reactor with these links to all other reactors. While
 * `isAlone`, they hold no leases and may not exist.
 */
export function shareWindows(
  others: readonly ReactorLink[],
  clock: Clock,
  isAlone = (): boolean => false,
): WindowOptions {
  const windows = new WindowPool(windowShare(others.length + 1));
  for (const link of others) {
    link.onEndLeases((truncation) =>
      endLeasesAbove(windows.leased(truncation.path), truncation, clock),
    );
  }
  return {
    windows,
    beforeUnmap: async (window) => {
      if (isAlone()) return;
      await Promise.all(others.map((link) => link.letGo(window)));
    },
    beforeTruncate: async (truncation) => {
      // Responses never refer to index files.
      if (isAlone() || !truncation.path.endsWith(".log")) return;
      await Promise.all(others.map((link) => link.endLeases(truncation)));
    },
  };
}
