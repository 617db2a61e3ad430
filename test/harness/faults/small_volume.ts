// A small volume (tmpfs) that can be filled up by what does not belong to a node. To mount one, a
// process needs the right to: as root, or in a namespace of its own.

import { execFile } from "node:child_process";
import { chown, mkdir, open, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);

const MEGABYTES = 256;
const BLOCK = new Uint8Array(65_536);

export class SmallVolume implements AsyncDisposable {
  readonly folder: string;
  readonly #ballast: string;

  private constructor(folder: string) {
    this.folder = folder;
    this.#ballast = join(folder, "ballast");
  }

  /** `owner` is the id of the user that may write there. Default: the caller. */
  static async mount(folder: string, owner?: number): Promise<SmallVolume> {
    await mkdir(folder, { recursive: true });
    await run("mount", ["-t", "tmpfs", "-o", `size=${MEGABYTES}m`, "none", folder]);
    if (owner !== undefined) await chown(folder, owner, owner);
    return new SmallVolume(folder);
  }

  /** Resolves when there is no room for another byte. */
  async fill(): Promise<void> {
    const file = await open(this.#ballast, "w");
    try {
      for (let size = BLOCK.length; size > 0;) {
        const written = await file.write(BLOCK, 0, size).catch((error: NodeJS.ErrnoException) => {
          if (error.code === "ENOSPC") return undefined;
          throw error;
        });
        if (written === undefined) size = Math.floor(size / 2);
      }
    } finally {
      await file.close();
    }
  }

  async free(): Promise<void> {
    await rm(this.#ballast, { force: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run("umount", ["--lazy", this.folder]);
  }
}
