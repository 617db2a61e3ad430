// What of a log survives the end of the machine, and the work on its files that nobody waits for.
// Syncs are shared, that work is done one after another, and a failure of either ends the log: what
// the disk has of the bytes is not known then.

import { Fault, type Files, reason } from "@odradek/base";
import { syncTopicId } from "./directories/partition_directory.ts";
import type { Segment } from "./segments/segment.ts";

/** The log, as far as it is synced. */
export interface DurableLog {
  readonly files: Files;
  readonly directory: string;
  readonly segments: readonly Segment[];
  readonly endOffset: number;
  endOf(segment: Segment): number;
  storeEpochs(): Promise<void>;
}

/** What is shared by all logs that have nothing to sync. */
const NONE: readonly string[] = [];

/**
 * After a failed sync the page cache may hold records that the disk does not, so the log cannot be
 * reopened safely. That makes a sync without free space a failure of the disk.
 */
export function throwLostWrite(error: unknown): never {
  const isFull = error instanceof Fault && error.kind === "disk full";
  throw isFull ? new Fault("disk", error.message, { cause: error }) : error;
}

export class Durability {
  readonly #log: DurableLog;
  #recoveryPoint: number;
  /** A segment whose name is not on disk is not on disk, however often it was synced. */
  #unsyncedDirectories: readonly string[] | "own and the one above";
  /** Records must not outlive what says whose they are. */
  #isTopicIdSynced = false;
  #hasNewEpochs = false;
  /** The last of it; undefined: all is done. */
  #background: Promise<void> | undefined;
  /** Work on files that the recovery point waits for; it waits for nothing itself. */
  #ahead: Promise<void> | undefined;
  /** A sync of this log that is under way. */
  #flushing: Promise<void> | undefined;
  #failure: Fault | undefined;

  /** Unless `areNamesSynced`, the log's directory and all names in it may be new. */
  constructor(log: DurableLog, recoveryPoint: number, areNamesSynced = false) {
    this.#log = log;
    this.#recoveryPoint = recoveryPoint;
    this.#unsyncedDirectories = areNamesSynced ? NONE : "own and the one above";
    this.#isTopicIdSynced = areNamesSynced;
  }

  /** Set when the disk has failed, or this process at work that cannot begin anew. */
  get failure(): Fault | undefined {
    return this.#failure;
  }

  /** Everything below survives the end of the machine. */
  get recoveryPoint(): number {
    return this.#recoveryPoint;
  }

  /** Whether the log works and has no sync or other file operation in progress. */
  get isIdle(): boolean {
    return (this.#failure ?? this.#background ?? this.#ahead ?? this.#flushing) === undefined;
  }

  /** Whether a power loss would keep the topic id and the names of all files. */
  get areNamesSynced(): boolean {
    return this.#isTopicIdSynced && this.#unsyncedDirectories === NONE;
  }

  /** Whether the next sync has to write the leader epochs. */
  get areEpochsUnwritten(): boolean {
    return this.#hasNewEpochs;
  }

  /** Throws the failure if there is one. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** The log's directory must be synced before anything that lies in its new files counts. */
  hasNewNames(): void {
    const { directory } = this.#log;
    const others = this.unsynced().filter((one) => one !== directory);
    this.#unsyncedDirectories = [directory, ...others];
  }

  /**
   * Leader epochs have begun at the end. A start finds them in the batches behind the recovery
   * point: they are written when that goes on, and an idle partition waits for no disk.
   */
  hasNewEpochs(): void {
    this.#hasNewEpochs = true;
  }

  /** Does the work behind what was asked for before. */
  later(work: () => Promise<void>): void {
    const done = this.after(this.#background, work).then(() => {
      if (this.#background === done) this.#background = undefined;
    });
    this.#background = done;
  }

  /**
   * Does the work before the recovery point goes on, for a start that finds it undone would go
   * wrong behind that point:
   * - it looks for leader epochs in the batches behind that point only;
   * - a segment that was removed is synced no more: should it be back, torn, recovery would end the
   *   log there, and drop what was synced since.
   */
  beforeSync(work: () => Promise<void>): void {
    const done = this.after(this.#ahead, work).then(() => {
      if (this.#ahead === done) this.#ahead = undefined;
    });
    this.#ahead = done;
  }

  private async after(before: Promise<void> | undefined, work: () => Promise<void>): Promise<void> {
    await before;
    try {
      await work();
    } catch (error) {
      this.fail(error);
    }
  }

  /** As `later`, when no sync is under way that began before: for files that are to be closed. */
  afterSync(work: () => Promise<void>): void {
    this.later(async () => {
      // Files must be closed even if the sync fails.
      while (this.#flushing !== undefined) await this.#flushing.catch(() => undefined);
      await this.#ahead;
      await work();
    });
  }

  /**
   * Work on the files during which neither a sync nor other work is under way. Throws the failure
   * if it fails: the log is neither as before nor as it should be.
   */
  async exclusively(work: () => Promise<void>): Promise<void> {
    this.check();
    let isDone = false;
    this.afterSync(async () => {
      this.check();
      await work();
      isDone = true;
    });
    await this.#background;
    if (!isDone) this.check();
  }

  /**
   * Runs `work` on an idle log. Syncs and all other work on the files wait for it. Its failure is
   * not one of the log.
   */
  frozen<T>(work: () => Promise<T>): Promise<T> {
    const { promise: thawed, resolve } = Promise.withResolvers<void>();
    this.later(() => thawed);
    this.beforeSync(() => thawed);
    return work().finally(resolve);
  }

  /** The log is now in another directory, in which all names are synced. */
  relocated(): void {
    this.#unsyncedDirectories = NONE;
  }

  /** What was synced above an offset is cut off. */
  cutTo(offset: number): void {
    this.#recoveryPoint = Math.min(this.#recoveryPoint, offset);
  }

  /** Resolves when all work that was asked for is done, or has failed. */
  async settled(): Promise<void> {
    await this.#background;
    await this.#ahead;
  }

  /** As `settled`, for the work of `beforeSync` only. */
  async settledAhead(): Promise<void> {
    await this.#ahead;
  }

  /** As `settled`, but also waits for syncs, and for work that begins meanwhile. */
  async drained(): Promise<void> {
    for (;;) {
      const pending = this.#background ?? this.#ahead ?? this.#flushing;
      if (pending === undefined) return;
      // The log keeps the error of a sync as its failure.
      await pending.catch(() => undefined);
    }
  }

  /**
   * Makes the log reject appends, and returns its failure. That is the first one, unless the disk
   * fails later: a log that may have lost a write must not be reopened.
   */
  fail(cause: unknown): Fault {
    const kind = cause instanceof Fault ? cause.kind : "process";
    const first = this.#failure;
    if (first !== undefined && (first.kind === "disk" || kind !== "disk")) return first;
    const message = `Cannot persist the log in "${this.#log.directory}": ${reason(cause)}`;
    this.#failure = new Fault(kind, message, { cause });
    return this.#failure;
  }

  /**
   * Everything that was appended before this call is synced. Calls that come while the disk is busy
   * are served together, by one more sync. Throws `failure` if there is one: the system tells of a
   * lost write once only.
   */
  async flush(): Promise<void> {
    const wanted = this.#log.endOffset;
    while (this.#flushing !== undefined) {
      await this.#flushing;
      if (this.#recoveryPoint >= wanted) return;
    }
    this.check();
    this.#flushing = this.flushAll();
    await this.#flushing;
  }

  private async flushAll(): Promise<void> {
    try {
      await this.flushTo(this.#log.endOffset);
    } catch (error) {
      // Asking again would not tell what the disk has.
      throw this.fail(error);
    } finally {
      this.#flushing = undefined;
    }
  }

  /**
   * Everything below an offset is synced, and so are the indexes of segments that are finished.
   * Else: (1) the recovery point passes the end of a segment; (2) power is lost, and its time index
   * is all zeros; (3) recovery begins behind it, and makes no index anew; (4) its newest record is
   * from 1970, and retention removes it.
   */
  async flushTo(offset: number): Promise<void> {
    const log = this.#log;
    if (this.#hasNewEpochs) {
      this.#hasNewEpochs = false;
      this.beforeSync(() => log.storeEpochs());
    }
    await this.#ahead;
    this.check();
    const unsynced = log.segments.filter((segment) =>
      (log.endOf(segment) > this.#recoveryPoint || segment.hasUnsyncedIndexes) &&
      segment.baseOffset < offset
    );
    for (const segment of unsynced) {
      if (!segment.isGone && await segment.writeTransactions()) this.hasNewNames();
    }
    if (!this.areNamesSynced) await this.syncNames().catch(throwLostWrite);
    // What was removed meanwhile needs no sync any more.
    for (const segment of unsynced) {
      if (!segment.isGone) await segment.sync().catch(throwLostWrite);
      if (!segment.isGone && segment.hasUnsyncedIndexes) await segment.syncIndexes();
    }
    // A segment that retention has removed meanwhile was skipped, so it must not be able to return.
    if (this.#ahead !== undefined) await this.#ahead;
    // The sync of a roll may have received the error for the same pages.
    this.check();
    this.#recoveryPoint = Math.max(this.#recoveryPoint, offset);
  }

  /** Syncs the names of the files that the log has created so far. Rejects as `flush`. */
  async flushNames(): Promise<void> {
    this.beforeSync(async () => {
      if (!this.areNamesSynced) await this.syncNames().catch(throwLostWrite);
    });
    await this.#ahead;
    this.check();
  }

  /** A log that has lost its first segment with the power would begin where the next one does. */
  async firstNames(): Promise<void> {
    if (typeof this.#unsyncedDirectories === "string") await this.syncNames();
  }

  private async syncNames(): Promise<void> {
    const { files, directory: own } = this.#log;
    if (!this.#isTopicIdSynced) await syncTopicId(files, own);
    this.#isTopicIdSynced = true;
    const directories = this.unsynced();
    for (const directory of directories) await files.syncDirectory(directory);
    // Another sync that came meanwhile had to do the same, and new names have to wait for the next.
    if (this.#unsyncedDirectories === directories) this.#unsyncedDirectories = NONE;
  }

  /** Directories in which names were made that are not synced yet; the same until there are new. */
  private unsynced(): readonly string[] {
    if (typeof this.#unsyncedDirectories === "string") {
      const { directory } = this.#log;
      this.#unsyncedDirectories = [directory, directory.slice(0, directory.lastIndexOf("/"))];
    }
    return this.#unsyncedDirectories;
  }
}
