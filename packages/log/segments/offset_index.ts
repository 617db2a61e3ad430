// From an offset to a position in the segment: entries of relative offset int32 and position int32.
// The offset of an entry is the last one of the batch that begins at its position.

import type { DataFile } from "@odradek/base";
import { EntryFile, type EntryFormat } from "./entry_file.ts";

export const OFFSET_ENTRY_BYTES = 8;

export interface OffsetEntry {
  readonly offset: number;
  /** Of the batch, in the segment. */
  readonly position: number;
}

export class OffsetIndex {
  /** Relative to the segment's base. */
  readonly #entries: EntryFile<OffsetEntry>;
  readonly #baseOffset: number;

  /** `last`: of the file, if it is known. */
  constructor(file: DataFile, baseOffset: number, last?: OffsetEntry) {
    const relative = last && { ...last, offset: last.offset - baseOffset };
    this.#entries = new EntryFile(file, FORMAT, relative);
    this.#baseOffset = baseOffset;
  }

  get count(): number {
    return this.#entries.count;
  }

  get unwrittenBytes(): number {
    return this.#entries.unwrittenBytes;
  }

  get last(): OffsetEntry | undefined {
    const entry = this.#entries.last;
    return entry && { ...entry, offset: this.#baseOffset + entry.offset };
  }

  append(offset: number, position: number): void {
    this.#entries.append({ offset: offset - this.#baseOffset, position });
  }

  /** A position at or before the batch that holds `offset`: from there the log is scanned. */
  positionBefore(offset: number): number {
    const relative = offset - this.#baseOffset;
    const entry = this.#entries.lastWithin((one) => one.offset <= relative);
    return entry?.position ?? 0;
  }

  /** The last offset of a batch at or behind a position: the first that has an entry. */
  offsetFrom(position: number): number | undefined {
    const count = this.#entries.countWithin((one) => one.position < position);
    if (count === this.#entries.count) return undefined;
    return this.#baseOffset + this.#entries.at(count).offset;
  }

  /** The number of entries below an offset. */
  countBelow(offset: number): number {
    const relative = offset - this.#baseOffset;
    return this.#entries.countWithin((entry) => entry.offset < relative);
  }

  async truncate(endOffset: number): Promise<void> {
    await this.#entries.truncate(this.countBelow(endOffset));
  }

  get file(): DataFile {
    return this.#entries.file;
  }

  write(): void {
    this.#entries.write();
  }

  async sync(): Promise<void> {
    await this.#entries.file.sync();
  }

  async rename(path: string): Promise<void> {
    await this.#entries.file.rename(path);
  }

  async close(): Promise<void> {
    await this.#entries.file.close();
  }
}

const FORMAT: EntryFormat<OffsetEntry> = {
  sizeBytes: OFFSET_ENTRY_BYTES,
  read: (view, at) => ({ offset: view.getInt32(at), position: view.getInt32(at + 4) }),
  write(view, at, { offset, position }) {
    view.setInt32(at, offset);
    view.setInt32(at + 4, position);
  },
};

/** From the bytes of one entry. */
export function decodeOffsetEntry(bytes: Uint8Array, baseOffset: number): OffsetEntry {
  const entry = FORMAT.read(new DataView(bytes.buffer, bytes.byteOffset), 0);
  return { ...entry, offset: baseOffset + entry.offset };
}
