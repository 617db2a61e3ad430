// A disk in memory whose machine can lose power: the simulated driver of the port `Files`. Unsynced
// writes may be lost, torn or reordered, and names may go back to what they were. It can be full
// and slow, and `faults` makes parts of it fail, hang or fill up.

import {
  type Clock,
  type DataFile,
  type DirectoryEntry,
  type DiskSpace,
  Fault,
  type FileLock,
  type Files,
  type Random,
  sleep,
} from "@odradek/base";
import { type Access, SimulatedFaults } from "./simulated_faults.ts";
import { type FileNode, type Mounted, SimulatedFile, write } from "./simulated_file.ts";
import { SimulatedTree } from "./simulated_tree.ts";

export interface SimulatedDiskOptions {
  readonly clock: Clock;
  readonly random: Random;
}

export class SimulatedDisk {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly tree: SimulatedTree;
  readonly faults: SimulatedFaults;
  readonly #locks = new Map<string, MountedFiles>();
  #mounted: MountedFiles | undefined;
  readonly #fileIds = new WeakMap<FileNode, string>();
  #fileIdCount = 0;
  /** Makes writes fail by which a file would grow. */
  isFull = false;
  /** Ms that every operation may take, but write and view. */
  latencyMsMax = 1;
  /** The bytes at the end of files that the running process has staged, and may still remove. */
  readonly stagedBytes = new Map<FileNode, number>();
  /** Decides which appends are staged first. */
  isWriteSlow: (length: number) => boolean = () => false;
  /** The time that staging takes beyond the usual latency. */
  stagingMs: (length: number) => number = () => 0;
  /** The files for which the running process would have a descriptor or a mapping. */
  readonly openFiles = new Set<SimulatedFile>();
  /** Called when a file is in use whose directory has been renamed or removed. */
  usedOrphan: ((path: string) => void) | undefined;

  constructor({ clock, random }: SimulatedDiskOptions) {
    this.#clock = clock;
    this.#random = random;
    this.tree = new SimulatedTree(() => clock.now(), random);
    this.faults = new SimulatedFaults(this.tree);
  }

  /** Returns the disk as a process sees it. It ends the mount before: that process is dead. */
  mount(): Files {
    this.#unmount();
    const mounted = new MountedFiles(this);
    this.#mounted = mounted;
    return mounted;
  }

  /** Ends the process, not the machine: nothing is lost. */
  kill(): void {
    this.#unmount();
  }

  /** Ends the machine: only a part of what was not synced is there afterwards. */
  losePower(): void {
    this.#unmount();
    this.tree.losePower();
  }

  /** Looks at the disk from outside, as no process does. */
  find(path: string): ReturnType<SimulatedTree["find"]> {
    return this.tree.find(path);
  }

  /** Bytes of a file that no loss of power takes away; 0 if there is no file. */
  syncedBytes(path: string): number {
    const node = this.tree.find(path);
    if (node?.kind !== "file") return 0;
    return node.unsynced.reduce((least, undo) => Math.min(least, undo.position), node.size);
  }

  // The mounted files use what follows.

  /** Takes the time of an operation. With an access, the operation may also hang or fail. */
  async delay(mounted: Mounted, access?: Access, path = "/"): Promise<void> {
    const micros = this.#random.below(Math.max(1, Math.floor(this.latencyMsMax * 1000)));
    await sleep(this.#clock, micros / 1000);
    if (access !== undefined) {
      let hang = this.faults.hanging(access, path);
      for (; hang !== undefined; hang = this.faults.hanging(access, path)) await hang;
    }
    // A process that has ended gets no answers.
    if (mounted !== this.#mounted) await new Promise<never>(() => undefined);
    if (access !== undefined) this.faults.check(access, path);
  }

  space(path: string): DiskSpace {
    const space = this.faults.space(path);
    return this.isFull ? { ...space, usableBytes: 0 } : space;
  }

  /** Throws Fault "disk full" unless the file's volume has space for `growthBytes`. */
  checkSpace(path: string, growthBytes: number): void {
    if (growthBytes <= 0 || growthBytes <= this.space(path).usableBytes) return;
    this.faults.counts.full++;
    throw new Fault("disk full", `Cannot write "${path}": no space left`);
  }

  isMounted(mounted: Mounted): boolean {
    return mounted === this.#mounted;
  }

  assertMounted(mounted: Mounted): void {
    if (mounted !== this.#mounted) {
      throw new Fault("disk", "Cannot use the files of a dead process");
    }
  }

  /** A file keeps its id for as long as it is the same object, so a copy has another one. */
  idOf(file: FileNode): string {
    const id = this.#fileIds.get(file) ?? `${++this.#fileIdCount}:${this.now()}`;
    this.#fileIds.set(file, id);
    return id;
  }

  now(): number {
    return this.#clock.now();
  }

  get clock(): Clock {
    return this.#clock;
  }

  get locks(): Map<string, MountedFiles> {
    return this.#locks;
  }

  #unmount(): void {
    this.#mounted = undefined;
    this.#locks.clear();
    this.stagedBytes.clear();
    this.openFiles.clear();
  }
}

/** The files of one process. */
class MountedFiles implements Files {
  readonly disk: SimulatedDisk;

  constructor(disk: SimulatedDisk) {
    this.disk = disk;
  }

  async open(path: string, { create = false } = {}): Promise<DataFile> {
    await this.disk.delay(this, create ? "write" : "read", path);
    const known = this.disk.tree.find(path);
    if (known?.kind === "file") return new SimulatedFile(path, known, this);
    if (known !== undefined || !create) {
      throw new Fault("disk", `Cannot open "${path}": no file`);
    }
    return new SimulatedFile(path, this.#create(path), this);
  }

  known(path: string): DataFile {
    const node = this.disk.tree.find(path);
    if (node?.kind !== "file") throw new Fault("disk", `Cannot open "${path}": no file`);
    const file = new SimulatedFile(path, node, this);
    file.mayCloseLate = true;
    return file;
  }

  async readWhole(path: string): Promise<Uint8Array | undefined> {
    await this.disk.delay(this, "read", path);
    const node = this.disk.tree.find(path);
    return node?.kind === "file" ? node.content.slice(0, node.size) : undefined;
  }

  async writeWhole(
    path: string,
    content: Uint8Array,
    { isSynced = true }: { readonly isSynced?: boolean } = {},
  ): Promise<void> {
    await this.disk.delay(this, "write", path);
    const file = this.#create(path);
    this.disk.checkSpace(path, content.length);
    write(file, 0, content);
    file.modifiedMs = this.disk.now();
    if (!isSynced) return;
    await this.disk.delay(this, "sync", path);
    file.unsynced = [];
  }

  async space(path: string): Promise<DiskSpace> {
    await this.disk.delay(this, "read", path);
    return this.disk.space(path);
  }

  async list(path: string): Promise<DirectoryEntry[] | undefined> {
    await this.disk.delay(this, "read", path);
    return this.disk.tree.list(path);
  }

  async makeDirectory(path: string): Promise<void> {
    await this.disk.delay(this, "write", path);
    this.disk.tree.makeDirectory(path);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.disk.delay(this, "write", from);
    this.disk.tree.rename(from, to);
  }

  modifiedMs(path: string): number | undefined {
    return this.disk.tree.find(path)?.modifiedMs;
  }

  async setModified(path: string, modifiedMs: number): Promise<void> {
    await this.disk.delay(this, "write", path);
    this.disk.tree.file(path, "date").modifiedMs = modifiedMs;
  }

  async remove(path: string): Promise<void> {
    await this.disk.delay(this, "write", path);
    this.disk.tree.remove(path);
  }

  async syncDirectory(path: string): Promise<void> {
    const node = this.disk.tree.find(path);
    if (node?.kind !== "directory") {
      throw new Fault("disk", `Cannot sync "${path}"`);
    }
    // Not the names that are made meanwhile; and a later sync may end sooner.
    const order = ++node.syncsBegun;
    const entries = new Map(node.entries);
    await this.disk.delay(this, "sync", path);
    if (order < node.syncsEnded) return;
    node.syncsEnded = order;
    node.synced = entries;
  }

  async deviceOf(): Promise<string> {
    await this.disk.delay(this);
    return "8:1";
  }

  async fileId(path: string): Promise<string> {
    await this.disk.delay(this);
    return this.disk.idOf(this.disk.tree.file(path, "find"));
  }

  async lock(path: string): Promise<FileLock> {
    await this.disk.delay(this, "write", path);
    if (this.disk.locks.has(path)) {
      throw new Fault("in use", `Cannot lock "${path}"`);
    }
    this.disk.locks.set(path, this);
    return {
      release: () => Promise.resolve(void this.disk.locks.delete(path)),
    };
  }

  #create(path: string): FileNode {
    return this.disk.tree.put(path, {
      kind: "file",
      content: new Uint8Array(0),
      size: 0,
      unsynced: [],
      modifiedMs: this.disk.now(),
    });
  }
}
