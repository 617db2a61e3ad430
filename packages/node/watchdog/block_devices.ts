// Reads the I/O counters of the block device under a directory from Linux's sysfs. The read is
// synchronous: sysfs never waits for the device, and the thread pool may be occupied.

import { readFileSync } from "node:fs";
import { deviceOf } from "@odradek/native/files/statx";
import type { DeviceActivity } from "./directory_progress.ts";

/** Fields of /sys/dev/block/MAJOR:MINOR/stat. */
const [READ_IOS, WRITE_IOS, DISCARD_IOS, FLUSH_IOS] = [0, 4, 11, 15];

/**
 * Returns a reader of the counters. It returns undefined where there are none: on network file
 * systems, btrfs, ZFS, overlays and other operating systems. Call this while the disk responds.
 */
export function deviceActivityOf(path: string): () => DeviceActivity | undefined {
  const device = deviceOf(path);
  if (device === undefined) return () => undefined;
  return () => {
    try {
      return parseDeviceActivity(readFileSync(`/sys/dev/block/${device}/stat`, "utf8"));
    } catch {
      return undefined;
    }
  };
}

/** Undefined if the device keeps no statistics: it has then never counted a write. */
export function parseDeviceActivity(text: string): DeviceActivity | undefined {
  const fields = text.trim().split(/\s+/).map(Number);
  const field = (index: number): number => fields[index] ?? 0;
  const writes = field(WRITE_IOS) + field(DISCARD_IOS) + field(FLUSH_IOS);
  return writes > 0 ? { reads: field(READ_IOS), writes } : undefined;
}
