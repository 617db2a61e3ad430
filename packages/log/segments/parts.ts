// The files of a segment. Each is opened at its first use: of an idle partition a node knows how
// large they are, and no more.

import { type DataFile, Fault, type Files } from "@odradek/base";
import { OFFSET_ENTRY_BYTES, type OffsetEntry, OffsetIndex } from "./offset_index.ts";
import { TIME_ENTRY_BYTES, type TimeEntry, TimeIndex } from "./time_index.ts";
import { TransactionIndex } from "./transaction_index.ts";

export type SegmentSuffix =
  | "log"
  | "index"
  | "timeindex"
  | "txnindex"
  | "snapshot";

/** `00000000000000000042.log` */
export function segmentFileName(
  baseOffset: number,
  suffix: SegmentSuffix,
): string {
  return `${String(baseOffset).padStart(20, "0")}.${suffix}`;
}

/** Where its files lie. */
export interface SegmentPlace {
  readonly files: Files;
  /** Of the partition. */
  readonly directory: string;
  readonly baseOffset: number;
  /** Of the files' names, while a finished compaction is not in place. */
  readonly ending?: string;
}

/** What its files hold, sizes in bytes. The log and both indexes are there. */
export interface FoundParts {
  readonly sizes: { readonly log: number; readonly index: number; readonly timeindex: number };
  /** Undefined: not looked for, or there is none. */
  readonly lastOffsetEntry?: OffsetEntry | undefined;
  readonly lastTimeEntry?: TimeEntry | undefined;
  /** The number of entries in the transaction index. */
  readonly abortedCount?: number;
}

/** Unwritten entries of the offset index; the time index has at most as many. */
const UNWRITTEN_BYTES_MAX = 4096;

/** The same in one object, for a start keeps it of each segment. */
class Found {
  readonly log: number;
  readonly index: number;
  readonly timeindex: number;
  readonly lastOffsetEntry: OffsetEntry | undefined;
  /** Undefined: there is none, or none was looked for. */
  readonly #lastTimestamp: number | undefined;
  readonly #lastTimeOffset: number;
  readonly abortedCount: number;

  constructor({ sizes, lastOffsetEntry, lastTimeEntry, abortedCount = 0 }: FoundParts) {
    this.log = sizes.log;
    this.index = sizes.index;
    this.timeindex = sizes.timeindex;
    this.lastOffsetEntry = lastOffsetEntry;
    this.#lastTimestamp = lastTimeEntry?.timestamp;
    this.#lastTimeOffset = lastTimeEntry?.offset ?? 0;
    this.abortedCount = abortedCount;
  }

  get lastTimeEntry(): TimeEntry | undefined {
    const [timestamp, offset] = [this.#lastTimestamp, this.#lastTimeOffset];
    return timestamp === undefined ? undefined : { timestamp, offset };
  }

  get isEmpty(): boolean {
    return this.log === 0 && this.index === 0 && this.timeindex === 0 && this.abortedCount === 0;
  }
}

/** Of all segments that are new. */
const EMPTY = new Found({ sizes: { log: 0, index: 0, timeindex: 0 } });

export class SegmentParts {
  readonly baseOffset: number;
  readonly #files: Files;
  readonly #directory: string;
  readonly #ending: string;
  readonly #found: Found;
  #log: DataFile | undefined;
  #offsetIndex: OffsetIndex | undefined;
  #timeIndex: TimeIndex | undefined;
  #transactions: TransactionIndex | undefined;
  #isClosed = false;

  constructor({ files, directory, baseOffset, ending = "" }: SegmentPlace, parts: FoundParts) {
    this.baseOffset = baseOffset;
    this.#files = files;
    this.#directory = directory;
    this.#ending = ending;
    const found = new Found(parts);
    this.#found = found.isEmpty ? EMPTY : found;
  }

  get sizeBytes(): number {
    return this.#log?.size ?? this.#found.log;
  }

  protected get files(): Files {
    return this.#files;
  }

  get file(): DataFile {
    return (this.#log ??= this.open("log"));
  }

  get offsetIndex(): OffsetIndex {
    return (this.#offsetIndex ??= new OffsetIndex(
      this.open("index"),
      this.baseOffset,
      this.#found.lastOffsetEntry,
    ));
  }

  get timeIndex(): TimeIndex {
    return (this.#timeIndex ??= new TimeIndex(
      this.open("timeindex"),
      this.baseOffset,
      this.#found.lastTimeEntry,
    ));
  }

  get transactions(): TransactionIndex {
    return (this.#transactions ??= new TransactionIndex(
      this.#files,
      this.openablePath("txnindex"),
      this.#found.abortedCount,
    ));
  }

  get abortedCount(): number {
    return this.#transactions?.count ?? this.#found.abortedCount;
  }

  /** The last entry of `timeIndex`. */
  protected get lastTime(): TimeEntry | undefined {
    const found = this.#timeIndex === undefined ? this.#found.lastTimeEntry : undefined;
    return found ?? this.timeIndex.last;
  }

  /** What its files hold now; what nobody has asked for is not looked for. */
  protected get parts(): Required<FoundParts> {
    const [offsets, times, found] = [this.#offsetIndex, this.#timeIndex, this.#found];
    const { offset, time } = this.entryCounts;
    return {
      sizes: {
        log: this.sizeBytes,
        index: offsets === undefined ? found.index : offset * OFFSET_ENTRY_BYTES,
        timeindex: times === undefined ? found.timeindex : time * TIME_ENTRY_BYTES,
      },
      lastOffsetEntry: offsets === undefined ? found.lastOffsetEntry : offsets.last,
      lastTimeEntry: times === undefined ? found.lastTimeEntry : times.last,
      abortedCount: this.abortedCount,
    };
  }

  /** How many entries the indexes have. */
  get entryCounts(): { readonly offset: number; readonly time: number } {
    const { index, timeindex } = this.#found;
    return {
      offset: this.#offsetIndex?.count ?? Math.floor(index / OFFSET_ENTRY_BYTES),
      time: this.#timeIndex?.count ?? Math.floor(timeindex / TIME_ENTRY_BYTES),
    };
  }

  /** A position at or before the batch that holds `offset`: from there the log is scanned. */
  positionBefore(offset: number): number {
    const hasNone = this.#offsetIndex === undefined && this.#found.index === 0;
    return hasNone ? 0 : this.offsetIndex.positionBefore(offset);
  }

  /** Brings aborted transactions to their file. True: it had to be made, its name is not synced. */
  async writeTransactions(): Promise<boolean> {
    return await this.#transactions?.write() ?? false;
  }

  /** Brings new entries of the indexes to their files. Whether there may have been some. */
  protected writeEntries(): boolean {
    // The time index first: `Segment.resume` trusts it up to the last entry of the offset index.
    this.#timeIndex?.write();
    this.#offsetIndex?.write();
    return this.#offsetIndex !== undefined || this.#timeIndex !== undefined;
  }

  /**
   * Keeps the indexes of an active segment from growing in memory. They need no sync yet, since
   * recovery rebuilds those of every segment that ends after the recovery point, and of the last.
   */
  protected spillEntries(): void {
    if ((this.#offsetIndex?.unwrittenBytes ?? 0) >= UNWRITTEN_BYTES_MAX) this.writeEntries();
  }

  /** Batches, and what no scan of this segment alone could bring back. */
  async sync(): Promise<void> {
    await this.#transactions?.sync();
    await this.file.sync();
  }

  /** Its files get these names. */
  async rename(pathOf: (suffix: SegmentSuffix) => string): Promise<void> {
    await this.offsetIndex.rename(pathOf("index"));
    await this.timeIndex.rename(pathOf("timeindex"));
    await this.transactions.rename(pathOf("txnindex"));
    await this.file.rename(pathOf("log"));
  }

  protected hasFile(file: DataFile): boolean {
    const indexes = [this.#offsetIndex, this.#timeIndex, this.#transactions];
    return file === this.#log || indexes.some((index) => index?.file === file);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#log?.close();
    await this.#offsetIndex?.close();
    await this.#timeIndex?.close();
    await this.#transactions?.close();
  }

  private open(suffix: "log" | "index" | "timeindex"): DataFile {
    return this.#files.known(this.openablePath(suffix), this.#found[suffix]);
  }

  private openablePath(suffix: SegmentSuffix): string {
    const path = this.path(suffix);
    if (this.#isClosed) throw new Fault("process", `Cannot use "${path}": it is closed`);
    return path;
  }

  private path(suffix: SegmentSuffix): string {
    return `${this.#directory}/${segmentFileName(this.baseOffset, suffix)}${this.#ending}`;
  }
}
