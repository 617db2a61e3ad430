// The file system for threads that have nothing else to do while the disk is busy: the pool's. A
// call that waits costs a fifth of one that is handed to another thread.

import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import type { DirectoryEntry, Files } from "@odradek/base";
import { DIRECTORY_MODE, FILE_MODE } from "@odradek/base/file_modes";
import { syncWholeNow } from "@odradek/native/files/sync";
import { DiskFile } from "./data_file.ts";
import { errorCode, onDisk } from "./errors.ts";
import { diskContext, diskFiles, type DiskOptions } from "./files.ts";
import { checkSize } from "./size_limit.ts";
import { readUncached } from "./uncached.ts";

/** As `diskFiles`, but the thread waits in the calls of which there are many. */
export function blockingFiles(options: DiskOptions): Files {
  const context = { ...diskContext(options), mayWait: true };
  const others = diskFiles(options);
  return {
    ...others,
    open: async (path, { create = false } = {}) => {
      if (create) onDisk("open", path, () => closeSync(openSync(path, "a+", FILE_MODE)));
      return new DiskFile(path, onDisk("open", path, () => statSync(path).size), context);
    },
    known: (path, size) => new DiskFile(path, size, context),
    readWhole: async (path, bytesMax) => absent("read", path, () => readPlain(path, bytesMax)),
    readUncached: async (path, position, length) => readUncached(path, position, length),
    writeWhole: async (path, content, { isSynced = true } = {}) =>
      onDisk("write", path, () => writeWhole(path, content, isSynced)),
    list: async (path) => absent("list", path, () => list(path)),
    // What cannot be made at once is made, or refused in words, as other threads do.
    makeDirectory: (path) => {
      try {
        mkdirSync(path, DIRECTORY_MODE);
        return Promise.resolve();
      } catch {
        return others.makeDirectory(path);
      }
    },
    rename: async (from, to) => onDisk("rename", from, () => renameSync(from, to)),
    remove: async (path) =>
      onDisk("remove", path, () => rmSync(path, { recursive: true, force: true })),
    syncDirectory: async (path) => onDisk("sync", path, () => syncDirectory(path)),
  };
}

function absent<T>(verb: string, path: string, action: () => T): T | undefined {
  return onDisk(verb, path, () => {
    try {
      return action();
    } catch (error) {
      if (errorCode(error) === "ENOENT") return undefined;
      throw error;
    }
  });
}

/** What files of a few lines fit into, as most are. */
const small = new Uint8Array(4096);

function readPlain(path: string, bytesMax?: number): Uint8Array {
  if (bytesMax !== undefined) checkSize(path, statSync(path), bytesMax);
  const fd = openSync(path, "r");
  try {
    const bytes = readSync(fd, small);
    if (bytes < small.length) return small.slice(0, bytes);
  } finally {
    closeSync(fd);
  }
  const { buffer, byteOffset, length } = readFileSync(path);
  return new Uint8Array(buffer, byteOffset, length);
}

function writeWhole(path: string, content: Uint8Array, isSynced: boolean): void {
  const fd = openSync(path, "w", FILE_MODE);
  try {
    writeFileSync(fd, content);
    if (isSynced) syncWholeNow(fd);
  } finally {
    closeSync(fd);
  }
}

function list(path: string): DirectoryEntry[] {
  return readdirSync(path).sort().flatMap((name): DirectoryEntry[] => {
    // Removed since it was listed: it is not there.
    const status = statSync(`${path}/${name}`, { throwIfNoEntry: false });
    if (status === undefined) return [];
    if (status.isDirectory()) return [{ name, kind: "directory", size: 0, modifiedMs: 0 }];
    const kind = status.isFile() ? "file" : "other";
    return [{ name, kind, size: status.size, modifiedMs: status.mtimeMs }];
  });
}

function syncDirectory(path: string): void {
  const fd = openSync(path, "r");
  try {
    syncWholeNow(fd);
  } finally {
    closeSync(fd);
  }
}
