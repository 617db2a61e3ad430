// Whole segments leave a log. For readers they are gone at once; their files are renamed when no
// sync needs them, and removed after a while.

import { wallTime } from "@odradek/base";
import type { LogCore } from "./core.ts";
import {
  expiredSegments,
  expiryReason,
  type RetentionDeletion,
  type RetentionPreview,
  type RetentionQuery,
  type RetentionTerms,
} from "./retention.ts";
import { roll } from "./rolling.ts";
import type { Segment } from "./segments/segment.ts";
import { doomSegments, isUntimed, modifiedTimes } from "./segments/segment_files.ts";

/**
 * The segments that have had their time; all of them: the active one must be rolled first. A
 * promise if it takes a look at the disk.
 */
export function expired(
  core: LogCore,
  highWatermark: number,
): readonly Segment[] | Promise<readonly Segment[]> {
  const { files, directory, segments } = core;
  if (!segments.some(isUntimed)) return expiredBy(NO_TIMES, core, highWatermark);
  return modifiedTimes(files, directory, segments)
    .then((times) => expiredBy(times, core, highWatermark));
}

/** As `PartitionLog.previewRetention`. */
export function previewRetention(
  core: LogCore,
  { delayMs, ...limits }: RetentionQuery,
  highWatermark: number,
): RetentionPreview | undefined {
  const { segments } = core;
  if (core.tier !== undefined || segments.some(isUntimed)) return undefined;
  const current = termsOf(NO_TIMES, core, highWatermark);
  const terms = { ...current, limits, now: current.now + delayMs };
  const kept = segments[expiredSegments(segments, terms).length];
  return {
    startOffset: Math.max(core.logStartOffset, kept?.baseOffset ?? core.endOffset),
    keptTimestamp: kept?.largestTimestamp.timestamp ?? -1,
  };
}

const NO_TIMES: ReadonlyMap<number, number> = new Map();

/** `times`: of `modifiedTimes`. */
function expiredBy(
  times: ReadonlyMap<number, number>,
  core: LogCore,
  highWatermark: number,
): readonly Segment[] {
  return expiredSegments(core.segments, termsOf(times, core, highWatermark));
}

function termsOf(
  times: ReadonlyMap<number, number>,
  core: LogCore,
  highWatermark: number,
): RetentionTerms {
  const { clock } = core;
  return {
    limits: core.config.retention,
    startOffset: core.localStartOffset,
    endOffset: core.endOffset,
    highWatermark,
    ...wallTime(clock),
    modifiedMs: ({ baseOffset }) => times.get(baseOffset) ?? clock.now(),
  };
}

/** As `PartitionLog.removeExpired`. Each removal is decided in the turn that applies it. */
export function removeExpired(
  core: LogCore,
  highWatermark: number,
  deleted?: (deletion: RetentionDeletion) => void,
): Promise<void> {
  return core.tasks.run("retention", async (signal) => {
    const { files, directory, segments } = core;
    const hasUntimed = segments.some(isUntimed);
    const times = hasUntimed ? await modifiedTimes(files, directory, segments) : NO_TIMES;
    if (signal.aborted) return;
    const terms = termsOf(times, core, highWatermark);
    const found = expiredSegments(core.segments, terms);
    const reason = expiryReason(core.segments, terms);
    const firstOffset = core.list.startOffset;
    const total = { segments: 0, bytes: 0, firstOffset, lastOffset: firstOffset };
    const remove = (expiring: readonly Segment[]): void => {
      for (const { sizeBytes } of removeFirst(core, expiring)) {
        total.segments++;
        total.bytes += sizeBytes;
        total.lastOffset = core.list.startOffset - 1;
      }
    };
    try {
      // The closed segments go first, because a roll needs free space.
      remove(found);
      if (found.at(-1) !== core.list.active) return;
      await roll(core, core.endOffset);
      if (!signal.aborted) remove(expiredBy(times, core, highWatermark));
    } finally {
      if (total.segments > 0) deleted?.({ reason, ...total });
    }
  });
}

/** As `PartitionLog.removeFirst`. Returns the removed segments. */
export function removeFirst(core: LogCore, segments: readonly Segment[]): readonly Segment[] {
  if (core.tasks.isRewriting) return [];
  const removed = core.list.removeFirst(segments);
  if (removed.length === 0) return removed;
  if (core.tier === undefined) core.advanceStart(core.list.startOffset);
  else core.advanceLocalStart(core.list.startOffset);
  let doomed: readonly string[] = [];
  core.unsyncedRemovals++;
  core.durability.beforeSync(async () => {
    doomed = await doom(core, removed);
    core.unsyncedRemovals--;
  });
  core.durability.afterSync(() => close(core, removed, doomed));
  return removed;
}

/** Closes and deletes removed segments, durably and in this order. No sync may be in progress. */
export async function discard(core: LogCore, segments: readonly Segment[]): Promise<void> {
  let doomed: readonly string[] = [];
  try {
    doomed = await doom(core, segments);
  } finally {
    await close(core, segments, doomed);
  }
}

/** Renames the files to `.deleted`, and returns their new paths. */
async function doom(core: LogCore, segments: readonly Segment[]): Promise<readonly string[]> {
  core.isAsClosed = false;
  const baseOffsets = segments.map(({ baseOffset }) => baseOffset);
  return await doomSegments(core.files, core.directory, { baseOffsets });
}

async function close(
  core: LogCore,
  segments: readonly Segment[],
  doomed: readonly string[],
): Promise<void> {
  const { clock, config } = core;
  for (const segment of segments) await segment.close();
  core.doomedFiles += doomed.length;
  core.delayedDeletions ??= new Set();
  core.delayedDeletions.add(doomed);
  clock.schedule(config.deleteDelayMs, () => deleteFiles(core, doomed));
}

/** As `PartitionLog.deleteRemovedFiles`. */
export async function deleteRemovedFiles(core: LogCore): Promise<void> {
  await core.durability.settled();
  for (const doomed of core.delayedDeletions ?? []) deleteFiles(core, doomed);
}

function deleteFiles(core: LogCore, doomed: readonly string[]): void {
  if (core.delayedDeletions?.delete(doomed) !== true) return;
  core.durability.later(async () => {
    // The log may have moved to another directory while this waited.
    if (doomed.some((path) => !path.startsWith(`${core.directory}/`))) return;
    for (const path of doomed) await core.files.remove(path);
    core.doomedFiles -= doomed.length;
  });
}
