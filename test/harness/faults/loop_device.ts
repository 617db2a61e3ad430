// Makes a loop device fail, or lose power. It needs root.

import { execFile } from "node:child_process";
import { closeSync, fstatSync, openSync, statSync } from "node:fs";
import { truncate } from "node:fs/promises";
import { promisify } from "node:util";
import koffi from "koffi";
import { until } from "../wait.ts";

const run = promisify(execFile);

/**
 * Shrinks the device to zero sectors, so that all reads and writes fail with EIO. A write between
 * the two steps extends the image again, and the device then returns zeros, so they are repeated.
 */
export async function failLoopDevice(device: string, image: string): Promise<void> {
  await until(`${device} to have no sectors`, async () => {
    await truncate(image, 0);
    await run("losetup", ["--set-capacity", device]);
    return Number((await run("blockdev", ["--getsize64", device])).stdout) === 0;
  });
}

/** EXT4_IOC_SHUTDOWN, and its flag EXT4_GOING_FLAGS_NOLOGFLUSH. */
const SHUTDOWN = { request: 0x8004_587d, withoutFlush: 2 } as const;

/** Shuts the device's ext4 down without writing its data or its journal, as xfstests do. */
export function dropUnsyncedWrites(device: string, mountPoint: string): void {
  const fd = openSync(mountPoint, "r");
  try {
    // On any other directory, the call would shut down a file system of the machine.
    if (fstatSync(fd).dev !== statSync(device).rdev) {
      throw new Error(`"${mountPoint}" is not on ${device}`);
    }
    const ioctl = koffi.load(null).func("int ioctl(int fd, unsigned long request, void *flags)");
    if (ioctl(fd, SHUTDOWN.request, Uint32Array.of(SHUTDOWN.withoutFlush)) === 0) return;
    throw new Error(`Cannot shut down "${mountPoint}": errno ${koffi.errno()}`);
  } finally {
    closeSync(fd);
  }
}
