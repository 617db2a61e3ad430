// The journals on a simulated disk, read without the code under test: which bytes of a segment a
// replay would restore.

import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";
import type { FileNode } from "@odradek/log/testing/simulated_file";
import { crc32c } from "@odradek/protocol/wire/crc32c";
import { isNameDurable } from "./durability.ts";

const PAGE_BYTES = 4096;
const JOURNAL = /^\.odradek_journal_(\w+)_[01]$/;
const GENERATION = /^\.odradek_generation_(\w+)\.deleted$/;

export interface JournaledBytes {
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** The synced frames of the lap that a journal file has now. */
class Lap {
  number = -1;
  previousBytes = 0;
  /** By label and base offset. */
  readonly entries = new Map<string, JournaledBytes[]>();
  #readBytes = 0;

  refresh(file: FileNode, journal: string): this {
    const bytes = Buffer.from(file.content.buffer, file.content.byteOffset, file.size);
    const number = bytes.length < PAGE_BYTES ? -1 : bytes.readUInt32BE(24);
    if (number !== this.number) {
      this.number = number;
      this.#readBytes = 0;
      this.entries.clear();
    }
    const synced = file.unsynced.reduce((end, undo) => Math.min(end, undo.position), file.size);
    while (this.#readBytes + PAGE_BYTES <= synced) {
      const rest = bytes.subarray(this.#readBytes);
      const frame = rest.subarray(0, rest.readUInt32BE(20));
      const isOwn = rest.toString("latin1", 4, 20) === journal && rest.readUInt32BE(24) === number;
      if (!isOwn || crc32c(frame.subarray(4)) !== rest.readUInt32BE(0)) break;
      this.#take(Buffer.from(frame));
      this.#readBytes += Math.ceil(frame.length / PAGE_BYTES) * PAGE_BYTES;
    }
    return this;
  }

  get hasFrames(): boolean {
    return this.#readBytes > 0;
  }

  #take(frame: Buffer): void {
    this.previousBytes = frame.readUInt32BE(28);
    for (let at = 32; at < frame.length;) {
      const fields = at + 2 + frame.readUInt16BE(at);
      const key = `${frame.toString("utf8", at + 2, fields)} ${frame.readDoubleBE(fields)}`;
      at = fields + 16 + frame.readUInt32BE(fields + 12);
      const position = frame.readUInt32BE(fields + 8);
      const entry = { position, bytes: frame.subarray(fields + 16, at) };
      // A sync note has no bytes.
      if (entry.bytes.length > 0) this.entries.getOrInsert(key, []).push(entry);
    }
  }
}

const laps = new WeakMap<FileNode, Lap>();

function namesIn(disk: SimulatedDisk, path: string, pattern: RegExp): RegExpExecArray[] {
  const folder = disk.find(path);
  const names = folder?.kind === "directory" ? [...folder.entries.keys()] : [];
  return names.map((name) => pattern.exec(name)).filter((match) => match !== null);
}

/** The laps that a start would replay. */
function liveLaps(disk: SimulatedDisk, logDirectory: string): Lap[] {
  const byJournal = new Map<string, Lap[]>();
  for (const [name, id = ""] of namesIn(disk, logDirectory, JOURNAL)) {
    const path = `${logDirectory}/${name}`;
    const file = disk.find(path);
    if (file?.kind !== "file" || !isNameDurable(disk, path)) continue;
    const lap = laps.getOrInsertComputed(file, () => new Lap()).refresh(file, id);
    if (lap.hasFrames) byJournal.getOrInsert(id, []).push(lap);
  }
  return [...byJournal.values()].flatMap((pair) => {
    const [last, previous] = pair.toSorted((a, b) => b.number - a.number) as [Lap, Lap?];
    return previous !== undefined && last.previousBytes > 0 ? [previous, last] : [last];
  });
}

/** Returns the entries for a segment that would count after any power loss, by their positions. */
export function journaledBytes(disk: SimulatedDisk, path: string): JournaledBytes[] {
  const [, logDirectory = "", replica = "", segment = ""] = /^(.*)\/(.+)\/(.+)$/.exec(path) ?? [];
  const directory = `${logDirectory}/${replica}`;
  const keys = namesIn(disk, directory, GENERATION)
    .filter(([name]) => isNameDurable(disk, `${directory}/${name}`))
    .map(([, id]) => `${replica}/${id} ${Number.parseInt(segment, 10)}`);
  if (keys.length === 0) return [];
  return liveLaps(disk, logDirectory)
    .flatMap(({ entries }) => keys.flatMap((key) => entries.get(key) ?? []))
    .sort((a, b) => a.position - b.position);
}

export function isInFile({ position, bytes }: JournaledBytes, content: Uint8Array): boolean {
  return Buffer.compare(bytes, content.subarray(position, position + bytes.length)) === 0;
}

/** Returns the content of a segment as it would be after a replay. */
export function afterReplay(disk: SimulatedDisk, path: string, content: Uint8Array): Uint8Array {
  const missing = journaledBytes(disk, path).filter((entry) => !isInFile(entry, content));
  const last = missing.at(-1);
  if (last === undefined) return content;
  const replayed = new Uint8Array(Math.max(content.length, last.position + last.bytes.length));
  replayed.set(content);
  for (const { position, bytes } of missing) replayed.set(bytes, position);
  return replayed;
}
