// The faults that a test injects into a simulated disk: I/O errors, operations that hang, and
// volumes of limited capacity. Each applies to one path and everything below it, so a test can fail
// a file, a partition, one of several log directories, or with "/" the whole disk. Faults outlast
// restarts and power losses; each method returns the function that ends its fault.

import { type DiskSpace, Fault } from "@odradek/base";
import type { FolderOf, MemoryContent } from "../memory/file_tree.ts";

/**
 * - read: `open`, `read`, `warm`, `readWhole`, `list`, `space`
 * - write: `write`, `writeWhole`, `truncate`, `lock`, and creating, renaming or removing a name
 * - sync: `sync`, `syncDirectory`, and the sync of `writeWhole`
 */
export type Access = "read" | "write" | "sync";

const ALL: readonly Access[] = ["read", "write", "sync"];

/** The size of a volume without a limit: more than a test can fill. */
const UNLIMITED_BYTES = 2 ** 40;

type Node = MemoryContent | FolderOf<Node>;

interface Tree {
  find(path: string): Node | undefined;
}

interface Scope {
  readonly path: string;
  readonly accesses: readonly Access[];
}

interface Hang extends Scope {
  readonly released: Promise<void>;
}

interface Volume {
  readonly path: string;
  /** Undefined: the volume stays full, whatever is deleted. */
  readonly capacityBytes: number | undefined;
}

export class SimulatedFaults {
  readonly #tree: Tree;
  readonly #failures = new Set<Scope>();
  readonly #hangs = new Set<Hang>();
  readonly #volumes = new Set<Volume>();
  /** How many operations have met each fault. */
  readonly counts = { failed: 0, hung: 0, full: 0 };
  /** How often the page cache was emptied. */
  evictions = 0;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** Makes operations throw Fault "disk", as for EIO. A failed operation changes nothing. */
  fail(path: string, accesses: readonly Access[] = ALL): () => void {
    return added(this.#failures, { path, accesses });
  }

  /**
   * Makes asynchronous operations wait until the returned function is called; they take effect
   * then. `DataFile.write` is synchronous and still succeeds, like a write into the page cache.
   */
  hang(path: string, accesses: readonly Access[] = ALL): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    const remove = added(this.#hangs, { path, accesses, released: promise });
    return () => {
      remove();
      resolve();
    };
  }

  /** Makes every write that grows a file throw Fault "disk full". Deleting files does not help. */
  fill(path: string): () => void {
    return added(this.#volumes, { path, capacityBytes: undefined });
  }

  /** Makes the directory a volume that holds `capacityBytes`. Deleting files frees space. */
  limit(path: string, capacityBytes: number): () => void {
    return added(this.#volumes, { path, capacityBytes });
  }

  isHung(path: string): boolean {
    return [...this.#hangs].some((hang) => contains(hang.path, path));
  }

  /** Empties the page cache: all bytes need `warm` again. */
  evictPages(): void {
    this.evictions++;
  }

  /** The total size of the files at or below a path. */
  usedBytes(path: string): number {
    return sizeOf(this.#tree.find(path));
  }

  // The simulated files use what follows.

  /** Throws Fault "disk" if the access fails. */
  check(access: Access, path: string): void {
    if (find(this.#failures, access, path) === undefined) return;
    this.counts.failed++;
    throw new Fault("disk", `Cannot ${access} "${path}": the disk failed (EIO)`);
  }

  /** Resolves when the hang ends; undefined if the access does not hang. */
  hanging(access: Access, path: string): Promise<void> | undefined {
    const hang = find(this.#hangs, access, path);
    if (hang !== undefined) this.counts.hung++;
    return hang?.released;
  }

  space(path: string): DiskSpace {
    let space = { totalBytes: UNLIMITED_BYTES, usableBytes: UNLIMITED_BYTES };
    for (const volume of this.#volumes) {
      if (!contains(volume.path, path)) continue;
      const totalBytes = volume.capacityBytes ?? UNLIMITED_BYTES;
      const usedBytes =
        volume.capacityBytes === undefined ? totalBytes : this.usedBytes(volume.path);
      const usableBytes = Math.max(0, totalBytes - usedBytes);
      if (usableBytes < space.usableBytes) space = { totalBytes, usableBytes };
    }
    return space;
  }
}

function added<T>(set: Set<T>, fault: T): () => void {
  set.add(fault);
  return () => void set.delete(fault);
}

function find<T extends Scope>(scopes: Set<T>, access: Access, path: string): T | undefined {
  if (scopes.size === 0) return undefined;
  return [...scopes].find((one) => one.accesses.includes(access) && contains(one.path, path));
}

function contains(directory: string, path: string): boolean {
  return normalized(path).startsWith(normalized(directory));
}

/** Each name is followed by "/", so that "/data1" is no prefix of "/data10". */
function normalized(path: string): string {
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  return names.map((name) => `${name}/`).join("");
}

function sizeOf(node: Node | undefined): number {
  if (node?.kind !== "directory") return node?.size ?? 0;
  let bytes = 0;
  for (const child of node.entries.values()) bytes += sizeOf(child);
  return bytes;
}
