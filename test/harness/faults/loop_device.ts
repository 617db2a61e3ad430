// Makes a loop device fail. It needs root.

import { execFile } from "node:child_process";
import { truncate } from "node:fs/promises";
import { promisify } from "node:util";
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
