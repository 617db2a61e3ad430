// The operations that tiered storage needs on a log: it prepares uploads, records what the store
// has, and deletes local segments. No task here waits for the store, so a slow store delays no
// truncation, move or shutdown. Tasks may reject with TaskCancelled, or with Fault of the disk.

import { assert, wallTime } from "@odradek/base";
import type { LogCore } from "../core.ts";
import type { EpochEntry } from "../directories/checkpoints.ts";
import { loadProducers } from "../producers/load.ts";
import type { ProducerState } from "../producers/producer_state.ts";
import { encodeSnapshot } from "../producers/snapshot.ts";
import { loadSnapshot, writeSnapshot } from "../producers/snapshot_files.ts";
import { whenWarm } from "../reading/cold.ts";
import { abortedBetween } from "../reading/lookups.ts";
import { removeFirst } from "../removal.ts";
import { expiredSegments, type RetentionLimits, type RetentionTerms } from "../retention.ts";
import { ClosedSegment } from "../scrub/closed_segment.ts";
import { segmentFileName } from "../segments/parts.ts";
import type { Segment } from "../segments/segment.ts";
import type { AbortedTransaction } from "../segments/transaction_index.ts";
import { TaskCancelled } from "../tasks/log_tasks.ts";
import { UploadBacklog } from "./backlog.ts";
import { rebuild, type RebuildPoint } from "./rebuild.ts";
import type { TierState } from "./state.ts";

export interface UploadSource {
  readonly path: string;
  readonly sizeBytes: number;
  readonly endOffset: number;
  readonly modifiedMs: number;
  readonly epochs: readonly EpochEntry[];
  readonly aborted: readonly AbortedTransaction[];
  readonly producerSnapshot: Uint8Array;
  /** False once the segment was removed, truncated, repaired or moved. */
  readonly isCurrent: () => boolean;
}

/** The replica that owns the log. Its values are read again in the turn that deletes. */
export interface LogOwner {
  readonly leaderEpoch: number;
  readonly highWatermark: number;
}

export class TieredLog {
  readonly backlog: UploadBacklog;
  readonly #core: LogCore;
  readonly #tieringId: string;

  constructor(core: LogCore) {
    assert(core.tier !== undefined, "The log is tiered", { directory: core.directory });
    this.#core = core;
    this.#tieringId = core.tier.id;
    this.backlog = new UploadBacklog(core);
  }

  get #tier(): TierState {
    const { tier } = this.#core;
    if (tier?.id !== this.#tieringId) throw new TaskCancelled("tiering was turned off");
    return tier;
  }

  /** Permits local deletions below `endOffset`, until the leader epoch ends. */
  confirm(leaderEpoch: number, endOffset: number): void {
    const tier = this.#tier;
    tier.uploadedEndOffset = endOffset;
    tier.confirmedEpoch = leaderEpoch;
    tier.isAttached ||= endOffset >= this.#core.localStartOffset;
  }

  /** Sets `TierState.lastTieredOffset`. */
  noteTiered(lastOffset: number): void {
    this.#tier.lastTieredOffset = lastOffset;
  }

  /** Withdraws `confirm`: no local record counts as uploaded. */
  revoke(): void {
    this.#tier.uploadedEndOffset = 0;
    this.#tier.confirmedEpoch = undefined;
  }

  /** Lowers the log start offset to that of a manifest that reaches the local start offset. */
  restoreStart(remote: { startOffset: number; epochs: readonly EpochEntry[] }): void {
    const core = this.#core;
    if (remote.startOffset > this.#tier.startOffset) return;
    this.#tier.startOffset = remote.startOffset;
    if (!core.epochs.prepend(remote.epochs)) return;
    core.isAsClosed = false;
    core.writeEpochs();
  }

  /** Replaces the whole log. Nothing may be appended until it resolves. */
  rebuild(point: RebuildPoint): Promise<void> {
    return rebuild(this.#core, this.#tieringId, point);
  }

  /** Syncs a closed segment, and collects what its upload from `startOffset` on needs. */
  prepareUpload(segment: Segment, startOffset: number): Promise<UploadSource> {
    const core = this.#core;
    const { revision } = segment;
    const endOffset = core.endOf(segment);
    return core.tasks.run("upload", async (signal) => {
      if (segment.isGone) throw new TaskCancelled("the segment is gone");
      const producers = await this.#syncBoundary(endOffset);
      // The upload fixes the outcome of these transactions, so their markers must be durable too.
      if (producers.some((one) => one.transactionFirstOffset >= 0)) await core.durability.flush();
      const producerSnapshot = encodeSnapshot(producers);
      const aborted = await whenWarm(
        { uses: (file) => core.segments.some((one) => one.uses(file)) },
        () => abortedBetween(core, startOffset, () => endOffset),
      );
      signal.throwIfAborted();
      const closed = ClosedSegment.at(core, segment.baseOffset);
      if (closed === undefined) throw new TaskCancelled("the segment has changed");
      const isUntimed = segment.largestTimestamp.timestamp < 0;
      return {
        path: closed.path,
        sizeBytes: closed.sizeBytes,
        endOffset,
        modifiedMs: Math.floor(isUntimed ? this.#modifiedMs(segment) : core.clock.now()),
        epochs: core.epochs.entries,
        aborted,
        producerSnapshot,
        isCurrent: () => closed.isCurrent && segment.revision === revision,
      };
    });
  }

  /** The log start offset that the total retention calls for once all uploads have expired. */
  expiredEnd(owner: LogOwner): number {
    const options = this.#retentionOptions(owner, this.#core.config.tiering?.retention);
    const last = expiredSegments(this.backlog.segments, options).at(-1);
    return last === undefined ? 0 : this.#core.endOf(last);
  }

  /** Whether only the active segment is left, and must be closed so that it can leave the disk. */
  mustRoll(owner: LogOwner): boolean {
    const { segments, list, localStartOffset, endOffset } = this.#core;
    if (segments.length > 1 || list.active.sizeBytes === 0) return false;
    return localStartOffset === endOffset || this.#expiredLocally(owner).length > 0;
  }

  /**
   * Deletes the uploaded segments that local retention does not keep, or all uploaded ones if the
   * volume is full. Resolves with whether it has deleted any.
   */
  async removeUploaded(owner: LogOwner, isFull: boolean): Promise<boolean> {
    const core = this.#core;
    const last = this.#removable(owner, isFull).at(-1);
    if (last === undefined) return false;
    return await core.tasks.run("local retention", async (signal) => {
      if (last.isGone) return false;
      await this.#syncBoundary(core.endOf(last));
      signal.throwIfAborted();
      const removable = this.#removable(owner, isFull);
      return removeFirst(core, removable.slice(0, removable.indexOf(last) + 1)).length > 0;
    });
  }

  #removable(owner: LogOwner, isFull: boolean): readonly Segment[] {
    const { list, localStartOffset } = this.#core;
    const { confirmedEpoch, uploadedEndOffset } = this.#tier;
    const uploaded = confirmedEpoch === owner.leaderEpoch ? uploadedEndOffset : 0;
    const count = list.indexOf(Math.max(localStartOffset, Math.min(uploaded, owner.highWatermark)));
    return (isFull || count === 0 ? list.all : this.#expiredLocally(owner)).slice(0, count);
  }

  #expiredLocally(owner: LogOwner): readonly Segment[] {
    const { tiering } = this.#core.config;
    const limits = tiering && { ms: tiering.localRetentionMs, bytes: tiering.localRetentionBytes };
    const options = { ...this.#retentionOptions(owner, limits), ignoresFutureTimestamps: true };
    return expiredSegments(this.#core.segments, options);
  }

  #retentionOptions(owner: LogOwner, limits: RetentionLimits | undefined): RetentionTerms {
    const { localStartOffset: startOffset, endOffset, clock } = this.#core;
    const { highWatermark } = owner;
    const modifiedMs = (segment: Segment): number => this.#modifiedMs(segment);
    return { limits, startOffset, endOffset, highWatermark, ...wallTime(clock), modifiedMs };
  }

  #modifiedMs({ baseOffset }: Segment): number {
    const { files, directory, clock } = this.#core;
    return files.modifiedMs(`${directory}/${segmentFileName(baseOffset, "log")}`) ?? clock.now();
  }

  /**
   * Makes the records, epochs and producers below a segment's base offset durable, and returns the
   * producers. A crash may have taken the snapshot that the roll wrote.
   */
  async #syncBoundary(offset: number): Promise<readonly ProducerState[]> {
    const core = this.#core;
    const { durability, files, directory } = core;
    // The roll may still be writing the snapshot.
    await durability.settled();
    if (durability.recoveryPoint < offset) await durability.flush();
    const range = { logStartOffset: offset - 1, endOffset: offset, among: [offset] };
    const stored = await loadSnapshot(files, directory, range);
    if (stored.offset === offset) return stored.producers;
    const segments = core.segments.map(({ baseOffset }) => baseOffset);
    const request = { directory, segments, logStartOffset: core.snapshotFloor, offset };
    const producers = (await loadProducers(files, { ...request, epochs: core.epochs })).all();
    await writeSnapshot(files, directory, { offset, producers });
    await files.syncDirectory(directory);
    return producers;
  }
}
