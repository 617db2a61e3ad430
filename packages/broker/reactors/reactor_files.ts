// The real file system of one reactor, with its share of the node's descriptors and mappings.

import { type Files, systemClock } from "@odradek/base";
import { diskFiles } from "@odradek/log/disk/files";
import { PINS_MAX_OF_ALL } from "@odradek/log/disk/unsynced_files";
import { SYNCS_MAX } from "@odradek/log/watch/disk_watch";
import type { Logger } from "@odradek/network";
import type { LogDirectory } from "../directories/log_directories.ts";
import { lostWriteHandler } from "../directories/lost_writes.ts";
import type { ReactorLink } from "./link/link.ts";
import { shareWindows } from "./link/shared_windows.ts";
import { MetadataProgress } from "./progress.ts";

/** The part of `ReactorThreadOptions` that concerns files. */
export interface ReactorFilesOptions {
  /** One entry for each reactor of the node. */
  readonly links: readonly unknown[];
  readonly directories: readonly Pick<LogDirectory, "path" | "offline">[];
  readonly descriptorsMax: number;
  readonly progress: SharedArrayBuffer;
}

export interface ReactorFilesContext {
  readonly others: readonly ReactorLink[];
  /** Whether this reactor has all partitions, and may therefore use the shares of the others. */
  readonly isGathered: () => boolean;
  readonly logger: Pick<Logger, "error">;
}

export function reactorFiles(
  { links, directories, descriptorsMax, progress: memory }: ReactorFilesOptions,
  { others, isGathered, logger }: ReactorFilesContext,
): Files {
  const progress = new MetadataProgress(memory);
  return diskFiles({
    clock: systemClock,
    bulkMax: SYNCS_MAX,
    descriptorsMax: () => descriptorsMax * (isGathered() ? links.length : 1),
    pinsMax: () => PINS_MAX_OF_ALL / (isGathered() ? 1 : links.length),
    lostWrite: lostWriteHandler(directories, logger),
    ...shareWindows(others, systemClock, () => progress.reactorsInUse === 1),
  });
}
