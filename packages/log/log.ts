// The log of a partition: its segments, with their producers and leader epochs, and the rules for
// appending, rolling and reading. A log belongs to one thread. Leadership and the high watermark
// are kept by the partition that owns the log.

import { assert, type Clock, type DataFile, type Files, wallTime } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import {
  compact,
  type CompactContext,
  findDirtyPart,
  findRange,
  isSameCleanup,
} from "./compaction/compact.ts";
import type { CompactionRange, DirtyPart } from "./compaction/range.ts";
import { type ConfirmationListener, hasFlushPolicy, type JournalOf } from "./confirmation.ts";
import { type LogConfig, LogCore, type LogState } from "./core.ts";
import { throwLostWrite } from "./durability.ts";
import type { EpochEnd, LeaderEpochs } from "./epochs.ts";
import type { CommitWindow } from "./journal/commit_window.ts";
import { LogCopy } from "./moving/log_copy.ts";
import { type ProducerStates, replay } from "./producers/producers.ts";
import { BatchList, type ListRequest } from "./reading/batch_list.ts";
import { ColdBytes, unlessCold, warmFor, withoutBlocking } from "./reading/cold.ts";
import { abortedBetween, bytesBetween, readSlice, readTail } from "./reading/lookups.ts";
import type { LogSlice, ReadRequest } from "./reads.ts";
import {
  deleteRemovedFiles,
  expired,
  previewRetention,
  removeExpired,
  removeFirst,
} from "./removal.ts";
import type { RetentionDeletion, RetentionPreview, RetentionQuery } from "./retention.ts";
import { roll } from "./rolling.ts";
import { ClosedSegment } from "./scrub/closed_segment.ts";
import { type Ahead, isOverdue, mustRoll } from "./segments/roll.ts";
import type { Segment } from "./segments/segment.ts";
import type { AbortedTransaction } from "./segments/transaction_index.ts";
import { handOver, type LogHandover } from "./opening/handover.ts";
import type { Survey } from "./opening/survey.ts";
import { abandonLog, closeLog } from "./tasks/closing.ts";
import type { LogTasks } from "./tasks/log_tasks.ts";
import { removeUnusedSegment, truncateFully, truncateTo } from "./truncation.ts";

export type { ConfirmationListener, JournalOf, LogConfig, LogState };

/** The log of a partition. */
export class PartitionLog {
  readonly #core: LogCore;

  constructor(state: LogState, files: Files, clock: Clock) {
    this.#core = new LogCore(state, files, clock);
  }

  get directory(): string {
    return this.#core.directory;
  }

  get config(): LogConfig {
    return this.#core.config;
  }

  /**
   * Applies a configuration at once. If it changes the cleanup settings, it cancels a compaction in
   * progress, and resolves when that has ended.
   */
  configure(config: LogConfig): Promise<unknown> | undefined {
    const before = this.config;
    this.#core.configure(config);
    if (this.tasks.isIdle || isSameCleanup(before, config)) return undefined;
    return this.tasks.cancel("the topic was reconfigured", "compaction");
  }

  get tasks(): LogTasks {
    return this.#core.tasks;
  }

  /** The states of idempotent producers. A truncation replaces the object. */
  get producers(): ProducerStates {
    return this.#core.producers;
  }

  /** The number of producers. Unlike `producers`, it creates no object for a log without any. */
  get producerCount(): number {
    return this.#core.producerCount;
  }

  /** As `ProducerStates.firstUndecidedOffset`. */
  firstUndecidedOffset(highWatermark: number): number {
    return this.#core.firstUndecidedOffset(highWatermark);
  }

  /** Reports the high watermark, so that state needed only for uncommitted records is released. */
  committed(highWatermark: number): void {
    this.#core.committed(highWatermark);
  }

  /** Forgets producer ids that have been idle for `idleMsMax` and have no open transaction. */
  expireProducers(idleMsMax: number): void {
    this.#core.expireProducers(idleMsMax);
  }

  get epochs(): LeaderEpochs {
    return this.#core.epochs;
  }

  /** The error of a failed sync, which all later appends throw; undefined: there was none. */
  get failure(): Error | undefined {
    return this.#core.durability.failure;
  }

  /** The first offset that clients may read, from the segments or from tiered storage. */
  get logStartOffset(): number {
    return this.#core.logStartOffset;
  }

  /** The first offset that `read` accepts. Only in a tiered log can it exceed the log start. */
  get localStartOffset(): number {
    return this.#core.localStartOffset;
  }

  /** Whether a start needs no checkpoint of `localStartOffset`, even after a crash. */
  get isStartImplied(): boolean {
    const { localStartOffset, list, unsyncedRemovals, tier } = this.#core;
    if (localStartOffset > list.startOffset) return false;
    // A tiered log checkpoints its log start anyway, and needs the snapshot at its first segment.
    return unsyncedRemovals === 0 || tier !== undefined;
  }

  /** Undefined: the log is not tiered. */
  get tier(): Readonly<LogCore["tier"]> {
    return this.#core.tier;
  }

  /** Binds operations of this package that are loaded on demand, such as `TieredLog`. */
  extend<T>(Extension: new (core: LogCore) => T): T {
    return new Extension(this.#core);
  }

  /** The offset of the next record. */
  get endOffset(): number {
    return this.#core.endOffset;
  }

  /** Records below this offset are on disk in the segments, so recovery need not check them. */
  get recoveryPoint(): number {
    return this.#core.durability.recoveryPoint;
  }

  /** The offset at which the last round of compaction ended; undefined: there was none. */
  get compactedTo(): number | undefined {
    return this.#core.compactedTo;
  }

  get segments(): readonly Segment[] {
    return this.#core.segments;
  }

  get sizeBytes(): number {
    return this.#core.list.sizeBytes;
  }

  /** Records below this offset are as durable as the node and the topic require. */
  get confirmedOffset(): number {
    return this.#core.confirmedOffset;
  }

  /** Whether the node or the topic requires any syncs. */
  get hasFlushPolicy(): boolean {
    return hasFlushPolicy(this.#core);
  }

  /** That of the journal which has the log's small appends, if any. */
  get commitWindow(): CommitWindow | undefined {
    return this.#core.confirmation?.commitWindow;
  }

  /** Sets the owner that is notified when `confirmedOffset` advances, or a sync fails. */
  listen(listener: ConfirmationListener): void {
    this.#core.listener = listener;
  }

  /** Returns `confirmedOffset`, and makes sure that a sync is pending if that is below the end. */
  confirm(): number {
    const { confirmedOffset, endOffset } = this.#core;
    if (confirmedOffset < endOffset) this.#core.confirming().sync();
    return confirmedOffset;
  }

  /** As `Confirmation.untilConfirmed`. Returns undefined if there is nothing to wait for. */
  untilConfirmed(): Promise<void> | undefined {
    const core = this.#core;
    return core.confirmedOffset < core.endOffset ? core.confirming().untilConfirmed() : undefined;
  }

  /**
   * Whether these batches need a new segment: then call `roll` before `append`. `ahead` describes
   * batches appended before them; with it, the result may be true even for batches that fit.
   */
  mustRoll(batches: readonly Batch[], ahead?: Ahead): boolean {
    const { config, list, clock } = this.#core;
    if (list.active.baseOffset > this.endOffset) return true;
    return mustRoll(list.active, batches, { config, clock, ahead });
  }

  /**
   * Appends batches whose offsets and leader epochs are set and consecutive. When it returns, they
   * can be read. Throws Fault if the disk fails; then nothing has changed.
   */
  append(batches: readonly Batch[]): void {
    const core = this.#core;
    core.durability.check();
    const [first] = batches;
    assert(first?.isFrom(core.endOffset) === true, "Appends start at the log end offset", {
      directory: this.directory,
      baseOffset: first?.baseOffset,
      endOffset: core.endOffset,
    });
    const { active } = core.list;
    active.trusted.noteAppend(active.sizeBytes, core.endOffset, core.clock.monotonic());
    const { endOffset: startOffset } = core;
    const position = active.sizeBytes;
    active.append(batches, core.config.indexIntervalBytes);
    for (const batch of batches) {
      if (this.epochs.assignOf(batch)) core.durability.hasNewEpochs();
      if (this.epochs.followsCopy(batch)) core.producers.forgetCoordinators();
      const aborted = batch.producerId < 0 ? undefined : replay(core.producers, batch);
      if (aborted !== undefined && active.transactions.append(aborted)) {
        core.durability.later(() => active.spillTransactions());
      }
      core.publish({ endOffset: batch.nextOffset });
    }
    if (!hasFlushPolicy(core)) return;
    const { baseOffset } = active;
    const sizeBytes = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
    core.confirming().appended({ baseOffset, position, batches, sizeBytes }, startOffset);
  }

  /** Records the start offset of a leader's epoch, before anything is appended in it. */
  assignEpoch(epoch: number, startOffset: number): void {
    if (this.epochs.assign(epoch, startOffset)) this.#core.durability.hasNewEpochs();
  }

  /** Forgets the last epochs that have no record. A log that has expired keeps its one. */
  dropEmptyEpochs(): void {
    const { epochs, endOffset } = this;
    if (endOffset > 0 && epochs.epochAt(endOffset - 1) < 0) return;
    if (epochs.truncateFromEnd(endOffset)) this.#core.durability.hasNewEpochs();
  }

  /**
   * Begins a new segment at the end, or at a later offset if a follower's leader has a gap there.
   * Nothing may be appended until it resolves.
   */
  roll(baseOffset: number = this.endOffset): Promise<void> {
    const core = this.#core;
    return this.tasks.run("roll", async () => {
      if (core.list.active.baseOffset > core.endOffset) await removeUnusedSegment(core);
      await roll(core, baseOffset);
    });
  }

  /**
   * Reads bytes, beginning with the batch that contains an offset. Returns a promise if they must
   * be loaded from disk; it rejects with OFFSET_OUT_OF_RANGE if the offset has left the log.
   */
  read(request: ReadRequest): LogSlice | Promise<LogSlice> {
    return readTail(this.#core, request) ?? this.readFiles(request);
  }

  private readFiles(request: ReadRequest): LogSlice | Promise<LogSlice> {
    const slice = withoutBlocking(() => readSlice(this.#core, request));
    if (!(slice instanceof ColdBytes)) return slice;
    return warmFor(this, slice).then(() => {
      const { offset } = request;
      if (offset >= this.localStartOffset && offset <= this.endOffset) return this.read(request);
      throw new Refusal("OFFSET_OUT_OF_RANGE");
    });
  }

  /**
   * Passes the batches from `request.offset`, which is below `upTo`, to a lookup. If bytes must be
   * loaded first, the lookup is abandoned: call again when the returned promise resolves.
   */
  withBatches<T>(request: ListRequest, lookup: (batches: BatchList) => T): T | Promise<void> {
    const result = withoutBlocking(() => lookup(BatchList.read(this.#core, request)));
    return result instanceof ColdBytes ? warmFor(this, result) : result;
  }

  /** Whether a file belongs to one of the log's current segments. */
  uses(file: DataFile): boolean {
    return this.segments.some((segment) => segment.uses(file));
  }

  /** The batches from `offset` to `upTo`, if they are among the latest appends in memory. */
  readRecent(offset: number, upTo: number): LogSlice["lease"] {
    const request = { offset, upTo, bytesMax: 2 ** 30, minOneBatch: true, isOnlySent: true };
    return readTail(this.#core, request)?.lease;
  }

  /** The bytes between two offsets of the same segment; undefined if they are cold. */
  bytesBetween(offset: number, upTo: number): number | undefined {
    return unlessCold(() => bytesBetween(this.#core, offset, upTo));
  }

  /** The segment that contains an offset, or would contain it. */
  segmentOf(offset: number): Segment | undefined {
    return this.segments[this.#core.list.indexOf(offset)];
  }

  /** The end offset of a segment, which is the start of the next one or the end of the log. */
  endOf(segment: Segment): number {
    return this.#core.endOf(segment);
  }

  /**
   * The aborted transactions that overlap the result of a read, sorted by first offset. It may
   * block on the disk, so a reactor sets `ReadRequest.listsAborted` instead.
   */
  abortedIn(read: ReadRequest, sizeBytes: number): AbortedTransaction[] {
    if (sizeBytes === 0) return [];
    const request = { ...read, bytesMax: sizeBytes, isOnlySent: true, listsAborted: true };
    const { lease, aborted = [] } = readSlice(this.#core, request);
    lease?.release();
    return [...aborted];
  }

  /** The aborted transactions that overlap [from, to); undefined if their index is cold. */
  abortedBetween(from: number, to: number): AbortedTransaction[] | undefined {
    return unlessCold(() => abortedBetween(this.#core, from, () => to));
  }

  /** The end offset of an epoch, as `LeaderEpochs.endOffsetFor`. */
  endOffsetForEpoch(epoch: number): EpochEnd {
    return this.epochs.endOffsetFor(epoch, this.endOffset);
  }

  /** Raises the start offset. Segments that lie below it may be removed. */
  advanceStart(offset: number): void {
    this.#core.advanceStart(offset);
  }

  /** A crash cannot lower the log start offset below this one. */
  get checkpointedStart(): number {
    return this.#core.checkpointedStart;
  }

  /** Resolves when `checkpointedStart` has reached the current log start offset. */
  async checkpointStart(): Promise<void> {
    const core = this.#core;
    const { logStartOffset, truncations } = core;
    if (logStartOffset <= core.checkpointedStart) return;
    await core.lowerCheckpoints?.("current");
    if (core.truncations !== truncations) return;
    core.checkpointedStart = Math.max(core.checkpointedStart, logStartOffset);
  }

  /** The segments that retention would remove now. Returns a promise if it must access the disk. */
  expired(highWatermark: number): readonly Segment[] | Promise<readonly Segment[]> {
    return expired(this.#core, highWatermark);
  }

  /** Undefined for a tiered log and one without timestamps, whose retention needs I/O. */
  previewRetention(query: RetentionQuery, highWatermark: number): RetentionPreview | undefined {
    return previewRetention(this.#core, query, highWatermark);
  }

  /** Applies retention, which may roll the log. Nothing may be appended until it resolves. */
  removeExpired(highWatermark: number, deleted?: (one: RetentionDeletion) => void): Promise<void> {
    return removeExpired(this.#core, highWatermark, deleted);
  }

  /** Removes the first segments, but never the active one, and none during a rewrite. */
  removeFirst(segments: readonly Segment[]): void {
    removeFirst(this.#core, segments);
  }

  /** Deletes the files of removed segments in the background, without the usual delay. */
  deleteRemovedFiles(): Promise<void> {
    return deleteRemovedFiles(this.#core);
  }

  /** Whether the active segment must be rolled, so that it can be compacted in time. */
  async isOverdue(): Promise<boolean> {
    const { config: { compaction }, list, clock } = this.#core;
    if (compaction === undefined) return false;
    return await isOverdue(list.active, { lagMaxMs: compaction.lagMaxMs, ...wallTime(clock) });
  }

  /** The segments that are due for compaction; undefined: there are none. */
  compactionRange(lastStableOffset: number): Promise<CompactionRange | undefined> {
    return findRange(this.#core, lastStableOffset);
  }

  /** Undefined unless the log is compacted and has a closed segment. It reads no file. */
  dirtyPart(lastStableOffset: number): DirtyPart | undefined {
    return findDirtyPart(this.#core, lastStableOffset);
  }

  /**
   * Runs a round of compaction, and resolves with false if none is due. Rejects with TaskCancelled,
   * with Fault "corrupt" if records cannot be read, or with "disk full" if it has skipped segments.
   */
  compact(lastStableOffset: number, context: CompactContext): Promise<boolean> {
    return compact(this.#core, lastStableOffset, context);
  }

  /** Returns the segment with this base offset for scrubbing, if it is closed and synced. */
  closedSegment(baseOffset: number): ClosedSegment | undefined {
    return ClosedSegment.at(this.#core, baseOffset);
  }

  /**
   * Removes everything from the batch that contains an offset on. Nothing may be appended until it
   * resolves. Rejects with Fault if the disk fails; then the log accepts no more appends.
   */
  truncateTo(offset: number): Promise<void> {
    return truncateTo(this.#core, offset);
  }

  /** Removes everything, and starts the log again at an offset. Rejects as `truncateTo`. */
  truncateFully(offset: number): Promise<void> {
    return truncateFully(this.#core, offset);
  }

  /**
   * Resolves when everything that was appended before this call survives a crash of the machine.
   * Rejects with `failure` if there is one.
   */
  flush(): Promise<void> {
    return this.#core.durability.flush();
  }

  /** Makes the removal of staged bytes durable, which `flush` can skip. A failure fails the log. */
  syncActiveSegment(): Promise<void> {
    const { durability, list } = this.#core;
    return durability.exclusively(() => list.active.sync().catch(throwLostWrite));
  }

  /**
   * Closes the log cleanly: completes the files, so that the next start need not recover them.
   * Returns the result of a survey of the directory, which the next start can reuse; undefined: it
   * has files that must be removed first.
   */
  close(): Promise<Omit<Survey, "topicId"> | undefined> {
    return closeLog(this.#core);
  }

  /** Whether the log works and has no task, sync or other file operation in progress. */
  get isIdle(): boolean {
    const { durability, confirmation } = this.#core;
    return durability.isIdle && confirmation?.isIdle !== false && this.tasks.isIdle;
  }

  /**
   * Returns the state with which another thread continues an idle log. This object then rejects
   * appends and must be abandoned. After a Fault it is still usable.
   */
  handOver(): LogHandover {
    return handOver(this.#core);
  }

  /** Makes the files of an abandoned log independent of the journal, so that it can be reopened. */
  leaveJournal(): Promise<void> {
    return this.#core.endGeneration();
  }

  /** Prepares a move to another disk. `path` is an existing directory without segments. */
  copyTo(path: string): LogCopy {
    return new LogCopy(this.#core, path);
  }

  /**
   * Closes the log without writing anything, if it is removed or its disk has failed. After a
   * `handOver`, `keepOpenUntil` delays closing the files until the next owner has opened them.
   */
  abandon(keepOpenUntil?: Promise<void>): Promise<void> {
    return abandonLog(this.#core, keepOpenUntil);
  }
}
