// The core of a log: its parts, and the rules that hold between them. The operations on a log stand
// in files of their own and change it: appending (log.ts), rolling, removal, truncation and
// compaction. Nothing outside of the package uses the core.

import { assert, type Clock, Fault, type Files, wallTime } from "@odradek/base";
import type { CompactionConfig, TombstoneExpiry } from "./compaction/range.ts";
import {
  Confirmation,
  type ConfirmationListener,
  isSyncAwaited,
  type JournalOf,
} from "./confirmation.ts";
import { formatEpochs, LEADER_EPOCH_FILE, replaceFile } from "./directories/checkpoints.ts";
import { Durability } from "./durability.ts";
import type { LeaderEpochs } from "./epochs.ts";
import { ProducerStates } from "./producers/producers.ts";
import {
  ALL_RECENT,
  FEW_PRODUCERS,
  type RecentWriters,
  writeFirstRecentOffset,
  writersAfterTruncation,
  writersAtCheck,
} from "./producers/recent_writers.ts";
import type { RetentionLimits } from "./retention.ts";
import type { RollConfig } from "./segments/roll.ts";
import type { Segment } from "./segments/segment.ts";
import { SegmentList } from "./segments/segment_list.ts";
import { LogTasks } from "./tasks/log_tasks.ts";
import type { TierConfig, TierState } from "./tier/state.ts";

/** The part of a topic's configuration that its logs use, in bytes and ms. */
export interface LogConfig extends RollConfig {
  readonly indexIntervalBytes: number;
  /** The number of unsynced records at which an append waits for the disk. */
  readonly flushMessages: number;
  /** The longest time that an appended record may be unsynced. */
  readonly flushMs: number;
  /** Time after which an idle producer id is forgotten. */
  readonly producerIdleMsMax: number;
  /** The size of the largest record that is read when a batch is unpacked. */
  readonly recordBytesMax: number;
  /** Undefined: the log is not compacted. */
  readonly compaction: CompactionConfig | undefined;
  /** Undefined: segments are removed only if they lie below the log's start offset. */
  readonly retention: RetentionLimits | undefined;
  /** Time for which the renamed files of removed segments are kept. */
  readonly deleteDelayMs: number;
  /** Present if the topic is tiered. `retention` is then undefined. */
  readonly tiering?: TierConfig | undefined;
}

/**
 * Resolves when no checkpoint on disk has an offset above `endOffset` for the log. Otherwise, after
 * a crash, the old recovery point would exempt new records at the same offsets from recovery, and
 * the old high watermark, log start offset and cleaner offset would apply to them.
 * With "current", it resolves when the checkpoints have the log's current offsets.
 */
export type LowerCheckpoints = (endOffset: number | "current") => Promise<void>;

/** The state from which a log is constructed. `openLog` reads it from disk. */
export interface LogState {
  readonly directory: string;
  readonly config: LogConfig;
  /** At least one segment, in the order of offsets. */
  readonly segments: readonly Segment[];
  /** Undefined: the log has no producers. */
  readonly producers: ProducerStates | undefined;
  /** Default: all appends count as recent. */
  readonly recentWriters?: RecentWriters;
  readonly epochs: LeaderEpochs;
  /** Whether `epochs` differ from their file. */
  readonly hasNewEpochs: boolean;
  readonly localStartOffset: number;
  /** It is ignored unless `config` has the same tiering id. */
  readonly tier?: TierState | undefined;
  readonly endOffset: number;
  readonly recoveryPoint: number;
  /** The offset at which the last round of compaction ended; undefined: there was none. */
  readonly compactedTo: number | undefined;
  readonly tombstones?: TombstoneExpiry | undefined;
  /** As `LogCore.gaplessFrom`. */
  readonly gaplessFrom?: number | undefined;
  /** Whether the log was closed cleanly and is unchanged since. */
  readonly isAsClosed: boolean;
  /** As `LogCore.startOffsetMin`. Default: `localStartOffset`. */
  readonly startOffsetMin?: number;
  /** Whether the directory may have files that only a survey at the next start would remove. */
  readonly hasLeftovers?: boolean;
  /** Undefined: the log has no checkpoints. */
  readonly lowerCheckpoints: LowerCheckpoints | undefined;
  /** Undefined: appends wait for the disk only as `config` requires. */
  readonly journalOf?: JournalOf | undefined;
  /** As `Durability.areNamesSynced`. Default: as `isAsClosed`. */
  readonly areNamesSynced?: boolean;
  /** Present if the log continues from another thread. */
  readonly resumed?: { readonly generationId: string | undefined };
}

export class LogCore {
  directory: string;
  readonly files: Files;
  readonly clock: Clock;
  readonly list: SegmentList;
  readonly epochs: LeaderEpochs;
  readonly durability: Durability;
  readonly tasks = new LogTasks();
  readonly journalOf: JournalOf | undefined;
  listener: ConfirmationListener | undefined;
  /** Undefined until the log has had to sync: see `confirming`. */
  confirmation: Confirmation | undefined;
  lowerCheckpoints: LowerCheckpoints | undefined;
  /** The number of truncations since the log was opened. */
  truncations = 0;
  /** The number of segments that rewrites have swapped in since the log was opened. */
  swaps = 0;
  #producers: ProducerStates | undefined;
  config: LogConfig;
  /** Undefined: the log is not tiered. */
  tier: TierState | undefined;
  /** The offset at which the last round of compaction ended; undefined: there was none. */
  compactedTo: number | undefined;
  /** The base offset in the log's gapless mark (`gapless_mark.ts`); undefined if it has none. */
  gaplessFrom: number | undefined;
  /** Where the next round begins to map keys after one has skipped a group; otherwise 0. */
  mappedTo = 0;
  /** Undefined until compaction first checks the log. */
  tombstones: TombstoneExpiry | undefined;
  /** Whether a truncation is under way, during which the last segment may exceed the end offset. */
  isBeingCut = false;
  /** Whether the files are as a clean stop has left them, so that closing writes nothing. */
  isAsClosed: boolean;
  /** Set once the log is being closed or abandoned. It never rejects. */
  closing: Promise<void> | undefined;
  /** The number of removals whose segments a crash can still bring back. */
  unsyncedRemovals = 0;
  /** The number of files of removed segments that still exist. */
  doomedFiles = 0;
  /** The paths of those files that wait for the deletion delay, one list for each removal. */
  delayedDeletions: Set<readonly string[]> | undefined;
  /** Whether there are files of an unfinished compaction. */
  hasCleaned = false;
  /**
   * The lowest start offset that a crash can restore, since the current one may not be in a
   * checkpoint yet. Recovery has not checked the segments below it, so they may be torn.
   */
  startOffsetMin: number;
  /** The checkpoints on disk have at least this log start offset, or the segments imply it. */
  checkpointedStart: number;
  recentWriters: RecentWriters;
  #localStartOffset: number;
  #endOffset: number;

  constructor(state: LogState, files: Files, clock: Clock) {
    this.directory = state.directory;
    this.config = state.config;
    this.list = new SegmentList(state.segments);
    this.#producers = state.producers;
    this.recentWriters = state.recentWriters ?? ALL_RECENT;
    this.epochs = state.epochs;
    this.#localStartOffset = state.localStartOffset;
    this.startOffsetMin = state.startOffsetMin ?? state.localStartOffset;
    // The previous thread deletes such files, so this one never learns that they are gone.
    if (state.hasLeftovers === true) this.doomedFiles = 1;
    this.#endOffset = state.endOffset;
    this.compactedTo = state.compactedTo;
    this.gaplessFrom = state.gaplessFrom;
    this.tombstones = state.tombstones;
    this.isAsClosed = state.isAsClosed;
    this.lowerCheckpoints = state.lowerCheckpoints;
    this.files = files;
    this.clock = clock;
    this.journalOf = state.journalOf;
    const { areNamesSynced = state.isAsClosed } = state;
    this.durability = new Durability(this, state.recoveryPoint, areNamesSynced);
    if (state.hasNewEpochs) this.durability.hasNewEpochs();
    this.tier = state.tier;
    this.configure(state.config);
    this.checkpointedStart = Math.min(this.startOffsetMin, this.logStartOffset);
    this.check();
    const { resumed, recoveryPoint, endOffset } = state;
    if (resumed === undefined) return;
    const { generationId } = resumed;
    if (generationId || recoveryPoint < endOffset) this.confirming().resume(generationId);
  }

  /** With another tiering id, or none, the log starts at its local start offset (KIP-950). */
  configure(config: LogConfig): void {
    this.config = config;
    if (this.tier?.id === config.tiering?.tieringId) return;
    if (this.tier !== undefined) this.cutEpochs(this.#localStartOffset);
    this.resetTier();
  }

  /** Forgets all that is known of uploads. */
  resetTier(): void {
    const { tiering } = this.config;
    this.tier = tiering && {
      id: tiering.tieringId,
      startOffset: this.#localStartOffset,
      isAttached: false,
      uploadedEndOffset: 0,
    };
  }

  /** The first offset that may be read from either tier. */
  get logStartOffset(): number {
    return this.tier === undefined ? this.#localStartOffset : this.tier.startOffset;
  }

  /**
   * Producer snapshots at or below this offset are ignored. A tiered log needs the one at its first
   * segment, which stands for the records in the store.
   */
  get snapshotFloor(): number {
    const isFirstNeeded = this.tier !== undefined && this.startOffsetMin <= this.list.startOffset;
    return isFirstNeeded ? this.list.startOffset - 1 : this.startOffsetMin;
  }

  /** The first offset that may be read from the segments. */
  get localStartOffset(): number {
    return this.#localStartOffset;
  }

  /** The offset of the next record. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** As `PartitionLog.confirmedOffset`. */
  get confirmedOffset(): number {
    if (!isSyncAwaited(this)) return this.#endOffset;
    return this.confirmation?.durableOffset ?? this.durability.recoveryPoint;
  }

  /** Returns `confirmation`, and creates it if necessary. */
  confirming(): Confirmation {
    return (this.confirmation ??= new Confirmation(this));
  }

  /** As `Confirmation.endGeneration`. If that fails, the log has failed. */
  async endGeneration(): Promise<void> {
    try {
      await this.confirmation?.endGeneration();
    } catch (error) {
      throw this.durability.fail(error);
    }
  }

  /** The producers, whose object is created at the first use: most idle logs have none. */
  get producers(): ProducerStates {
    return (this.#producers ??= new ProducerStates());
  }

  /** Whether there are producers or pending transaction verifications. */
  get hasProducers(): boolean {
    return this.#producers !== undefined;
  }

  get producerCount(): number {
    return this.#producers?.count ?? 0;
  }

  set producers(producers: ProducerStates) {
    this.#producers = producers;
  }

  /** As `ProducerStates.firstUndecidedOffset`. */
  firstUndecidedOffset(highWatermark: number): number {
    return this.#producers?.firstUndecidedOffset(highWatermark) ?? Number.POSITIVE_INFINITY;
  }

  /** As `ProducerStates.committed`. */
  committed(highWatermark: number): void {
    this.#producers?.committed(highWatermark);
  }

  /** Forgets producers that have been idle for `idleMsMax`. */
  expireProducers(idleMsMax: number): void {
    if (this.#producers === undefined) return;
    const { clock, endOffset, producerCount } = this;
    const check = { endOffset, monotonicMs: clock.monotonic(), idleMsMax };
    const writers = writersAtCheck(this.recentWriters, check);
    this.#producers.expire(wallTime(clock), idleMsMax, writers.firstOffset);
    const expiredCount = writers.expiredCount + producerCount - this.producerCount;
    this.recentWriters = { ...writers, expiredCount };
    if (expiredCount <= FEW_PRODUCERS || this.closing !== undefined) return;
    this.durability.later(async () => {
      try {
        await writeFirstRecentOffset(this.files, this.directory, this.recentWriters.firstOffset);
        this.recentWriters = { ...this.recentWriters, expiredCount: 0 };
      } catch (error) {
        // A hint must not fail the log, as on a full volume. The next check writes it again.
        if (!(error instanceof Fault)) throw error;
      }
    });
  }

  get segments(): readonly Segment[] {
    return this.list.all;
  }

  /** The end offset of a segment, which is the start of the next one or the end of the log. */
  endOf(segment: Segment): number {
    return this.list.endOf(segment) ?? this.#endOffset;
  }

  /** Moves the ends of the log, between which records can be read. */
  publish({ localStartOffset = this.#localStartOffset, endOffset = this.#endOffset }): void {
    if (endOffset < this.#endOffset) {
      this.recentWriters = writersAfterTruncation(this.recentWriters, endOffset);
    }
    this.#localStartOffset = localStartOffset;
    if (localStartOffset < this.startOffsetMin) this.startOffsetMin = localStartOffset;
    this.#endOffset = endOffset;
    this.isAsClosed = false;
    this.check();
  }

  /** Raises the log start offset, so that records below it cannot be read any more. */
  advanceStart(offset: number): void {
    if (offset <= this.logStartOffset) return;
    if (this.tier !== undefined) this.tier.startOffset = offset;
    this.advanceLocalStart(offset);
    this.cutEpochs(offset);
  }

  advanceLocalStart(offset: number): void {
    this.publish({ localStartOffset: Math.max(offset, this.#localStartOffset) });
  }

  private cutEpochs(startOffset: number): void {
    if (this.epochs.truncateFromStart(startOffset)) this.writeEpochs();
  }

  /** Called when the segments have been replaced by a synced copy in another directory. */
  relocated(directory: string, lowerCheckpoints: LowerCheckpoints): void {
    this.directory = directory;
    this.lowerCheckpoints = lowerCheckpoints;
    this.isAsClosed = false;
    // These files are deleted with the old directory.
    this.delayedDeletions = undefined;
    this.doomedFiles = 0;
    this.hasCleaned = false;
    this.gaplessFrom = undefined;
    this.durability.relocated();
    this.confirmation?.relocated();
  }

  /** Writes the leader epochs before the next sync, since the file has epochs that are gone. */
  writeEpochs(): void {
    this.durability.beforeSync(() => this.storeEpochs());
  }

  async storeEpochs(): Promise<void> {
    const path = `${this.directory}/${LEADER_EPOCH_FILE}`;
    await replaceFile(this.files, path, formatEpochs(this.epochs.entries));
  }

  private check(): void {
    assert(this.#localStartOffset <= this.#endOffset, "A log starts before it ends", {
      directory: this.directory,
      startOffset: this.#localStartOffset,
      endOffset: this.#endOffset,
    });
  }
}
