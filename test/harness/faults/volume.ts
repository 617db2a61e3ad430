// A file system of its own for one node: ext4 on a loop device, or a tmpfs. A guard process thaws
// and unmounts it when this process closes the guard's input, which also happens after SIGKILL.

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, rename, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { dropUnsyncedWrites, failLoopDevice } from "./loop_device.ts";
import { temporaryFolder } from "../folders.ts";
import { SmallVolume } from "./small_volume.ts";

const run = promisify(execFile);

export type VolumeKind = "loop" | "tmpfs";

const IMAGE_BYTES = 512 * 1024 * 1024;

/** `mount -o loop` detaches its device by itself once the file system is unmounted. */
const GUARD = `
  cat
  if mountpoint -q "$1/mount"; then
    fsfreeze --unfreeze "$1/mount"
    umount --lazy "$1/mount"
  fi
  rm -f "$1/image" "$1/image.next"
  rmdir "$1/mount" "$1"
`;

export class Volume implements AsyncDisposable {
  readonly #folder: string;
  readonly #guard: ChildProcess;
  #tmpfs: SmallVolume | undefined;

  private constructor(folder: string) {
    this.#folder = folder;
    // In its own process group, the guard does not receive the terminal's signals.
    this.#guard = spawn("sh", ["-c", GUARD, "guard", folder], {
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
    });
  }

  static async create(kind: VolumeKind): Promise<Volume> {
    await using cleanup = new AsyncDisposableStack();
    const volume = cleanup.use(new Volume(await temporaryFolder("volume")));
    await mkdir(volume.#mountPoint);
    if (kind === "tmpfs") volume.#tmpfs = await SmallVolume.mount(volume.#mountPoint);
    else await volume.#mountNewImage();
    cleanup.move();
    return volume;
  }

  /** The directory for `log.dirs`. */
  get logDirectory(): string {
    return join(this.#mountPoint, "data");
  }

  /** Fills a tmpfs to its last byte with a foreign file. */
  async fill(): Promise<void> {
    await this.#tmpfs?.fill();
  }

  async free(): Promise<void> {
    await this.#tmpfs?.free();
  }

  async freeze(): Promise<void> {
    await this.#loopDevice();
    await run("fsfreeze", ["--freeze", this.#mountPoint]);
  }

  async thaw(): Promise<void> {
    await run("fsfreeze", ["--unfreeze", this.#mountPoint]);
  }

  /** All reads and writes of the device then fail with EIO. */
  async failDevice(): Promise<void> {
    await failLoopDevice(await this.#loopDevice(), this.#image);
  }

  /** Nothing more reaches the device, and what is only in the page cache is lost. */
  async cutPower(): Promise<void> {
    dropUnsyncedWrites(await this.#loopDevice(), this.#mountPoint);
  }

  /** Mounts what the device has after `cutPower`. No process may have files open on it. */
  async restorePower(): Promise<void> {
    await run("umount", [this.#mountPoint]);
    // A new file gets a new device: see `replaceDevice`.
    await run("cp", ["--sparse=always", this.#image, `${this.#image}.next`]);
    await rename(`${this.#image}.next`, this.#image);
    await run("mount", ["-o", "loop", this.#image, this.#mountPoint]);
  }

  /** Replaces the device with an empty one. No process may have files open on it. */
  async replaceDevice(): Promise<void> {
    await run("umount", [this.#mountPoint]);
    // `mount` reuses the device of the same file, which another mount namespace can keep busy.
    await rm(this.#image);
    await this.#mountNewImage();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#guard.exitCode !== null) return;
    const exited = once(this.#guard, "exit");
    this.#guard.stdin?.end();
    await exited;
  }

  get #mountPoint(): string {
    return join(this.#folder, "mount");
  }

  get #image(): string {
    return join(this.#folder, "image");
  }

  async #mountNewImage(): Promise<void> {
    await writeFile(this.#image, "");
    await truncate(this.#image, IMAGE_BYTES);
    await run("mkfs.ext4", ["-q", this.#image]);
    await run("mount", ["-o", "loop", this.#image, this.#mountPoint]);
  }

  /**
   * Returns the loop device. Throws unless the mount point shows this volume's image: fsfreeze of a
   * plain directory would freeze the file system of the machine.
   */
  async #loopDevice(): Promise<string> {
    const mounted = await run("findmnt", ["-no", "SOURCE", "--mountpoint", this.#mountPoint]);
    const attached = await run("losetup", ["-nO", "NAME", "--associated", this.#image]);
    const device = attached.stdout.trim();
    if (device === "" || mounted.stdout.trim() !== device) {
      throw new Error(`"${this.#mountPoint}" is not the mount point of "${this.#image}"`);
    }
    return device;
  }
}
