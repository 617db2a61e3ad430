// Moves an open log to another thread. Nothing is synced and no file is scanned: the threads share
// the page cache, and the state that exists only in memory crosses as plain data.

import { assert, Fault, type Files } from "@odradek/base";
import type { LogCore, LogState } from "../core.ts";
import type { EpochEntry } from "../directories/checkpoints.ts";
import { LeaderEpochs } from "../epochs.ts";
import { type ProducersHandover, ProducerStates } from "../producers/producers.ts";
import type { Segment, SegmentState } from "../segments/segment.ts";
import { reopenSegment } from "../segments/segment_files.ts";
import type { TransactionIndexHandover } from "../segments/transaction_index.ts";

interface SegmentHandover {
  readonly state: SegmentState;
  readonly createdMs: number;
  readonly transactions: TransactionIndexHandover | undefined;
}

type Rebuilt = "segments" | "producers" | "epochs" | keyof ResumeOptions;

/** The state of a log between two threads. It can be cloned. */
export interface LogHandover extends Omit<LogState, Rebuilt> {
  readonly segments: readonly SegmentHandover[];
  readonly producers: ProducersHandover | undefined;
  readonly epochs: readonly EpochEntry[];
}

/** What the new thread supplies, because it cannot be cloned or depends on that thread. */
export type ResumeOptions = Pick<LogState, "config" | "lowerCheckpoints" | "journalOf">;

/** As `PartitionLog.handOver`. */
export function handOver(core: LogCore): LogHandover {
  const { directory, durability } = core;
  const isIdle = durability.isIdle && core.confirmation?.isIdle !== false && core.tasks.isIdle;
  assert(isIdle, "Only an idle log is handed over", { directory });
  const handover: LogHandover = {
    directory,
    segments: core.segments.map(segmentHandover),
    producers: core.hasProducers ? core.producers.handOver() : undefined,
    recentWriters: core.recentWriters,
    epochs: core.epochs.entries,
    hasNewEpochs: durability.areEpochsUnwritten,
    localStartOffset: core.localStartOffset,
    tier: core.tier && { ...core.tier },
    startOffsetMin: core.startOffsetMin,
    endOffset: core.endOffset,
    recoveryPoint: durability.recoveryPoint,
    compactedTo: core.compactedTo,
    gaplessFrom: core.gaplessFrom,
    tombstones: core.tombstones,
    isAsClosed: core.isAsClosed,
    areNamesSynced: durability.areNamesSynced,
    resumed: { generationId: core.confirmation?.generationId },
    hasLeftovers: core.doomedFiles > 0 || core.hasCleaned,
  };
  // From here on, an append or a sync on this thread fails instead of racing with the new owner.
  durability.fail(new Fault("process", "it has moved to another thread"));
  return handover;
}

export function segmentHandover(segment: Segment): SegmentHandover {
  const transactions = segment.handOverIndexes();
  const { createdMs, hasUnsyncedIndexes, state } = segment;
  const abortedCount = state.abortedCount - (transactions?.unwritten.length ?? 0);
  return { state: { ...state, abortedCount, hasUnsyncedIndexes }, createdMs, transactions };
}

export function resumedSegment(files: Files, directory: string, one: SegmentHandover): Segment {
  const segment = reopenSegment(files, directory, one);
  if (one.transactions !== undefined) segment.transactions.resume(one.transactions);
  return segment;
}

/** Returns the state for a `PartitionLog` that continues a log of another thread. Never throws. */
export function resumedState(
  handover: LogHandover,
  options: ResumeOptions,
  files: Files,
): LogState {
  const { directory, producers, recoveryPoint, endOffset } = handover;
  const segments = handover.segments.map((one, i) => {
    const segment = resumedSegment(files, directory, one);
    const end = handover.segments[i + 1]?.state.baseOffset ?? endOffset;
    if (end > recoveryPoint && segment.sizeBytes > 0) segment.holdUnsynced();
    return segment;
  });
  return {
    ...handover,
    ...options,
    segments,
    producers: producers && ProducerStates.resume(producers),
    epochs: new LeaderEpochs(handover.epochs),
  };
}
