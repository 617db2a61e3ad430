// An ext4 file system on a loop device that a test can make fail with EIO. It needs root.

import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { failLoopDevice } from "../../harness/faults/loop_device.ts";

const IMAGE_BYTES = 256 << 20;

function run(command: string, ...args: string[]): string {
  return execFileSync(command, args, { encoding: "utf8" }).trim();
}

export const canCreateVolumes: boolean =
  process.getuid?.() === 0 &&
  spawnSync("losetup", ["--find"]).status === 0 &&
  spawnSync("mkfs.ext4", ["-V"]).status === 0;

export class FailingVolume implements Disposable {
  readonly path: string;
  readonly #image: string;
  readonly #device: string;

  /** Creates the directory `path`, and mounts a new file system on it. */
  constructor(path: string, mountOptions: readonly string[] = []) {
    this.path = path;
    this.#image = `${path}.img`;
    mkdirSync(path);
    writeFileSync(this.#image, "");
    truncateSync(this.#image, IMAGE_BYTES);
    // Without a journal, no background commit finds the failure before the test's read does.
    run("mkfs.ext4", "-q", "-O", "^has_journal", this.#image);
    this.#device = run("losetup", "--find", "--show", this.#image);
    process.once("exit", this.#remove);
    run("mount", "-o", ["noatime", ...mountOptions].join(), this.#device, path);
  }

  /**
   * Writes the volume to the device, and drops a file's pages from the cache from a position on.
   * Returns false if some remain: the kernel skips pages that it is using.
   */
  evict(file: string, position = 0): boolean {
    run("sync", "--file-system", file);
    const range = ["iflag=nocache,skip_bytes", `skip=${position}`, "count=0"];
    run("dd", `if=${file}`, ...range, "status=none");
    return Number(run("fincore", "--bytes", "--noheadings", "--output", "RES", file)) <= position;
  }

  /** Each access that reaches the device then fails. */
  fail(): Promise<void> {
    return failLoopDevice(this.#device, this.#image);
  }

  [Symbol.dispose](): void {
    process.off("exit", this.#remove);
    this.#remove();
  }

  readonly #remove = (): void => {
    spawnSync("umount", ["--lazy", this.path]);
    spawnSync("losetup", ["--detach", this.#device]);
  };
}
