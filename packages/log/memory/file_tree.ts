// The names and files of a volume in memory. `memoryFiles` serves it as it is. The simulated disk
// adds what a loss of power takes away.

import { type DirectoryEntry, Fault } from "@odradek/base";

/** A file, open or not. */
export interface MemoryContent {
  readonly kind: "file";
  /** May be longer than the file, which then grows without a copy. */
  content: Uint8Array;
  size: number;
  /** Wall clock ms. */
  modifiedMs: number;
}

/** A directory whose names stand for files and directories. */
export interface FolderOf<Node> {
  readonly kind: "directory";
  entries: Map<string, Node>;
  /** Wall clock ms of the last change of its names. */
  modifiedMs: number;
}

export interface FileTreeOptions<Folder> {
  /** Wall clock ms. */
  readonly now: () => number;
  /** Makes an empty directory. */
  readonly folder: () => Folder;
}

export class FileTree<File extends MemoryContent, Folder extends FolderOf<File | Folder>> {
  readonly root: Folder;
  readonly #now: () => number;
  readonly #folder: () => Folder;

  constructor({ now, folder }: FileTreeOptions<Folder>) {
    this.#now = now;
    this.#folder = folder;
    this.root = folder();
  }

  find(path: string): File | Folder | undefined {
    let node: File | Folder | undefined = this.root;
    for (const name of parts(path)) {
      if (node?.kind !== "directory") return undefined;
      node = node.entries.get(name);
    }
    return node;
  }

  /** The file at a path. Throws Fault "disk" if there is none. */
  file(path: string, verb = "open"): File {
    const node = this.find(path);
    if (node?.kind === "file") return node;
    throw new Fault("disk", `Cannot ${verb} "${path}": no such file`);
  }

  /** The directory of a name that is about to change. Throws Fault "disk" if there is none. */
  parent(path: string): Folder {
    const node = this.find(parts(path).slice(0, -1).join("/"));
    if (node?.kind === "directory") {
      node.modifiedMs = this.#now();
      return node;
    }
    throw new Fault("disk", `Cannot use "${path}": no such directory`);
  }

  /** Gives a file its name, and replaces another of that name. */
  put(path: string, file: File): File {
    this.parent(path).entries.set(nameOf(path), file);
    return file;
  }

  makeDirectory(path: string): void {
    let node = this.root;
    for (const name of parts(path)) {
      const next: File | Folder = node.entries.get(name) ?? this.#folder();
      if (next.kind !== "directory") {
        throw new Fault("disk", `Cannot create "${path}": it is a file`);
      }
      if (!node.entries.has(name)) node.modifiedMs = this.#now();
      node.entries.set(name, next);
      node = next;
    }
  }

  /** Sorted by name; undefined if there is no such directory. */
  list(path: string): DirectoryEntry[] | undefined {
    const node = this.find(path);
    if (node?.kind !== "directory") return undefined;
    return [...node.entries]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, child]) =>
        child.kind === "file"
          ? { name, kind: "file", size: child.size, modifiedMs: child.modifiedMs }
          : { name, kind: "directory", size: 0, modifiedMs: 0 },
      );
  }

  rename(from: string, to: string): void {
    const node = this.find(from);
    if (node === undefined) {
      throw new Fault("disk", `Cannot rename "${from}": no such file`);
    }
    this.parent(from).entries.delete(nameOf(from));
    this.parent(to).entries.set(nameOf(to), node);
  }

  /** Does nothing if there is no such name. */
  remove(path: string): void {
    if (this.find(path) !== undefined) this.parent(path).entries.delete(nameOf(path));
  }
}

/** Writes into a file, which grows as it has to. */
export function put(file: MemoryContent, position: number, bytes: Uint8Array): void {
  const end = position + bytes.length;
  if (end > file.content.length) {
    const grown = new Uint8Array(Math.max(end, file.content.length * 2));
    grown.set(file.content.subarray(0, file.size));
    file.content = grown;
  }
  if (position > file.size) file.content.fill(0, file.size, position);
  file.content.set(bytes, position);
  file.size = Math.max(file.size, end);
}

/** Returns the last name of a path. */
function nameOf(path: string): string {
  return parts(path).at(-1) ?? "";
}

/** Keeps the names of paths: the same few are asked for all the time. */
const PARTS = new Map<string, readonly string[]>();
const PARTS_MAX = 10_000;

function parts(path: string): readonly string[] {
  const known = PARTS.get(path);
  if (known !== undefined) return known;
  if (PARTS.size >= PARTS_MAX) PARTS.clear();
  const split = path.split("/").filter((part) => part !== "" && part !== ".");
  PARTS.set(path, split);
  return split;
}
