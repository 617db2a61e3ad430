// A round of compaction, as a task of its log: decides what is due, and has a job rewrite it.

import { type DataFile, Fault, unlessAborted, wallTime } from "@odradek/base";
import type { LogConfig, LogCore } from "../core.ts";
import { whenWarm } from "../reading/cold.ts";
import { abortedBetween } from "../reading/lookups.ts";
import { type RewriteContext, rewrite } from "../rewriting/rewrite.ts";
import type { Segment } from "../segments/segment.ts";
import { type CompactionPlan, compactSegments } from "./compact_job.ts";
import { markCompacted } from "./mark.ts";
import { type CompactionRange, compactionRange, type DirtyPart, dirtyPart } from "./range.ts";
import type { CompactionShare } from "./share.ts";

export interface CompactContext extends RewriteContext {
  /** Absent: the round is not throttled. */
  readonly share?: CompactionShare;
  /** Writes the checkpoint files. Absent: the log has none. */
  readonly checkpoint?: () => Promise<void>;
  /**
   * Keeps tombstones and transaction markers, since another replica may still lack them. It would
   * keep a deleted key, or end a transaction with its producer's next marker.
   */
  readonly suspendsExpiry?: boolean;
}

/** As `PartitionLog.compactionRange`. */
export async function findRange(
  core: LogCore,
  lastStableOffset: number,
): Promise<CompactionRange | undefined> {
  const config = core.config.compaction;
  if (config === undefined) return undefined;
  const times = new Map<Segment, number>();
  if (config.lagMaxMs < Number.MAX_SAFE_INTEGER) {
    for (const segment of core.segments) times.set(segment, await segment.readFirstTimestamp());
  }
  const time = wallTime(core.clock);
  core.tombstones ??= { checkedMs: time.now, horizonMs: 0 };
  return compactionRange(core.segments, {
    config,
    startOffset: core.localStartOffset,
    endOffset: core.endOffset,
    compactedTo: core.compactedTo,
    tombstones: core.tombstones,
    lastStableOffset,
    ...time,
    firstTimestamp: (segment) => times.get(segment) ?? -1,
  });
}

/** As `PartitionLog.dirtyPart`. */
export function findDirtyPart(core: LogCore, lastStableOffset: number): DirtyPart | undefined {
  const config = core.config.compaction;
  if (config === undefined || core.segments.length < 2) return undefined;
  const { segments, localStartOffset: startOffset, endOffset, compactedTo } = core;
  const offsets = { startOffset, endOffset, compactedTo, lastStableOffset };
  return dirtyPart(segments, { config, ...wallTime(core.clock), ...offsets });
}

/** Whether a round that began under one configuration may continue under the other. */
export function isSameCleanup(before: LogConfig, after: LogConfig): boolean {
  const settingsOf = ({ compaction, retention, segmentBytes }: LogConfig): string =>
    [
      compaction?.dirtyRatioMin,
      compaction?.lagMinMs,
      compaction?.lagMaxMs,
      compaction?.deleteRetentionMs,
      segmentBytes,
      // Retention waits for the round, so new limits would otherwise take effect late.
      retention?.ms,
      retention?.bytes,
    ].join();
  return before === after || settingsOf(before) === settingsOf(after);
}

/** As `PartitionLog.compact`. */
export function compact(
  core: LogCore,
  lastStableOffset: number,
  context: CompactContext,
): Promise<boolean> {
  const task = async (signal: AbortSignal): Promise<boolean> => {
    const range = await findRange(core, lastStableOffset);
    if (range !== undefined) await runRound(core, range, { ...context, signal });
    return range !== undefined;
  };
  return core.tasks.run("compaction", task, context.signal);
}

async function runRound(
  core: LogCore,
  range: CompactionRange,
  context: CompactContext,
): Promise<void> {
  const { jobs, signal, share, suspendsExpiry } = context;
  // A record may be removed only when the one that supersedes it survives a power loss.
  if (core.durability.recoveryPoint < range.upTo) await core.durability.flush();
  if (core.compactedTo === undefined) {
    const { checkpoint, signal } = context;
    await markCompacted(core, () => checkpoint && unlessAborted(checkpoint(), signal));
  }
  const owner = { uses: (file: DataFile) => core.segments.some((one) => one.uses(file)) };
  const plan = await whenWarm(owner, () => planOf(core, range));
  core.tombstones = { checkedMs: plan.now, horizonMs: 0 };
  const { endOffset, horizonMs, shortage } = await rewrite(core, context, (request) =>
    jobs.run(
      compactSegments,
      { ...request, ...plan, suspendsExpiry, share: share?.memory },
      signal,
    ),
  );
  const isPartial = plan.isPartial || shortage !== undefined;
  // Otherwise each retry would map the same keys, and never reach the segments after them.
  core.mappedTo = isPartial && endOffset < range.upTo ? endOffset : 0;
  if (shortage !== undefined) throw new Fault("disk full", shortage);
  if (isPartial) return;
  core.compactedTo = endOffset;
  core.tombstones = { checkedMs: core.clock.now(), horizonMs };
}

function planOf(core: LogCore, range: CompactionRange): CompactionPlan {
  const { segmentBytes, compaction } = core.config;
  const segments = core.segments
    .slice(core.list.indexOf(core.startOffsetMin))
    .filter(({ baseOffset }) => baseOffset < range.upTo)
    .map(({ baseOffset, sizeBytes }, i, all) => {
      return { baseOffset, sizeBytes, endOffset: all[i + 1]?.baseOffset ?? range.upTo };
    });
  // A transaction whose marker the job never reads would claim its producer's later batches.
  const from = segments[0]?.baseOffset ?? 0;
  const { mappedTo } = core;
  const isPartial =
    !range.isExpiryOnly && mappedTo > range.firstDirtyOffset && mappedTo < range.upTo;
  return {
    ...range,
    isPartial,
    firstDirtyOffset: isPartial ? mappedTo : range.firstDirtyOffset,
    segments,
    aborted: abortedBetween(core, from, () => range.upTo),
    producers: core.producers.all().map(({ producerId, epoch, batches }) => ({
      producerId,
      epoch,
      lastDataOffset: batches.at(-1)?.lastOffset ?? -1,
    })),
    segmentBytes,
    mapBytesMax: compaction?.mapBytesMax ?? 0,
    mapLoadFactor: compaction?.mapLoadFactor ?? 0,
    deleteRetentionMs: compaction?.deleteRetentionMs ?? 0,
    ...wallTime(core.clock),
  };
}
