// The names and files on a simulated disk, and what a loss of power leaves of them.

import type { Random } from "@odradek/base";
import { FileTree, type FolderOf, put } from "../memory/file_tree.ts";
import type { FileNode, Undo } from "./simulated_file.ts";

interface FolderNode extends FolderOf<Node> {
  /** The names at the last sync of the directory. */
  synced: Map<string, Node>;
  syncsBegun: number;
  /** The number of the latest sync that has ended. */
  syncsEnded: number;
}

const SECTOR_BYTES = 512;

type Node = FileNode | FolderNode;

export class SimulatedTree extends FileTree<FileNode, FolderNode> {
  readonly #random: Random;

  /** `now`: wall clock ms. */
  constructor(now: () => number, random: Random) {
    super({ now, folder });
    this.#random = random;
  }

  /** Keeps only a part of what was not synced. */
  losePower(): void {
    this.#lose(this.root);
  }

  #lose(node: Node): void {
    if (node.kind === "file") return this.#loseWrites(node);
    node.entries = this.#surviving(node);
    node.synced = new Map(node.entries);
    for (const child of node.entries.values()) this.#lose(child);
  }

  /** Lets each change of a name since the last sync survive, or not. */
  #surviving({ entries, synced }: FolderNode): Map<string, Node> {
    const survivors = new Map<string, Node>();
    for (const name of new Set([...synced.keys(), ...entries.keys()])) {
      const [before, after] = [synced.get(name), entries.get(name)];
      const node = before === after || this.#random.below(2) === 0 ? after : before;
      if (node !== undefined) survivors.set(name, node);
    }
    // A rename is atomic: the file has its old name or its new one.
    const [old, kept] = [new Set(synced.values()), new Set(survivors.values())];
    for (const [name, node] of entries) {
      if (old.has(node) && !kept.has(node)) survivors.set(name, node);
    }
    // A file may keep both names, like a hard link. A directory cannot.
    const stayed = [...synced].filter(([name, node]) => survivors.get(name) === node);
    const unmoved = new Set(stayed.map(([, node]) => node));
    for (const [name, node] of survivors) {
      const isSecond = node.kind === "directory" && unmoved.has(node) && synced.get(name) !== node;
      if (isSecond) survivors.delete(name);
    }
    return survivors;
  }

  #loseWrites(file: FileNode): void {
    if (file.unsynced.length > 0 && this.#random.below(3) === 0) return this.#reorder(file);
    const kept = this.#random.below(file.unsynced.length + 1);
    const lost = file.unsynced.slice(kept);
    for (const undo of lost.toReversed()) {
      file.content.set(undo.old, undo.position);
      file.size = undo.oldSize;
    }
    const [torn] = lost;
    if (torn !== undefined && this.#random.below(2) === 0) this.#tear(file, torn);
    file.unsynced = [];
  }

  /** The size and each sector are as they were after any of the writes, independently. */
  #reorder(file: FileNode): void {
    const { unsynced } = file;
    const pick = (): number => this.#random.below(unsynced.length + 1);
    const first = unsynced.reduce((least, undo) => Math.min(least, undo.position), file.size);
    const end = unsynced.reduce((most, undo) => Math.max(most, undo.oldSize), file.size);
    const sectors = new Map<number, number[]>();
    for (let at = first - (first % SECTOR_BYTES); at < end; at += SECTOR_BYTES) {
      sectors.getOrInsert(pick(), []).push(at);
    }
    const content = new Uint8Array(end);
    content.set(file.content.subarray(0, first));
    const sizeKept = pick();
    let size = 0;
    for (let kept = unsynced.length; kept >= 0; kept--) {
      if (kept === sizeKept) size = file.size;
      for (const at of sectors.get(kept) ?? []) {
        content.set(file.content.subarray(at, Math.min(at + SECTOR_BYTES, file.size)), at);
      }
      const undo = unsynced[kept - 1];
      if (undo === undefined) break;
      file.content.set(undo.old, Math.min(undo.position, file.content.length));
      file.size = undo.oldSize;
    }
    Object.assign(file, { content, size, unsynced: [] });
  }

  /** Leaves a part of the write; the file may have its new size all the same. */
  #tear(file: FileNode, { position, written }: Undo): void {
    const length = this.#random.below(written.length);
    if (length > 0) put(file, position, written.subarray(0, length));
    const zeros = position + written.length - file.size;
    if (zeros > 0 && this.#random.below(2) === 0) put(file, file.size, new Uint8Array(zeros));
  }
}

function folder(): FolderNode {
  const [entries, synced] = [new Map(), new Map()];
  return { kind: "directory", entries, synced, modifiedMs: 0, syncsBegun: 0, syncsEnded: 0 };
}
