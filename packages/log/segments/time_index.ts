// From a timestamp to an offset: entries of timestamp int64 and relative offset int32. No record at
// or before the entry's offset has a larger timestamp; strictly ascending in timestamp.

import { type DataFile, saturatedInt64 } from "@odradek/base";
import { NO_TIMESTAMP } from "@odradek/protocol/records/batch";
import { EntryFile, type EntryFormat } from "./entry_file.ts";

export const TIME_ENTRY_BYTES = 12;

export interface TimeEntry {
  readonly timestamp: number;
  readonly offset: number;
}

export class TimeIndex {
  /** Their offsets are relative to the segment's base. */
  readonly #entries: EntryFile<TimeEntry>;
  readonly #baseOffset: number;

  /** `last`: of the file, if it is known. */
  constructor(file: DataFile, baseOffset: number, last?: TimeEntry) {
    const relative = last && { ...last, offset: last.offset - baseOffset };
    this.#entries = new EntryFile(file, FORMAT, relative);
    this.#baseOffset = baseOffset;
  }

  get count(): number {
    return this.#entries.count;
  }

  get last(): TimeEntry | undefined {
    return this.#absolute(this.#entries.last);
  }

  /** Only if the timestamp is larger than the last entry's. */
  append({ timestamp, offset }: TimeEntry): void {
    if (timestamp <= (this.#entries.last?.timestamp ?? NO_TIMESTAMP)) return;
    this.#entries.append({ timestamp, offset: offset - this.#baseOffset });
  }

  /** The last entry with at most this timestamp: what comes later starts at its offset. */
  entryBefore(timestamp: number): TimeEntry | undefined {
    return this.#absolute(this.#entries.lastWithin((entry) => entry.timestamp <= timestamp));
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

  #absolute(entry: TimeEntry | undefined): TimeEntry | undefined {
    return entry &&
      { timestamp: entry.timestamp, offset: this.#baseOffset + entry.offset };
  }
}

const FORMAT: EntryFormat<TimeEntry> = {
  sizeBytes: TIME_ENTRY_BYTES,
  read: (view, at) => ({
    timestamp: Number(view.getBigInt64(at)),
    offset: view.getInt32(at + 8),
  }),
  write(view, at, { timestamp, offset }) {
    view.setBigInt64(at, saturatedInt64(timestamp));
    view.setInt32(at + 8, offset);
  },
};

/** From the bytes of one entry. */
export function decodeTimeEntry(bytes: Uint8Array, baseOffset: number): TimeEntry {
  const entry = FORMAT.read(new DataView(bytes.buffer, bytes.byteOffset), 0);
  return { ...entry, offset: baseOffset + entry.offset };
}
