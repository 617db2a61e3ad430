// An open file in memory. Views are the memory itself: they stay as they are, since a file only
// grows at its end, and one that is cut gets memory of its own.

import { assert, type DataFile, type Lease } from "@odradek/base";
import { type MemoryContent, put } from "./file_tree.ts";

export interface MemoryFileContext {
  /** Wall clock ms. */
  readonly now: () => number;
  readonly rename: (from: string, to: string) => void;
}

export class MemoryFile implements DataFile {
  path: string;
  readonly #file: MemoryContent;
  readonly #context: MemoryFileContext;

  constructor(path: string, file: MemoryContent, context: MemoryFileContext) {
    this.path = path;
    this.#file = file;
    this.#context = context;
  }

  get size(): number {
    return this.#file.size;
  }

  write(parts: readonly Uint8Array[], position: number): void {
    let at = position;
    for (const part of parts) {
      put(this.#file, at, part);
      at += part.length;
    }
    this.#file.modifiedMs = this.#context.now();
  }

  isWriteSlow(): boolean {
    return false;
  }

  stage(): Promise<void> {
    return Promise.resolve();
  }

  unstage(): void {
    // Only `write` changes the content.
  }

  view(position: number, length: number): Lease {
    const { path, size } = this;
    const isWithin = position >= 0 && position + length <= size;
    assert(isWithin, "A view lies within the file", { path, position, length, size });
    const bytes = this.#file.content.subarray(position, position + length);
    return { bytes, release: () => undefined };
  }

  readSync(target: Uint8Array, position: number): void {
    target.set(this.view(position, target.length).bytes);
  }

  isInMemory(): boolean {
    return true;
  }

  warm(): Promise<void> {
    return Promise.resolve();
  }

  async read(position: number, length: number): Promise<Uint8Array> {
    return this.#file.content.slice(position, Math.min(this.size, position + length));
  }

  sync(): Promise<void> {
    return Promise.resolve();
  }

  async truncate(size: number): Promise<void> {
    const content = new Uint8Array(size);
    content.set(this.#file.content.subarray(0, Math.min(size, this.size)));
    this.#file.content = content;
    this.#file.size = size;
    this.#file.modifiedMs = this.#context.now();
  }

  async rename(path: string): Promise<void> {
    this.#context.rename(this.path, path);
    this.path = path;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
