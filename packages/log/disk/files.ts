// The real file system as the port `Files`.

import { closeSync, constants, openSync, statSync } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm, stat, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type Clock,
  type DirectoryEntry,
  type DiskSpace,
  Fault,
  type FileLock,
  type Files,
} from "@odradek/base";
import { DIRECTORY_MODE, FILE_MODE } from "@odradek/base/file_modes";
import { atMost } from "@odradek/base/async/at_most";
import { isUnsupported } from "@odradek/native/files/failures";
import { type Kernel, kernel } from "@odradek/native/files/kernel";
import { tryLock } from "@odradek/native/files/lock";
import { birthTimeOf, deviceOf } from "@odradek/native/files/statx";
import { volumeSpace } from "@odradek/native/files/space";
import { syncWhole } from "@odradek/native/files/sync";
import { type DiskContext, DiskFile } from "./data_file.ts";
import { DescriptorPool } from "./descriptors.ts";
import { diskFault, errorCode, onDisk, onDiskAsync } from "./errors.ts";
import { ReplacementRate } from "./replacement_rate.ts";
import { Residency } from "./residency.ts";
import { checkSize, readFileUpTo } from "./size_limit.ts";
import { UnsyncedFiles } from "./unsynced_files.ts";
import { type BeforeTruncate, type BeforeUnmap, WindowPool, WINDOWS_MAX } from "./windows.ts";

export interface DiskOptions {
  readonly clock: Clock;
  /** Mapped windows that this thread keeps at a time. */
  readonly windowsMax?: number;
  /** Replaces `windowsMax`, for a caller that needs access to the pool. */
  readonly windows?: WindowPool;
  /** Open files that this thread keeps at a time. */
  readonly descriptorsMax?: number | (() => number);
  /** Unsynced files that this thread may keep without a descriptor. Further ones are synced. */
  readonly pinsMax?: () => number;
  /** Bulk operations (fsync) of this thread under way at a time. */
  readonly bulkMax?: number;
  /** What it can do, if not all that this one can. */
  readonly kernel?: Kernel;
  /** Told of each sync of a file, in ms. */
  readonly synced?: (path: string, ms: number) => void;
  /**
   * Receives the error of a sync or close that no caller waits for. The file reports it too, but
   * not if it is reopened or has moved to another thread.
   */
  readonly lostWrite?: DiskContext["lostWrite"];
  /** Where other threads may have views of this one's windows: makes them let go. */
  readonly beforeUnmap?: BeforeUnmap;
  /** Needed if files move between threads: a previous owner may still have leases. */
  readonly beforeTruncate?: BeforeTruncate;
}

/** Where nobody says how many the system lets the process have. */
const DESCRIPTORS_MAX = 256;
/** The default for `pinsMax`. */
const PINS_MAX = 256;
/** The default for `bulkMax`. */
const BULK_MAX = 8;
/** Of Linux; a container has that of the machine on which it runs, as it has its page cache. */
/** Small files and directories that are synced at a time: each takes a descriptor. */
const NAMES_MAX = 32;

/** One per thread: mappings belong to the thread that made them. */
export function diskFiles(options: DiskOptions): Files {
  const context = diskContext(options);
  const names = atMost(NAMES_MAX);
  return {
    open: async (path, { create = false } = {}) => {
      const size = await onDiskAsync("open", path, async () => {
        if (!create) return (await stat(path)).size;
        const handle = await open(
          path,
          constants.O_RDWR | constants.O_CREAT,
          FILE_MODE,
        );
        const { size } = await handle.stat();
        await handle.close();
        return size;
      });
      return new DiskFile(path, size, context);
    },
    known: (path, size) => new DiskFile(path, size, context),
    readWhole: (path, bytesMax) => absent("read", path, () => readPlain(path, bytesMax)),
    writeWhole: (path, content, { isSynced = true } = {}) =>
      onDiskAsync("write", path, () => names(() => writeWhole(path, content, isSynced))),
    space: (path) => onDiskAsync("measure", path, () => space(path)),
    list: (path) => absent("list", path, () => list(path)),
    makeDirectory: (path) => onDiskAsync("create directory", path, () => makeDirectories(path)),
    rename: (from, to) => onDiskAsync("rename", from, () => rename(from, to)),
    modifiedMs: (path) =>
      onDisk("find", path, () => statSync(path, { throwIfNoEntry: false })?.mtimeMs),
    setModified: (path, modifiedMs) => onDiskAsync("date", path, () => setTime(path, modifiedMs)),
    remove: (path) =>
      onDiskAsync(
        "remove",
        path,
        () => rm(path, { recursive: true, force: true }),
      ),
    syncDirectory: (path) =>
      onDiskAsync("sync", path, () => names(() => syncDirectory(path))),
    deviceOf: async (path) => deviceOf(path),
    fileId: (path) => onDiskAsync("find", path, () => fileId(path)),
    lock: async (path) => lockFile(path),
  };
}

export function diskContext(options: DiskOptions): DiskContext {
  return {
    windows: options.windows ?? new WindowPool(options.windowsMax ?? WINDOWS_MAX),
    descriptors: new DescriptorPool(options.descriptorsMax ?? DESCRIPTORS_MAX),
    unsynced: new UnsyncedFiles(options.pinsMax ?? (() => PINS_MAX), options.clock),
    replacements: new ReplacementRate(options.clock),
    residency: new Residency(options.clock),
    beforeUnmap: options.beforeUnmap ?? (() => Promise.resolve()),
    beforeTruncate: options.beforeTruncate ?? (() => Promise.resolve()),
    clock: options.clock,
    bulk: atMost(options.bulkMax ?? BULK_MAX),
    synced: options.synced ?? (() => undefined),
    lostWrite: options.lostWrite,
    kernel: options.kernel ?? kernel,
    mayWait: false,
  };
}

async function fileId(path: string): Promise<string> {
  const { ino, birthtimeNs } = await stat(path, { bigint: true });
  // On Linux without statx, Node reports the change time as the birth time.
  return `${ino}:${process.platform === "linux" ? birthTimeOf(path) : birthtimeNs}`;
}

async function space(path: string): Promise<DiskSpace> {
  const { usedBytes, usableBytes } = await volumeSpace(path);
  return { totalBytes: usedBytes + usableBytes, usableBytes };
}

async function setTime(path: string, modifiedMs: number): Promise<void> {
  try {
    await utimes(path, modifiedMs / 1000, modifiedMs / 1000);
  } catch (error) {
    // The file keeps a later time, which only delays retention. The node warns of it at startup.
    if (!isUnsupported(errorCode(error))) throw error;
  }
}

async function absent<T>(
  verb: string,
  path: string,
  action: () => Promise<T>,
): Promise<T | undefined> {
  return await onDiskAsync(verb, path, async () => {
    try {
      return await action();
    } catch (error) {
      if (errorCode(error) === "ENOENT") return undefined;
      throw error;
    }
  });
}

/** Not a Buffer, whose `slice` is no copy. */
async function readPlain(path: string, bytesMax?: number): Promise<Uint8Array> {
  if (bytesMax !== undefined) {
    // Checked before it is opened: opening a pipe would wait for a writer.
    checkSize(path, await stat(path), bytesMax);
    return await readFileUpTo(path, bytesMax);
  }
  const { buffer, byteOffset, length } = await readFile(path);
  return new Uint8Array(buffer, byteOffset, length);
}

async function writeWhole(path: string, content: Uint8Array, isSynced: boolean): Promise<void> {
  const handle = await open(path, "w", FILE_MODE);
  try {
    await handle.writeFile(content);
    if (isSynced) await syncWhole(handle.fd);
  } finally {
    await handle.close();
  }
}

/**
 * With those above it. Node's own goes on for ever where a name cannot be made though the directory
 * above it is there, and says of a read-only file system that nothing is there.
 */
async function makeDirectories(path: string): Promise<void> {
  try {
    await mkdir(path, DIRECTORY_MODE);
  } catch (error) {
    // Node's permissions refuse a directory itself, though not what is in it, beside another one
    // whose name begins with its own: /data1 beside /data10.
    if ((await absent("find", path, () => stat(path)))?.isDirectory()) return;
    const code = errorCode(error);
    const parent = dirname(path);
    const isThere = await absent("find", parent, () => stat(parent)) !== undefined;
    if (code !== "ENOENT" || isThere) throw error;
    await makeDirectories(parent);
    await makeDirectories(path);
  }
}

async function list(path: string): Promise<DirectoryEntry[]> {
  const entries = await readdir(path, { withFileTypes: true });
  const found = await Promise.all(
    entries.map(async (entry): Promise<DirectoryEntry | undefined> => {
      if (entry.isDirectory()) {
        return { name: entry.name, kind: "directory", size: 0, modifiedMs: 0 };
      }
      // Removed since it was listed: it is not there.
      const status = await absent(
        "read",
        join(path, entry.name),
        () => stat(join(path, entry.name)),
      );
      if (status === undefined) {
        return undefined;
      }
      const kind = entry.isFile() ? "file" : "other";
      return {
        name: entry.name,
        kind,
        size: status.size,
        modifiedMs: status.mtimeMs,
      };
    }),
  );
  return found.filter((entry) => entry !== undefined)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function syncDirectory(path: string): Promise<void> {
  const handle = await open(path, "r");
  try {
    await syncWhole(handle.fd);
  } finally {
    await handle.close();
  }
}

function lockFile(path: string): FileLock {
  const fd = onDisk("lock", path, () => openSync(path, "a+", FILE_MODE));
  const code = tryLock(fd);
  if (code === undefined) return { release: () => Promise.resolve(closeSync(fd)) };
  closeSync(fd);
  if (code !== "EAGAIN" && code !== "EACCES") throw diskFault("lock", path, { code });
  throw new Fault("in use", `Cannot lock "${path}": another process holds the lock`);
}
