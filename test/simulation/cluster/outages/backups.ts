// Copies of directories, as an operator or a volume snapshot makes them.
// What is restored is synced.

import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import type { FileNode } from "@odradek/log/testing/simulated_file";

interface BackupEntry {
  /** Relative to the copied directory; it begins with "/". */
  readonly path: string;
  /** Undefined for a directory. */
  readonly file: { readonly inode: FileNode; readonly content: Uint8Array } | undefined;
  readonly modifiedMs: number;
}

/** Each directory precedes its entries. */
export type Backup = readonly BackupEntry[];

export function backUp(disk: SimulatedDisk, directory: string, below = ""): Backup {
  return (disk.tree.list(directory + below) ?? []).flatMap(({ name, kind, size, modifiedMs }) => {
    const path = `${below}/${name}`;
    if (kind === "directory") {
      return [{ path, file: undefined, modifiedMs }, ...backUp(disk, directory, path)];
    }
    const inode = disk.tree.file(directory + path);
    return [{ path, file: { inode, content: inode.content.slice(0, size) }, modifiedMs }];
  });
}

/** Replaces the content of a directory with new files. An empty backup wipes it. */
export function restore(disk: SimulatedDisk, directory: string, backup: Backup): void {
  const asNewFiles = backup.map(({ file, ...entry }) => ({
    ...entry,
    file: file && { ...file, inode: { ...file.inode } },
  }));
  replace(disk, directory, asNewFiles);
}

/** Restores a block-level snapshot, which preserves inodes. */
export function rollBack(disk: SimulatedDisk, directory: string, backup: Backup): void {
  replace(disk, directory, backup);
}

function replace({ tree }: SimulatedDisk, directory: string, backup: Backup): void {
  tree.remove(directory);
  tree.makeDirectory(directory);
  for (const { path, file, modifiedMs } of backup) {
    if (file === undefined) tree.makeDirectory(directory + path);
    else {
      const { inode, content } = file;
      const state = { content: content.slice(), size: content.length, unsynced: [], modifiedMs };
      tree.put(directory + path, Object.assign(inode, state));
    }
  }
  const inside = backup.map(({ path }) => tree.find(directory + path));
  for (const node of [tree.parent(directory), tree.find(directory), ...inside]) {
    if (node?.kind === "directory") node.synced = new Map(node.entries);
  }
}
