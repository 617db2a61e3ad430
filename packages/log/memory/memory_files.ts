// Files in the memory of this process, as the port `Files`: for nodes that keep nothing, such as a
// broker in a test. They are gone when they are no longer referenced.

import { type Clock, type DataFile, Fault, type FileLock, type Files } from "@odradek/base";
import { checkSize } from "../disk/size_limit.ts";
import { type MemoryContent, FileTree, type FolderOf } from "./file_tree.ts";
import { MemoryFile } from "./memory_file.ts";

interface Folder extends FolderOf<MemoryContent | Folder> {}

/** The reported volume size, which nodes compare with what they need to write. */
const VOLUME_BYTES = 2 ** 40;

export function memoryFiles(clock: Pick<Clock, "now">): Files {
  const now = (): number => clock.now();
  const folder = (): Folder => ({ kind: "directory", entries: new Map(), modifiedMs: now() });
  const tree = new FileTree<MemoryContent, Folder>({ now, folder });
  const locks = new Set<string>();
  const opened = (path: string): DataFile =>
    new MemoryFile(path, tree.file(path), { now, rename: (from, to) => tree.rename(from, to) });
  const create = (path: string, content = new Uint8Array(0)): MemoryContent =>
    tree.put(path, { kind: "file", content, size: content.length, modifiedMs: now() });
  return {
    open: async (path, options = {}) => {
      if (options.create === true && tree.find(path) === undefined) create(path);
      return opened(path);
    },
    known: opened,
    readWhole: async (path, bytesMax) => {
      const node = tree.find(path);
      if (node === undefined) return undefined;
      const isFile = node.kind === "file";
      const size = isFile ? node.size : 0;
      if (bytesMax !== undefined) checkSize(path, { size, isFile: () => isFile }, bytesMax);
      return tree.file(path, "read").content.slice(0, size);
    },
    writeWhole: async (path, content) => void create(path, content.slice()),
    space: async () => ({ totalBytes: VOLUME_BYTES, usableBytes: VOLUME_BYTES }),
    list: async (path) => tree.list(path),
    makeDirectory: async (path) => tree.makeDirectory(path),
    rename: async (from, to) => tree.rename(from, to),
    modifiedMs: (path) => tree.find(path)?.modifiedMs,
    setModified: async (path, ms) => void (tree.file(path, "date").modifiedMs = ms),
    remove: async (path) => tree.remove(path),
    syncDirectory: async () => undefined,
    deviceOf: async () => "memory",
    // Nothing can copy these files.
    fileId: async () => "memory",
    lock: async (path): Promise<FileLock> => {
      if (locks.has(path)) throw new Fault("in use", `Cannot lock "${path}"`);
      locks.add(path);
      return { release: async () => void locks.delete(path) };
    },
  };
}
