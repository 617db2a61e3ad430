// No descriptor, mapping or job outlives its log. Once a segment's path is gone, its file must be
// closed and its leases released; once its directory is, nothing may read or write it.

import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import type { SimulatedFile } from "@odradek/log/testing/simulated_file";
import type { World } from "../../world/world.ts";

const NAME = "open_files";

const CHECK_MS = 2000;
/** Covers a slow reader that holds a lease. */
const GRACE_MS = 30_000;
/** A backup keeps the segments of a compacted log open through an outage of the store. */
const UPLOAD_GRACE_MS = 120_000;

export interface FileHolder {
  readonly name: string;
  readonly disk: SimulatedDisk;
  /** As `Machine.healthySinceMs`. */
  readonly healthySinceMs: number;
}

/**
 * Call this when a reactor hands a log over. It closes the segments in the background, perhaps
 * after the next owner has deleted them. The disk recognizes all their files but a new `.txnindex`.
 */
export function allowLateClose({ openFiles }: SimulatedDisk, directory: string): void {
  for (const file of openFiles) {
    const { path } = file;
    if (path.startsWith(`${directory}/`) && path.endsWith(".txnindex")) file.mayCloseLate = true;
  }
}

/** An upload reads from its own descriptor, so it may finish after its directory is renamed. */
export function watchOpenFiles(
  world: World,
  holder: FileHolder,
  isUploading?: (path: string) => boolean | undefined,
): void {
  const { name, disk } = holder;
  const orphanedMs = new WeakMap<SimulatedFile, number>();
  disk.usedOrphan = (path) => {
    if (!isUploading?.(path)) world.fail(NAME, `${name} uses ${path} of a log that is gone`);
  };
  const check = (): void => {
    const nowMs = world.clock.monotonic();
    for (const file of disk.openFiles) {
      if (file.isLinked) continue;
      const sinceMs = orphanedMs.get(file) ?? nowMs;
      orphanedMs.set(file, sinceMs);
      const graceMs = isUploading?.(file.path) ? UPLOAD_GRACE_MS : GRACE_MS;
      const isLeaked = nowMs - Math.max(sinceMs, holder.healthySinceMs) > graceMs;
      world.expect(!isLeaked, NAME, () => `${name} still holds the deleted file ${file.path}`);
    }
    world.clock.schedule(CHECK_MS, check);
  };
  check();
}
