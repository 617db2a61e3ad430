// The two files of a journal, which it fills in turn. A pass through a file is a lap. When a lap
// ends, the segments that it has entries for are synced in the background, which releases it. Its
// file is overwritten only after a frame on disk has recorded that. The release is spread over the
// first half of the next lap, because commits would queue behind a burst of writes to the disk.
//
// A file grows in steps of zeros. Most commits therefore overwrite blocks that exist, and their
// sync changes no file metadata.

import { type DataFile, Fault, type Files, type Random, reason } from "@odradek/base";
import { runAtMost } from "@odradek/base/async/at_most";
import { throwLostWrite } from "../durability.ts";
import type { FrameBuilder } from "./frames.ts";
import { journalFileName, randomId } from "./names.ts";

const KIB = 1024;
const LAP_BYTES = { min: 256 * KIB, max: 64 * KIB * KIB, ofVolume: 1 / 256 } as const;
const GROWTH_BYTES = { min: 64 * KIB, max: KIB * KIB } as const;
/** Leaves most of the thread's concurrent syncs to commits and large appends. */
const RELEASE_SYNCS_MAX = 4;
/** So many bytes of a lap are released at once, and two more for each byte of the next lap. */
const RELEASE_BURST_BYTES = 4 * KIB * KIB;

/** A log that has entries in a lap. */
export interface LapMember {
  /** Resolves when its segments have on disk what it has added to the journal so far. */
  syncSegments(): Promise<void>;
}

export interface LapsOptions {
  /** The log directory. */
  readonly directory: string;
  readonly files: Files;
  readonly random: Random;
  /** Returns whether the volume has space for the journal to grow by so many bytes. */
  readonly claimSpace: (bytes: number) => boolean;
  /** Whether the disk has failed. A sync of another thread may have consumed its error. */
  readonly isOffline: () => boolean;
  readonly warn: (message: string, error: unknown) => void;
  /** Replaces the size of a lap that follows from the size of the volume. */
  readonly lapBytesMax?: number | undefined;
}

interface LapFiles {
  readonly id: string;
  readonly files: readonly DataFile[];
  readonly lapBytesMax: number;
}

export class Laps {
  /** Makes the whole release due, and the next commit begin a new lap if it can. */
  isLapDue = false;
  readonly #options: LapsOptions;
  readonly #files: readonly DataFile[];
  readonly #id: Uint8Array;
  readonly #lapBytesMax: number;
  #lap = 0;
  #position = 0;
  /** As `FrameHeader.previousBytes`. */
  #previousBytes = 0;
  /** Whether a frame on disk says that the previous lap is released. */
  #isOtherFileFree = true;
  #members = new Set<LapMember>();
  /** The members of the previous lap that are not synced yet. */
  #previousMembers = new Set<LapMember>();
  /** The initial size of `#previousMembers`. */
  #previousCount = 0;
  #releasing: Promise<void> | undefined;

  private constructor(options: LapsOptions, { id, files, lapBytesMax }: LapFiles) {
    this.#options = options;
    this.#files = files;
    this.#id = new TextEncoder().encode(id);
    this.#lapBytesMax = lapBytesMax;
  }

  /** Creates two empty files. Fault if that fails. */
  static async create(options: LapsOptions): Promise<Laps> {
    const { directory, files, random } = options;
    const id = randomId(random);
    const paths = [0, 1].map((lap) => `${directory}/${journalFileName(id, lap)}`);
    try {
      const { totalBytes } = await files.space(directory);
      const share = Math.min(LAP_BYTES.max, totalBytes * LAP_BYTES.ofVolume);
      const { lapBytesMax = Math.max(LAP_BYTES.min, share) } = options;
      const opened: DataFile[] = [];
      for (const path of paths) opened.push(await files.open(path, { create: true }));
      await files.syncDirectory(directory);
      return new Laps(options, { id, files: opened, lapBytesMax });
    } catch (error) {
      for (const path of paths) await files.remove(path);
      throw error;
    }
  }

  /** Whether `release` has work to do now, and is not in progress. */
  get isReleaseDue(): boolean {
    if (this.#previousBytes === 0 || this.#releasing !== undefined) return false;
    return this.#previousMembers.size === 0 || this.#dueMembers() > 0;
  }

  /**
   * Writes a frame before it returns, and resolves when that is on disk. Returns undefined if the
   * journal is full. After a Fault the frame does not count, and the next one replaces it.
   */
  commit(frame: FrameBuilder, members: Iterable<LapMember>): Promise<void> | undefined {
    const { sizeBytes } = frame;
    const fits = (): boolean => this.#position + sizeBytes <= this.#lapBytesMax;
    if (this.#isOtherFileFree && this.#position > 0 && (this.isLapDue || !fits())) this.#beginLap();
    // Otherwise this is the frame that frees the other file, so it may exceed the limit.
    const isFull = this.#previousBytes > 0 && !fits();
    const header = { lap: this.#lap, previousBytes: this.#previousBytes };
    const file = this.#fileOf(this.#lap);
    if (isFull || !this.#write(file, frame.seal(this.#id, header))) {
      this.isLapDue = true;
      return undefined;
    }
    for (const member of members) this.#members.add(member);
    return file.sync().then(() => {
      this.#position += sizeBytes;
      this.#isOtherFileFree = header.previousBytes === 0;
    }, throwLostWrite);
  }

  /** Syncs the segments of the previous lap that are due. After a Fault, it can be called again. */
  release(): Promise<void> {
    this.#releasing ??= this.#releasePrevious().finally(() => (this.#releasing = undefined));
    return this.#releasing;
  }

  /** Releases both laps, and removes the files. No commit may be in progress or follow. */
  async remove(): Promise<void> {
    this.isLapDue = true;
    while (this.#previousBytes > 0) await this.release();
    await this.#sync(this.#members, this.#members.size);
    await this.close();
    // It needs no sync: a replay of these entries would only write what the segments have.
    for (const { path } of this.#files) await this.#options.files.remove(path);
  }

  /** Leaves the files for the next start. */
  async close(): Promise<void> {
    await this.#releasing?.catch(() => undefined);
    for (const file of this.#files) await file.close();
  }

  #fileOf(lap: number): DataFile {
    return this.#files[lap % 2] as DataFile;
  }

  #beginLap(): void {
    this.#lap++;
    this.#previousBytes = this.#position;
    this.#position = 0;
    this.#isOtherFileFree = false;
    this.#previousMembers = this.#members;
    this.#previousCount = this.#members.size;
    this.#members = new Set();
    this.isLapDue = false;
  }

  /** Returns false if the file would have to grow, and the volume has no space for that. */
  #write(file: DataFile, frame: Uint8Array): boolean {
    const end = this.#position + frame.length;
    const parts = [frame];
    if (end > file.size) {
      const zeros = Math.min(GROWTH_BYTES.max, Math.max(GROWTH_BYTES.min, file.size));
      if (!this.#options.claimSpace(end + zeros - file.size)) return false;
      parts.push(new Uint8Array(zeros));
    }
    try {
      file.write(parts, this.#position);
      return true;
    } catch (error) {
      if (error instanceof Fault && error.kind === "disk full") return false;
      throw error;
    }
  }

  /** The number of `#previousMembers` that should be synced by now. */
  #dueMembers(): number {
    const dueShare = (RELEASE_BURST_BYTES + 2 * this.#position) / this.#previousBytes;
    const laterShare = this.isLapDue ? 0 : Math.max(0, 1 - dueShare);
    return this.#previousMembers.size - Math.floor(laterShare * this.#previousCount);
  }

  async #releasePrevious(): Promise<void> {
    if (this.#previousBytes === 0) return;
    do await this.#sync(this.#previousMembers, this.#dueMembers());
    while (this.#dueMembers() > 0);
    if (this.#previousMembers.size > 0) return;
    // The records of earlier, longer laps must not outlive their deletion from the logs.
    await this.#fileOf(this.#lap - 1)
      .truncate(this.#previousBytes)
      .catch((error: unknown) => this.#options.warn(reason(error), error));
    this.#previousBytes = 0;
  }

  /** Syncs the `count` oldest members, and removes them from the set. */
  async #sync(members: Set<LapMember>, count: number): Promise<void> {
    const { directory, isOffline } = this.#options;
    const oldest = [...members.values().take(Math.max(0, count))];
    const syncs = oldest.map((member) => async (): Promise<void> => {
      await member.syncSegments();
      members.delete(member);
    });
    if (!isOffline()) await runAtMost(RELEASE_SYNCS_MAX, syncs);
    if (isOffline())
      throw new Fault("disk", `Cannot release the journal: "${directory}" is offline`);
  }
}
