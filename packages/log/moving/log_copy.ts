// Copies the files of a live log to another directory, and then switches the log over to them.
// `directories/moves.ts` describes the steps of a move.
//
// The copy is byte for byte, so the log's state in memory stays valid. Each pass copies what has
// been appended since the last one, and drops the copies of segments that retention, compaction, a
// truncation or a repair has changed.

import { assert, type DataFile, type DirectoryEntry, Fault } from "@odradek/base";
import type { LogCore, LowerCheckpoints } from "../core.ts";
import { formatEpochs, LEADER_EPOCH_FILE } from "../directories/checkpoints.ts";
import { resumedSegment, segmentHandover } from "../opening/handover.ts";
import { ClosedSegment } from "../scrub/closed_segment.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { Segment } from "../segments/segment.ts";
import { removeSegmentFiles } from "../segments/segment_files.ts";

/** A fault of the log's own disk. Any other fault of a `LogCopy` is one of the destination. */
export class SourceFault extends Fault {
  constructor(cause: Fault) {
    super(cause.kind, cause.message, { cause });
  }
}

/** Called before each chunk with its size. It may delay the pass, or end it by throwing. */
export type BeforeChunk = (bytes: number) => Promise<void> | undefined;

export interface LogDestination {
  /** The final path of the copy. */
  readonly directory: string;
  readonly lowerCheckpoints: LowerCheckpoints;
}

interface SegmentCopy {
  readonly revision: number;
  bytes: number;
  /** Whether the segment is closed, and all of its files are copied and synced. */
  isComplete: boolean;
}

const CHUNK_BYTES = 512 * 1024;
/** Limits the dirty pages of a copy, which would otherwise delay the syncs of other logs. */
const SYNC_BYTES = 32 * 1024 * 1024;
const INDEXES = ["index", "timeindex", "txnindex"] as const;

export class LogCopy {
  readonly #core: LogCore;
  readonly #path: string;
  readonly #segments = new Map<Segment, SegmentCopy>();
  /** The version of each producer snapshot that is copied, by file name. */
  readonly #snapshots = new Map<string, string>();

  /** `path` is an existing directory without segments. */
  constructor(core: LogCore, path: string) {
    this.#core = core;
    this.#path = path;
  }

  /** The bytes of the log that are copied. */
  get sizeBytes(): number {
    return this.#core.segments.reduce((sum, one) => sum + this.#copiedOf(one), 0);
  }

  /** An estimate of the number of offsets that are not copied yet. */
  get lag(): number {
    const core = this.#core;
    return core.segments.reduce((sum, one) => {
      const missing = 1 - this.#copiedOf(one) / one.sizeBytes || 0;
      return sum + Math.ceil(missing * (core.endOf(one) - one.baseOffset));
    }, 0);
  }

  /** Changes whenever offsets of the log that were checkpointed may have become invalid. */
  get truncations(): number {
    return this.#core.truncations;
  }

  /** Copies what the log has now, and syncs it. */
  async pass(beforeChunk: BeforeChunk): Promise<void> {
    await this.#pass(beforeChunk, false);
  }

  /**
   * Syncs the log, and runs `work` while its files do not change. The caller must hold the write
   * queue, and have interrupted the log's tasks.
   */
  async whileFrozen<T>(work: () => Promise<T>): Promise<T> {
    const core = this.#core;
    const { durability } = core;
    do {
      await fromSource(async () => {
        await durability.settled();
        await durability.flush();
        durability.check();
      });
    } while (!durability.isIdle || durability.recoveryPoint < core.endOffset);
    return await durability.frozen(work);
  }

  /** Completes the copy of a frozen log. When it resolves, the copy survives a power loss. */
  async finish(beforeChunk: BeforeChunk): Promise<void> {
    const { files, epochs } = this.#core;
    await this.#pass(beforeChunk, true);
    const text = formatEpochs(epochs.entries);
    await files.writeWhole(`${this.#path}/${LEADER_EPOCH_FILE}`, new TextEncoder().encode(text));
    await files.syncDirectory(this.#path);
  }

  /**
   * Switches a frozen log to the finished copy. The caller must rename the copy first. Readers
   * continue as after a compaction. Returns a function that closes the old files.
   */
  switchTo({ directory, lowerCheckpoints }: LogDestination): () => Promise<void> {
    const core = this.#core;
    const old = core.segments;
    const isCopied = (one: Segment): boolean =>
      this.#segments.has(one) && this.#copiedOf(one) === one.sizeBytes;
    assert(old.every(isCopied), "A log switches only to a complete copy", { directory });
    const segments = old.map((one) => resumedSegment(core.files, directory, segmentHandover(one)));
    core.list.replaceAll(segments);
    for (const segment of old) segment.part();
    core.relocated(directory, lowerCheckpoints);
    return async () => {
      for (const segment of old) await segment.close();
    };
  }

  #copiedOf(segment: Segment): number {
    const copy = this.#segments.get(segment);
    return copy?.revision === segment.revision ? copy.bytes : 0;
  }

  async #pass(beforeChunk: BeforeChunk, isFinal: boolean): Promise<void> {
    const core = this.#core;
    // A segment that appears during the pass may have the name of a copy that is not dropped yet.
    const { segments } = core;
    for (const [segment, { revision }] of this.#segments) {
      if (segments.includes(segment) && segment.revision === revision) continue;
      await removeSegmentFiles(core.files, this.#path, segment.baseOffset);
      this.#segments.delete(segment);
    }
    for (const segment of segments) {
      if (segment.isGone) continue;
      const { revision } = segment;
      const copy = this.#segments.getOrInsert(segment, { revision, bytes: 0, isComplete: false });
      // A truncation can make a closed segment the active one again, without changing its bytes.
      const isClosed = ClosedSegment.at(core, segment.baseOffset) !== undefined;
      if (copy.isComplete && isClosed && copy.bytes === segment.sizeBytes) continue;
      await this.#copyRecords(segment, copy, beforeChunk);
      // The index files of a segment that compaction has just swapped in may lack their names yet.
      if (isClosed && !isFinal) await core.durability.settled();
      if (isClosed || isFinal) await this.#copyIndexes(segment);
      copy.isComplete = isClosed;
    }
    await this.#copySnapshots();
  }

  async #copyRecords(segment: Segment, copy: SegmentCopy, beforeChunk: BeforeChunk): Promise<void> {
    const { sizeBytes, baseOffset } = segment;
    if (copy.bytes === sizeBytes && sizeBytes > 0) return;
    const isStale = (): boolean => segment.isGone || segment.revision !== copy.revision;
    const path = `${this.#path}/${segmentFileName(baseOffset, "log")}`;
    const file = await this.#core.files.open(path, { create: true });
    try {
      for (let synced = copy.bytes; copy.bytes < sizeBytes && !isStale();) {
        const length = Math.min(CHUNK_BYTES, sizeBytes - copy.bytes);
        await beforeChunk(length);
        const bytes = await fromSource(() => segment.file.read(copy.bytes, length), isStale);
        // A short read means that a truncation is in progress.
        if (bytes === undefined || bytes.length < length) break;
        await append(file, bytes);
        copy.bytes += length;
        if (copy.bytes - synced < SYNC_BYTES) continue;
        await file.sync();
        synced = copy.bytes;
      }
      await file.sync();
    } finally {
      await file.close();
    }
  }

  async #copyIndexes(segment: Segment): Promise<void> {
    const { files, directory } = this.#core;
    const { baseOffset } = segment;
    const isGone = (): boolean => segment.isGone;
    await fromSource(async () => segment.handOverIndexes(), isGone);
    const names = INDEXES.map((suffix) => segmentFileName(baseOffset, suffix));
    for (const name of names) await this.#copyFile(name);
    // Retention and compaction use this time if the records have no timestamps.
    const log = segmentFileName(baseOffset, "log");
    const modifiedMs = await fromSource(
      async () => files.modifiedMs(`${directory}/${log}`),
      isGone,
    );
    if (modifiedMs !== undefined) await files.setModified(`${this.#path}/${log}`, modifiedMs);
  }

  async #copySnapshots(): Promise<void> {
    const { files, directory, truncations } = this.#core;
    const entries: readonly DirectoryEntry[] =
      (await fromSource(() => files.list(directory))) ?? [];
    const versions = new Map(
      entries
        .filter(({ name }) => name.endsWith(".snapshot"))
        .map(({ name, size, modifiedMs }) => [name, `${size} ${modifiedMs} ${truncations}`]),
    );
    for (const name of new Set([...this.#snapshots.keys(), ...versions.keys()])) {
      const version = versions.get(name);
      if (version === this.#snapshots.get(name)) continue;
      if (version === undefined) {
        // The log may have created it again since the listing, and that copy would not be tracked.
        await files.remove(`${this.#path}/${name}`);
        this.#snapshots.delete(name);
      } else {
        await this.#copyFile(name);
        this.#snapshots.set(name, version);
      }
    }
  }

  /** Removes the copy of a file that the log does not have. */
  async #copyFile(name: string): Promise<void> {
    const { files, directory } = this.#core;
    const bytes = await fromSource(() => files.readWhole(`${directory}/${name}`));
    if (bytes === undefined) await files.remove(`${this.#path}/${name}`);
    else await files.writeWhole(`${this.#path}/${name}`, bytes);
  }
}

async function append(file: DataFile, bytes: Uint8Array): Promise<void> {
  const parts = [bytes];
  await file.stage(parts);
  file.write(parts, file.size);
}

/** A fault of files that were removed meanwhile says nothing about the disk. */
async function fromSource<T>(
  read: () => Promise<T>,
  isRemoved: () => boolean = () => false,
): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    if (isRemoved()) return undefined;
    throw new SourceFault(error);
  }
}
