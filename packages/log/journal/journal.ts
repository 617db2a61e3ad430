// The journal of one thread in one log directory. It makes the small appends of all its logs
// durable with one sync (group commit). The segments are written as usual, so the journal is read
// only after a crash: see `replay.ts`.
//
// One commit is in progress at a time, and `commit_window.ts` decides when the next one begins. If
// the journal cannot take an append, the log syncs its own segment, which is slower but as safe.

import { type Clock, Fault, reason, type Timer } from "@odradek/base";
import { CommitWindow } from "./commit_window.ts";
import { FrameBuilder, type SegmentAppend } from "./frames.ts";
import { type LapMember, Laps, type LapsOptions } from "./laps.ts";
import { randomId } from "./names.ts";

/**
 * A lap ends after this time, and a journal without a commit in that time is removed. That limits
 * how long it keeps deleted records. By default, Linux writes a page back within 35 s anyway.
 */
export const LAP_MS = 60_000;

/** A log that adds entries. */
export interface JournalWriter extends LapMember {
  /** Identifies the log in its entries. */
  readonly label: Uint8Array;
  /** Its entries up to this offset are on disk. */
  committed(endOffset: number): void;
  /** The journal could not take some of its entries below this offset. */
  rejected(endOffset: number): void;
  /** The disk has failed, so its entries can never be confirmed. */
  failed(fault: Fault): void;
}

export interface JournalOptions extends LapsOptions {
  readonly clock: Clock;
  /** Called once if the disk fails. The journal then confirms nothing more. */
  readonly failed: (fault: Fault) => void;
  /** Called when a log has to sync by itself because the journal cannot take its append. */
  readonly overflowed: () => void;
}

export class Journal {
  readonly window: CommitWindow;
  readonly #options: JournalOptions;
  /** Undefined while the journal is not in use, as is `#laps`. */
  #frame: FrameBuilder | undefined;
  #laps: Laps | undefined;
  /** The writers of the next frame, each with the end offset of its last entry. */
  #waiting = new Map<JournalWriter, number>();
  /** The commits that are scheduled or in progress. It never rejects. */
  #committing: Promise<void> | undefined;
  /** Files that get no more commits, and have yet to be removed. */
  readonly #retired = new Set<Laps>();
  #removing: Promise<void> = Promise.resolve();
  #timer: Timer | undefined;
  #hasRecentCommit = false;
  /** After a shortage of descriptors or inodes, the next attempt waits for the timer. */
  #isSuspended = false;
  #isClosed = false;
  #failure: Fault | undefined;

  constructor(options: JournalOptions) {
    this.#options = options;
    this.window = new CommitWindow(options.clock);
  }

  /** Returns the id for a log's next generation. */
  newGenerationId(): string {
    return randomId(this.#options.random);
  }

  /** Copies an append into the next frame. The writer learns the outcome, possibly at once. */
  add(writer: JournalWriter, append: SegmentAppend, endOffset: number): void {
    if (this.#failure !== undefined) return writer.failed(this.#failure);
    this.#frame ??= new FrameBuilder();
    if (this.#isClosed || this.#isSuspended || !this.#frame.add(writer.label, append)) {
      return this.#reject(writer, endOffset);
    }
    this.#waiting.set(writer, endOffset);
    this.window.noteAppend(append.sizeBytes);
    this.#committing ??= this.#commitAll();
  }

  /**
   * Syncs the logs that still need it, and removes the journal. If that fails, the files stay for
   * the next start. It never rejects.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#committing;
    this.#timer?.cancel();
    this.#retire();
    this.#removeRetired();
    await this.#removing;
    for (const laps of this.#retired) await laps.close().catch((error) => this.#report(error));
  }

  async #commitAll(): Promise<void> {
    do {
      await new Promise<void>((resolve) => this.window.whenDue(resolve));
      if (this.#laps === undefined) await this.#createFiles();
      await this.#commit();
    } while (this.#waiting.size > 0);
    this.#committing = undefined;
  }

  async #createFiles(): Promise<void> {
    this.#timer ??= this.#options.clock.schedule(LAP_MS, () => this.#tick());
    try {
      this.#laps = await Laps.create(this.#options);
    } catch (error) {
      this.#report(error);
    }
  }

  async #commit(): Promise<void> {
    const writers = this.#waiting;
    this.#waiting = new Map();
    this.#hasRecentCommit = true;
    this.window.commitBegan();
    let isOnDisk = false;
    try {
      const syncing = this.#write(writers.keys());
      await syncing;
      isOnDisk = syncing !== undefined;
    } catch (error) {
      this.#report(error);
    }
    this.window.commitEnded();
    for (const [writer, endOffset] of writers) {
      if (this.#failure !== undefined) writer.failed(this.#failure);
      else if (isOnDisk) writer.committed(endOffset);
      else this.#reject(writer, endOffset);
    }
    if (!this.#isSuspended) this.#release();
  }

  /** As `Laps.commit`. It clears the frame in any case. */
  #write(writers: Iterable<JournalWriter>): Promise<void> | undefined {
    const frame = this.#frame as FrameBuilder;
    try {
      return this.#failure === undefined ? this.#laps?.commit(frame, writers) : undefined;
    } finally {
      frame.clear();
    }
  }

  #reject(writer: JournalWriter, endOffset: number): void {
    this.#options.overflowed();
    writer.rejected(endOffset);
  }

  #release(): void {
    if (this.#failure !== undefined || this.#laps?.isReleaseDue !== true) return;
    this.#laps.release().catch((error) => this.#report(error));
  }

  #tick(): void {
    this.#timer = undefined;
    this.#isSuspended = false;
    if (this.#failure !== undefined) return;
    if (!this.#hasRecentCommit && this.#committing === undefined) this.#retire();
    this.#hasRecentCommit = false;
    if (this.#laps !== undefined) this.#laps.isLapDue = true;
    this.#release();
    if (this.#laps === undefined && this.#retired.size === 0) return;
    this.#removeRetired();
    this.#timer = this.#options.clock.schedule(LAP_MS, () => this.#tick());
  }

  #retire(): void {
    if (this.#laps !== undefined) this.#retired.add(this.#laps);
    this.#laps = undefined;
    this.#frame = undefined;
  }

  #removeRetired(): void {
    const removeAll = async (): Promise<void> => {
      for (const laps of this.#retired) {
        if (this.#failure !== undefined) return;
        await laps.remove();
        this.#retired.delete(laps);
      }
    };
    this.#removing = this.#removing.then(removeAll).catch((error) => this.#report(error));
  }

  /** Linux reports a lost write only once, so a failure of the disk is never retried. */
  #report(error: unknown): void {
    if (!(error instanceof Fault)) throw error;
    if (this.#failure !== undefined) return;
    const { directory, failed, warn } = this.#options;
    if (error.kind === "disk") {
      this.#failure = error;
      return failed(error);
    }
    this.#isSuspended = true;
    const consequence = "each partition is synced separately for up to a minute";
    warn(`Cannot use the journal in "${directory}", so ${consequence}: ${reason(error)}`, error);
  }
}
