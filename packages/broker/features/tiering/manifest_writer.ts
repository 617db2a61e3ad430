// One leadership's changes of a partition's manifest. Each confirmed manifest is checked against
// the log, and only then moves its start and uploaded offsets. `leader.ts` schedules the calls.
// They reject with StoreFault, with TaskCancelled, or with Fault of the disk.

import { wallTime } from "@odradek/base";
import { partitionDirectoryName, TaskCancelled } from "@odradek/log";
import type { TieredLog } from "@odradek/log/tier/tiered_log";
import type {
  LeadResult,
  LocalLogEnd,
  RemoteLeadership,
  StorageOutcome,
  RemoteLogState,
} from "@odradek/tiered/contract";
import { isFull } from "../../directories/free_space.ts";
import type { Replica } from "../../replica/replica.ts";
import { replaceLog } from "../../replica/writing/copy.ts";
import { auditDeletion, isCleanupHeld } from "../../replica/writing/removal.ts";
import { QUERY_WAIT_MS, resultOf, type TieringContext } from "./context.ts";
import { compareHistories, divergence, type HistoryComparison, missingRange } from "./lineage.ts";
import { rewriteLostMarkers } from "./lost_markers.ts";

export interface LedPartition {
  readonly partition: Replica;
  readonly tier: TieredLog;
  readonly leadership: RemoteLeadership;
}

/** The problems that a writer has found. They stand until the next one has read the manifest. */
export interface WriterHandover {
  readonly conflict: string | undefined;
  readonly contradiction: string | undefined;
  readonly readError: string | undefined;
}

const OWN_UPLOAD: HistoryComparison = { contradiction: undefined, lastSharedBatch: "same" };

export function wakeAll({ waiters, followers }: Replica): void {
  waiters.wake();
  followers.waiters.wake();
}

export class ManifestWriter {
  /** The last confirmed manifest. */
  state: RemoteLogState | undefined;
  /** Why the log does not continue `state`. Nothing is uploaded meanwhile. */
  conflict: string | undefined;
  /** As `LeadResult.readError`. */
  readError: string | undefined;
  readonly #context: TieringContext;
  readonly #led: LedPartition;
  readonly #signal: AbortSignal;
  /** The last comparison of the log with a manifest, and the end of that manifest. */
  #compared: (HistoryComparison & { readonly endOffset: number }) | undefined;
  /** The conflict that the manifest must record. Appends do not end it. */
  #contradiction: string | undefined;
  /** As `LeadResult.isUnconfirmed`. */
  #isUnconfirmed = false;

  constructor(context: TieringContext, led: LedPartition, signal: AbortSignal) {
    this.#context = context;
    this.#led = led;
    this.#signal = signal;
  }

  handOver(): WriterHandover {
    const { conflict, readError } = this;
    return { conflict, contradiction: this.#contradiction, readError };
  }

  resume({ conflict, contradiction, readError }: WriterHandover): void {
    this.conflict = conflict;
    this.#contradiction = contradiction;
    this.readError = readError;
  }

  /**
   * Rebuilds the log if it is shorter than the store's, or diverges, unless clients have written to
   * it after a rollback. The replica must not serve yet. One that cannot write to the store goes by
   * the newest manifest.
   */
  async restore(canWrite: boolean): Promise<void> {
    const { storage } = this.#context;
    const { partition, leadership } = this.#led;
    const query = { partition: leadership.partition, waitMs: QUERY_WAIT_MS };
    const { endOffset: localEnd, epochs } = partition.log;
    const recovering = { endOffset: localEnd, epochs: [...epochs.entries] };
    const reading = canWrite ? this.#lead({ recovering }) : storage.describe(query);
    const state = resultOf(await reading, this.#signal);
    // Epochs must ascend, so a leader cannot continue the records of a later one.
    if ((state.epochs.at(-1)?.epoch ?? 0) > leadership.leaderEpoch) return;
    const { contradiction: cause, lastSharedBatch } = await this.#compare(state);
    const isInDoubt = state.haltReason !== undefined && partition.log.sizeBytes > 0;
    if (lastSharedBatch === "replaced" || (isInDoubt && lastSharedBatch !== "same")) return;
    if (cause !== undefined) await this.#rebuild(state, cause);
    if (cause !== undefined && state.haltReason !== undefined && canWrite) {
      resultOf(await storage.storeHalt({ ...leadership, haltReason: undefined }), this.#signal);
    }
    if (state.segmentCount === 0 || state.endOffset < partition.log.localStartOffset) return;
    const { endOffset } = state;
    await rewriteLostMarkers(this.#context, { ...this.#led, endOffset, signal: this.#signal });
  }

  async #compare(state: RemoteLogState): Promise<HistoryComparison> {
    const { partition, leadership } = this.#led;
    const remote = { storage: this.#context.storage, partition: leadership.partition };
    const comparison = await compareHistories(partition.log, state, remote);
    this.#signal.throwIfAborted();
    return comparison;
  }

  async #rebuild(state: RemoteLogState, cause: string): Promise<void> {
    const { storage, logger } = this.#context;
    const { partition, tier, leadership } = this.#led;
    const query = { partition: leadership.partition, waitMs: QUERY_WAIT_MS };
    const { endOffset } = state;
    let replace = (): Promise<void> => partition.log.truncateFully(endOffset);
    if (state.segmentCount > 0) {
      const loading = storage.rebuildState({ ...query, offset: endOffset - 1 });
      const point = resultOf(await loading, this.#signal);
      replace = () => tier.rebuild(point);
    }
    logger.warn(
      `Rebuilding leader ${partitionDirectoryName(partition)} from tiered storage at offset ` +
        `${endOffset}: ${cause}`,
    );
    await replaceLog(partition, async () => {
      this.#signal.throwIfAborted();
      await replace();
    });
  }

  /** Fences earlier leaders. It sends no request if the storage thread has done that already. */
  async confirm(deletedOffset = 0): Promise<RemoteLogState> {
    // A mirror may have fetched the same records again, or scrubbing may have repaired the batch.
    if (this.conflict !== undefined) this.#compared = undefined;
    let led = resultOf(await this.#lead({ deletedOffset }), this.#signal);
    // The manifest is read again, because an upload may have changed it during the comparison.
    while (led.endOffset !== this.#compared?.endOffset) {
      this.#compared = { ...(await this.#compare(led)), endOffset: led.endOffset };
      led = resultOf(await this.#lead({ deletedOffset }), this.#signal);
    }
    this.readError = led.readError;
    this.#isUnconfirmed = led.isUnconfirmed === true;
    let state = this.#adopt(led);
    const isStored = (state.haltReason === undefined) === (this.#contradiction === undefined);
    if (!isStored && !this.#isUnconfirmed) state = await this.#storeHalt(this.#contradiction);
    const { localStartOffset } = this.#led.partition.log;
    if (this.conflict !== undefined || state.endOffset >= localStartOffset) return state;
    // A gap after a segment is a conflict, so this deletes nothing.
    return await this.#advanceStart(localStartOffset);
  }

  /** During a conflict, only the deletion of all offsets in question is accepted, which ends it. */
  async deleteRecords(offset: number): Promise<void> {
    const { startOffset, endOffset } = await this.confirm(offset);
    const isAll = offset >= Math.max(endOffset, this.#led.partition.log.localStartOffset);
    if (offset > startOffset && (this.conflict === undefined || isAll)) {
      await this.#advanceStart(offset);
    }
    if (isAll && this.#contradiction !== undefined) await this.#storeHalt(undefined);
  }

  async #storeHalt(haltReason: string | undefined): Promise<RemoteLogState> {
    const request = { ...this.#led.leadership, haltReason };
    const state = resultOf(await this.#context.storage.storeHalt(request), this.#signal);
    this.#contradiction = haltReason;
    if (haltReason === undefined) this.#compared = { ...OWN_UPLOAD, endOffset: state.endOffset };
    return this.#adopt(state);
  }

  /** Applies `retention.ms` and `retention.bytes` to both tiers. */
  async expire(): Promise<void> {
    const { storage, clock, logger } = this.#context;
    const { partition, tier, leadership } = this.#led;
    const { state } = this;
    const localOnlyBytes = await tier.backlog.measure();
    const { config } = partition.log;
    const { ms = -1, bytes = -1 } = config.tiering?.retention ?? {};
    if (state === undefined || this.#isUnconfirmed || (ms < 0 && bytes < 0)) return;
    if (isCleanupHeld(partition, clock)) return;
    // Segments below the log start offset still expire, which ends that conflict.
    if (this.conflict !== undefined && state.endOffset >= partition.log.logStartOffset) return;
    const retentionMs = ms < 0 ? Number.POSITIVE_INFINITY : ms;
    const retainedBytes = bytes < 0 ? Number.POSITIVE_INFINITY : bytes - localOnlyBytes;
    const request = { ...leadership, ...wallTime(clock), retentionMs, retainedBytes };
    let start = resultOf(await storage.retentionStart(request), this.#signal);
    if (start >= state.endOffset && this.conflict === undefined) {
      start = Math.max(start, tier.expiredEnd(partition));
    }
    if (start <= state.startOffset) return;
    // A segment that the previous reactor has published meanwhile would have counted twice.
    const { endOffset } = await this.confirm();
    if (endOffset !== state.endOffset || partition.log.config !== config) {
      throw new TaskCancelled("the manifest or the topic's configuration has changed");
    }
    const after = await this.#advanceStart(start);
    auditDeletion(logger.audit, partition, {
      reason: `retention.ms=${ms}, retention.bytes=${bytes}`,
      segments: state.segmentCount - after.segmentCount,
      bytes: state.sizeBytes - after.sizeBytes,
      firstOffset: state.startOffset,
      lastOffset: start - 1,
    });
  }

  /** Resolves with false if no segment is due. */
  async uploadNext(): Promise<boolean> {
    const { storage } = this.#context;
    const { partition, tier, leadership } = this.#led;
    const { lastStableOffset, directory } = partition;
    const segment = tier.backlog.due({ lastStableOffset, isUrgent: isFull(directory) });
    if (segment === undefined || this.conflict !== undefined) return false;
    // A switch can truncate only what is not uploaded.
    if (partition.config.isFenced) return false;
    const { startOffset } = tier.backlog;
    const { isCurrent, ...source } = await tier.prepareUpload(segment, startOffset);
    this.#signal.throwIfAborted();
    const uploaded = await storage.upload({ ...leadership, ...source, startOffset });
    if (!isCurrent() || tier.backlog.startOffset !== startOffset) {
      throw new TaskCancelled("the segment has changed");
    }
    const { uploadId } = resultOf(uploaded, this.#signal);
    const state = resultOf(await storage.publish({ ...leadership, uploadId }), this.#signal);
    this.#compared = { ...OWN_UPLOAD, endOffset: state.endOffset };
    this.#adopt(state);
    return true;
  }

  /** `deletedOffset`: the operator has given up the records below it. */
  #lead({
    recovering,
    deletedOffset = 0,
  }: {
    readonly recovering?: LocalLogEnd;
    readonly deletedOffset?: number;
  }): Promise<StorageOutcome<LeadResult>> {
    const { partition, leadership } = this.#led;
    const { tier, logStartOffset, localStartOffset } = partition.log;
    const hasRemoteRecords = Math.max(logStartOffset, deletedOffset) < localStartOffset;
    const requiredEndOffset = tier?.isAttached && hasRemoteRecords ? localStartOffset : 0;
    const request = { ...leadership, localStartOffset, requiredEndOffset, recovering };
    return this.#context.storage.lead(request);
  }

  async #advanceStart(startOffset: number): Promise<RemoteLogState> {
    const { log } = this.#led.partition;
    // After a power loss, a log that ended below the start would append records as deleted.
    if (startOffset > log.recoveryPoint) await log.flush();
    this.#signal.throwIfAborted();
    const request = { ...this.#led.leadership, startOffset };
    return this.#adopt(resultOf(await this.#context.storage.advanceStart(request), this.#signal));
  }

  #adopt(state: RemoteLogState): RemoteLogState {
    const { partition, tier, leadership } = this.#led;
    const { log } = partition;
    const { logStartOffset } = log;
    this.state = state;
    const compared = this.#compared?.endOffset === state.endOffset ? this.#compared : undefined;
    const found = compared?.contradiction ?? divergence(log, state);
    const isProven = found === undefined && compared?.lastSharedBatch === "same";
    // After a second rollback the stored reason is outdated, and the repair needs the store's end.
    const cause = log.endOffset < state.endOffset ? found : (state.haltReason ?? found);
    this.#contradiction = isProven ? undefined : (this.#contradiction ?? cause);
    this.conflict = this.#contradiction ?? missingRange(log, state);
    if (this.conflict !== undefined || state.endOffset < log.localStartOffset) {
      tier.revoke();
      return state;
    }
    const isFirst = log.tier?.confirmedEpoch !== leadership.leaderEpoch;
    tier.confirm(leadership.leaderEpoch, state.endOffset);
    if (state.segmentCount > 0) tier.noteTiered(state.endOffset - 1);
    if (isFirst) tier.restoreStart(state);
    log.advanceStart(Math.min(state.startOffset, partition.highWatermark));
    if (isFirst || log.logStartOffset !== logStartOffset) wakeAll(partition);
    return state;
  }
}
