// Writes the entries of a log directory's journals into the segments, at a start and before any log
// is opened. Log recovery then finds Kafka's files, with every confirmed record in them.
//
// An entry has bytes that were appended once at a fixed position of a segment. The order of entries
// therefore does not matter, and a replay that is interrupted can be repeated.

import type { DataFile, DirectoryEntry, Files } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import { offsetsKey } from "../directories/checkpoints.ts";
import { readCheckpoints } from "../directories/directory.ts";
import { parsePartitionDirectory, replicaNames } from "../directories/partition_directory.ts";
import { writeSyncedMark } from "../opening/synced_mark.ts";
import { segmentFileName } from "../segments/parts.ts";
import { entriesOf, findFrames, FRAME_BYTES_MAX, type StoredFrame } from "./frames.ts";
import { generationFileName, generationIdOf, journalFileName, journalIdOf } from "./names.ts";

const SYNCS_MAX = 8;

export interface JournalReplay {
  /** The number of partitions whose segments were written, and the bytes written to them. */
  readonly partitions: number;
  readonly bytes: number;
  /**
   * The replicas that may lack confirmed records, by the names of their directories. It is empty
   * unless a frame that was synced cannot be read. A torn last frame is normal.
   */
  readonly incomplete: readonly string[];
}

interface Lap {
  readonly file: DataFile;
  readonly frames: readonly StoredFrame[];
  /** Whether no frame is missing. */
  readonly isWhole: boolean;
}

/** Replays and syncs. Afterwards, call `removeJournals`. After a Fault, no log may be opened. */
export async function replayJournals(files: Files, directory: string): Promise<JournalReplay> {
  const entries = (await files.list(directory)) ?? [];
  const ids = new Set(entries.flatMap(({ name }) => journalIdOf(name) ?? []));
  const segments = new ReplayedSegments(files, directory, replicaNames(entries));
  let isWhole = true;
  try {
    for (const id of ids) {
      const pair = [0, 1].map((lap) => entries.find((e) => e.name === journalFileName(id, lap)));
      const opened = pair.map((one) => one && files.known(`${directory}/${one.name}`, one.size));
      try {
        for (const lap of await neededLaps(opened, id)) {
          isWhole &&= lap.isWhole;
          await replayLap(lap, segments);
        }
      } finally {
        for (const file of opened) await file?.close();
      }
    }
    await segments.sync();
    await markSynced(files, directory, segments.logs.values());
  } finally {
    await segments.close();
  }
  return { ...segments.totals, incomplete: isWhole ? [] : await segments.withGenerations() };
}

/** Removes the journals that `replayJournals` has read, durably. */
export async function removeJournals(files: Files, directory: string): Promise<void> {
  for (const { name } of (await files.list(directory)) ?? []) {
    if (journalIdOf(name) !== undefined) await files.remove(`${directory}/${name}`);
  }
  await files.syncDirectory(directory);
}

/** Keeps the sync notes that say more than the checkpoint files. */
async function markSynced(
  files: Files,
  directory: string,
  logs: Iterable<ReplayedLog>,
): Promise<void> {
  const { recoveryPoints, highWatermarks } = await readCheckpoints(files, directory);
  const writes = [...logs].flatMap(({ name, entries, syncedOffset }) => {
    const { topic = "", partition = 0 } = parsePartitionDirectory(name) ?? {};
    const key = offsetsKey(topic, partition);
    const known = Math.min(recoveryPoints.get(key) ?? 0, highWatermarks.get(key) ?? 0);
    if (entries.length === 0 || syncedOffset <= known) return [];
    return () => writeSyncedMark(files, `${directory}/${name}`, syncedOffset);
  });
  await runAtMost(SYNCS_MAX, writes);
}

/** Returns the last lap, after the previous one if that was not released. */
async function neededLaps(pair: readonly (DataFile | undefined)[], id: string): Promise<Lap[]> {
  const found: StoredFrame[] = [];
  const idBytes = new TextEncoder().encode(id);
  for (const file of pair) {
    for (const frame of file === undefined ? [] : await findFrames(file, idBytes))
      found.push(frame);
  }
  const lapOf = (lap: number, sizeBytes: number): Lap[] => {
    const file = pair[lap % 2];
    const frames = found.filter((frame) => frame.lap === lap);
    const isWhole = frames.reduce((sum, frame) => sum + frame.sizeBytes, 0) >= sizeBytes;
    // The files are removed only after both laps are released.
    return file === undefined ? [] : [{ file, frames, isWhole }];
  };
  const lap = found.reduce((highest, frame) => Math.max(highest, frame.lap), 0);
  const last = found.findLast((frame) => frame.lap === lap);
  if (last === undefined) return [];
  // A frame is written only after the one before it is on disk.
  const current = lapOf(lap, last.position + last.sizeBytes);
  return last.previousBytes > 0 ? [...lapOf(lap - 1, last.previousBytes), ...current] : current;
}

async function replayLap({ file, frames }: Lap, segments: ReplayedSegments): Promise<void> {
  let chunk: Uint8Array = new Uint8Array(0);
  let chunkAt = 0;
  for (const { position, sizeBytes } of frames) {
    if (position + sizeBytes > chunkAt + chunk.length) {
      segments.write();
      chunk = await file.read(position, 2 * FRAME_BYTES_MAX);
      chunkAt = position;
    }
    for (const entry of entriesOf(chunk.subarray(position - chunkAt))) {
      const log = segments.logs.get(entry.label) ?? (await segments.find(entry.label));
      if (entry.bytes.length === 0) log.syncedOffset = Math.max(log.syncedOffset, entry.baseOffset);
      else segments.segmentOf(log, entry.baseOffset)?.add(entry.position, entry.bytes);
    }
  }
  segments.write();
}

/** Coalesces the consecutive entries of a segment into one write. */
class ReplayedSegment {
  readonly file: DataFile;
  bytes = 0;
  #parts: Uint8Array[] = [];
  #start = 0;
  #end = 0;

  constructor(file: DataFile) {
    this.file = file;
  }

  add(position: number, bytes: Uint8Array): void {
    if (position !== this.#end) this.write();
    if (this.#parts.length === 0) this.#start = position;
    this.#parts.push(bytes);
    this.#end = position + bytes.length;
    this.bytes += bytes.length;
  }

  /** Also writes bytes that the file seems to have: after a failed sync, they are only cached. */
  write(): void {
    if (this.#parts.length > 0) this.file.write([Buffer.concat(this.#parts)], this.#start);
    this.#parts = [];
  }
}

interface ReplayedLog {
  readonly name: string;
  /** The partition directory's files; none if the generation has ended. */
  readonly entries: readonly DirectoryEntry[];
  /** By base offset. Undefined: the segment was removed, or its name never reached the disk. */
  readonly segments: Map<number, ReplayedSegment | undefined>;
  /** The highest sync note: see `generation.ts`. */
  syncedOffset: number;
}

/** The segments of a log directory that entries belong to. */
class ReplayedSegments {
  /** By label. */
  readonly logs = new Map<string, ReplayedLog>();
  readonly #files: Files;
  readonly #directory: string;
  readonly #replicas: ReadonlySet<string>;
  readonly #all: ReplayedSegment[] = [];
  readonly #written = new Set<string>();

  constructor(files: Files, directory: string, replicas: ReadonlySet<string>) {
    this.#files = files;
    this.#directory = directory;
    this.#replicas = replicas;
  }

  get totals(): Omit<JournalReplay, "incomplete"> {
    const bytes = this.#all.reduce((sum, segment) => sum + segment.bytes, 0);
    return { partitions: this.#written.size, bytes };
  }

  async find(label: string): Promise<ReplayedLog> {
    const [name = "", id = ""] = label.split("/");
    const entries = this.#replicas.has(name) ? await this.#entriesOf(name) : [];
    const isCurrent = entries.some((entry) => entry.name === generationFileName(id));
    const log: ReplayedLog = {
      name,
      entries: isCurrent ? entries : [],
      segments: new Map(),
      syncedOffset: 0,
    };
    this.logs.set(label, log);
    return log;
  }

  segmentOf(log: ReplayedLog, baseOffset: number): ReplayedSegment | undefined {
    return log.segments.getOrInsertComputed(baseOffset, () => {
      const fileName = segmentFileName(baseOffset, "log");
      const entry = log.entries.find(({ name }) => name === fileName);
      if (entry === undefined) return undefined;
      const path = `${this.#directory}/${log.name}/${fileName}`;
      const segment = new ReplayedSegment(this.#files.known(path, entry.size));
      this.#all.push(segment);
      this.#written.add(log.name);
      return segment;
    });
  }

  write(): void {
    for (const segment of this.#all) segment.write();
  }

  async sync(): Promise<void> {
    const syncs = this.#all.map((segment) => () => segment.file.sync());
    // A removed segment that a kill has left unsynced could return without its entries.
    const skipping = [...this.logs.values()].filter(
      ({ entries, segments }) => entries.length > 0 && [...segments.values()].includes(undefined),
    );
    for (const { name } of skipping) await this.#files.syncDirectory(`${this.#directory}/${name}`);
    await runAtMost(SYNCS_MAX, syncs);
  }

  async close(): Promise<void> {
    for (const { file } of this.#all) await file.close();
  }

  /** Returns the replicas that can have entries. */
  async withGenerations(): Promise<string[]> {
    const names: string[] = [];
    for (const replica of this.#replicas) {
      const entries = await this.#entriesOf(replica);
      if (entries.some(({ name }) => generationIdOf(name) !== undefined)) names.push(replica);
    }
    return names;
  }

  async #entriesOf(name: string): Promise<readonly DirectoryEntry[]> {
    return (await this.#files.list(`${this.#directory}/${name}`)) ?? [];
  }
}
