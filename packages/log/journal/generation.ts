// A generation is a period in which a log's segments only grow. Journal entries name theirs, and
// are replayed only while an empty file with its id is in the partition directory.
//
// The log syncs its segments and removes that file before it truncates or rewrites them. The file
// also goes when the directory is deleted or moved, and when any broker opens the log, Kafka
// included. So an entry is never applied to a log with a different history.
//
// An entry without batches is a *sync note*: the segments are synced up to its base offset. Without
// it, a replay could not tell whether the bytes between two entries were ever on disk.

import { Fault, type Files } from "@odradek/base";
import { type Durability, throwLostWrite } from "../durability.ts";
import type { CommitWindow } from "./commit_window.ts";
import type { SegmentAppend } from "./frames.ts";
import type { Journal, JournalWriter } from "./journal.ts";
import { generationFileName } from "./names.ts";

/** The part of `LogCore` that a generation uses. */
export interface JournaledLog {
  readonly directory: string;
  readonly files: Files;
  readonly durability: Durability;
  readonly endOffset: number;
  readonly closing: Promise<void> | undefined;
}

export interface GenerationEvents {
  /** Called when `durableOffset` or `needsOwnSync` may have changed. */
  changed(): void;
  failed(fault: Fault): void;
}

export interface GenerationOptions {
  readonly journal: Journal;
  readonly events: GenerationEvents;
  /** The generation to continue, which the log had on another thread. */
  readonly id?: string | undefined;
}

export class Generation implements JournalWriter {
  readonly id: string;
  readonly label: Uint8Array;
  readonly #core: JournaledLog;
  readonly #journal: Journal;
  readonly #events: GenerationEvents;
  /** The partition directory, which the log leaves if it moves to another disk. */
  readonly #directory: string;
  #file: "pending" | "written" | "failed" = "written";
  /** The end offset of the last entry that was added, and of the last one that is on disk. */
  #addedOffset = 0;
  #committedOffset = 0;
  /** The journal lacks records below this offset, so the recovery point has to reach it first. */
  #gapEndOffset = 0;
  /** The offset of the last sync note. */
  #notedOffset = 0;
  /** Whether the journal has rejected an entry since the last commit, and would reject a note. */
  #isRejected = false;
  #hasEnded = false;

  constructor(core: JournaledLog, { journal, events, id }: GenerationOptions) {
    const { directory } = core;
    this.#core = core;
    this.#journal = journal;
    this.#events = events;
    this.#directory = directory;
    this.id = id ?? journal.newGenerationId();
    const name = directory.slice(directory.lastIndexOf("/") + 1);
    this.label = new TextEncoder().encode(`${name}/${this.id}`);
    if (id === undefined) this.#writeFile();
    else this.#addedOffset = this.#committedOffset = core.endOffset;
  }

  get commitWindow(): CommitWindow {
    return this.#journal.window;
  }

  /** Whether the file could not be created. The log then needs another generation. */
  get isUnusable(): boolean {
    return this.#file === "failed";
  }

  /** Whether the log has records that only a sync of its own segments can make durable. */
  get needsOwnSync(): boolean {
    const { durability, endOffset } = this.#core;
    const hasGap = durability.recoveryPoint < this.#gapEndOffset;
    return hasGap || this.#addedOffset < endOffset || this.isUnusable;
  }

  /** A replay creates no file, so entries count only once the names of the files are on disk. */
  get needsNames(): boolean {
    return this.#file !== "written" || !this.#core.durability.areNamesSynced;
  }

  /** The offset up to which a replay would restore the log; 0 if the entries do not count yet. */
  get durableOffset(): number {
    const hasGap = this.#core.durability.recoveryPoint < this.#gapEndOffset;
    return hasGap || this.needsNames ? 0 : this.#committedOffset;
  }

  /** Adds the append that has just moved the end of the log from `startOffset`. */
  add(append: SegmentAppend, startOffset: number): void {
    if (this.#addedOffset < startOffset) this.#gapEndOffset = startOffset;
    this.#addedOffset = this.#core.endOffset;
    this.#journal.add(this, append, this.#addedOffset);
    this.#noteSync();
  }

  /** Called after a sync. Entries behind a gap justify a commit that has only the note. */
  synced(): void {
    if (this.#notedOffset < this.#gapEndOffset && this.#core.closing === undefined)
      this.#noteSync();
  }

  #noteSync(): void {
    const { recoveryPoint } = this.#core.durability;
    if (recoveryPoint <= this.#notedOffset || this.needsNames || this.#isRejected) return;
    this.#notedOffset = recoveryPoint;
    const note = { baseOffset: recoveryPoint, position: 0, batches: [], sizeBytes: 0 };
    this.#journal.add(this, note, this.#addedOffset);
  }

  committed(endOffset: number): void {
    this.#committedOffset = endOffset;
    if (this.#isRejected) {
      this.#isRejected = false;
      this.synced();
    }
    this.#events.changed();
  }

  rejected(endOffset: number): void {
    this.#isRejected = true;
    this.#gapEndOffset = Math.max(this.#gapEndOffset, endOffset);
    this.#events.changed();
  }

  failed(fault: Fault): void {
    this.#events.failed(fault);
  }

  async syncSegments(): Promise<void> {
    const core = this.#core;
    const { durability, files } = core;
    const offset = this.#addedOffset;
    const isSynced = (): boolean => this.#hasEnded || durability.recoveryPoint >= offset;
    if (isSynced()) return;
    // The log keeps the failure of a sync.
    if (core.closing === undefined) await durability.flush().catch(() => undefined);
    if (isSynced()) return;
    const { failure } = durability;
    if (failure?.kind === "disk") throw failure;
    // The log has failed, was deleted, or belongs to another thread now.
    await syncDirectoryFrom(files, this.#directory, durability.recoveryPoint);
  }

  /** Syncs the segments, and then invalidates the entries durably. The log must add no more. */
  async end(): Promise<void> {
    const { durability, files } = this.#core;
    await this.syncSegments();
    this.#hasEnded = true;
    if (this.#file === "pending") await durability.settledAhead();
    await files.remove(this.#path);
    await files.syncDirectory(this.#directory).catch(throwLostWrite);
  }

  get #path(): string {
    return `${this.#directory}/${generationFileName(this.id)}`;
  }

  #writeFile(): void {
    const { durability, files } = this.#core;
    this.#file = "pending";
    durability.beforeSync(async () => {
      try {
        await files.writeWhole(this.#path, new Uint8Array(0), { isSynced: false });
        durability.hasNewNames();
        this.#file = "written";
      } catch (error) {
        if (!(error instanceof Fault) || error.kind === "disk") throw error;
        this.#file = "failed";
      }
    });
  }
}

/** Syncs the segments from an offset on by their paths. Their owner may remove them meanwhile. */
async function syncDirectoryFrom(files: Files, directory: string, offset: number): Promise<void> {
  const unlessRemoved = async (path: string, sync: () => Promise<void>): Promise<void> => {
    try {
      await sync();
    } catch (error) {
      if (files.modifiedMs(path) !== undefined) throwLostWrite(error);
    }
  };
  const segments = ((await files.list(directory)) ?? []).filter(({ name }) =>
    name.endsWith(".log"),
  );
  const first = segments.findLastIndex(({ name }) => Number.parseInt(name, 10) <= offset);
  for (const { name, size } of segments.slice(Math.max(first, 0))) {
    const path = `${directory}/${name}`;
    await unlessRemoved(path, async () => {
      const file = files.known(path, size);
      await file.sync().finally(() => file.close());
    });
  }
  // A removed segment was not synced, so it must not return.
  await unlessRemoved(directory, () => files.syncDirectory(directory));
}
