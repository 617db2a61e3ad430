// Selects the next range of a log to compact, and decides whether it is worth compacting: whole,
// committed segments, starting at the first dirty offset.

import { ageOf, type WallTime } from "@odradek/base";
import type { Segment } from "../segments/segment.ts";

/** As far as compaction follows the topic's configuration. */
export interface CompactionConfig {
  /** Of dirty bytes to all: above it the log is compacted. */
  readonly dirtyRatioMin: number;
  /** Records that are younger stay as they are. */
  readonly lagMinMs: number;
  /** What is older is compacted whatever the ratio. */
  readonly lagMaxMs: number;
  /** How long a tombstone can be read once it is the last of its key. */
  readonly deleteRetentionMs: number;
  /** Memory for the keys of one round, in bytes. */
  readonly mapBytesMax: number;
  /** The fraction of that memory's slots that may be used. */
  readonly mapLoadFactor: number;
  /** What is read, and written, at a time, in bytes. */
  readonly bufferBytes: number;
}

/** What is known of the tombstones in the compacted part of a log. Times are wall clock ms. */
export interface TombstoneExpiry {
  /** The earliest delete horizon: Infinity if there is none, and 0 if it is unknown. */
  readonly horizonMs: number;
  /** The time of the last round, or else of the first check since the log was opened. */
  readonly checkedMs: number;
}

/** Expiry reads the whole compacted part, so it waits this long for an ordinary round instead. */
const EXPIRY_DELAY_MS_MAX = 3_600_000;

export interface RangeTerms extends WallTime {
  readonly tombstones: TombstoneExpiry;
  readonly config: CompactionConfig;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Where the last round ended; undefined: there was none. */
  readonly compactedTo: number | undefined;
  readonly lastStableOffset: number;
  /** Of a segment's first batch; what is below 0 is none. */
  readonly firstTimestamp: (segment: Segment) => number;
}

/** A round of compaction that is due. */
export interface CompactionRange {
  readonly firstDirtyOffset: number;
  /** A segment's base offset. That segment and later ones are not compacted. */
  readonly upTo: number;
  readonly dirtyRatio: number;
  /** Whether the round only removes expired tombstones, and leaves the dirty part as it is. */
  readonly isExpiryOnly: boolean;
  /** How far its oldest dirty segment is beyond `max.compaction.lag.ms`, or 0. */
  readonly overdueMs: number;
}

/** The part of a log that could be compacted now. */
export interface DirtyPart
  extends Pick<CompactionRange, "firstDirtyOffset" | "upTo" | "dirtyRatio"> {
  /** All closed segments from the first dirty offset on, including those after `upTo`. */
  readonly dirty: readonly Segment[];
  readonly dirtyBytes: number;
  readonly isAboveRatio: boolean;
}

/** `segments` as in a log: the last is written to. */
export function dirtyPart(
  segments: readonly Segment[],
  terms: Omit<RangeTerms, "tombstones" | "firstTimestamp">,
): DirtyPart {
  const { config, startOffset, endOffset, compactedTo = startOffset } = terms;
  const isInside = compactedTo >= startOffset && compactedTo <= endOffset;
  const firstDirtyOffset = isInside ? compactedTo : startOffset;
  const closed = segments.slice(0, -1);
  const endsAt = (i: number): number => segments[i + 1]?.baseOffset ?? endOffset;
  const dirty = closed.filter((_, i) => endsAt(i) > firstDirtyOffset);
  const young = config.lagMinMs <= 0
    ? undefined
    : dirty.find((one) => ageOf(one.largestTimestamp.timestamp, terms) < config.lagMinMs);
  const bound = Math.min(terms.lastStableOffset, young?.baseOffset ?? endOffset);
  const upTo = closed.find((_, i) => endsAt(i) > bound)?.baseOffset ??
    segments.at(-1)?.baseOffset ?? 0;
  const bytesOf = (some: readonly Segment[]): number =>
    some.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const dirtyBytes = bytesOf(dirty.filter(({ baseOffset }) => baseOffset < upTo));
  const cleanBytes = bytesOf(closed.filter(({ baseOffset }, i) =>
    baseOffset < firstDirtyOffset && endsAt(i) <= firstDirtyOffset
  ));
  const dirtyRatio = dirtyBytes === 0 ? 0 : dirtyBytes / (cleanBytes + dirtyBytes);
  const isAboveRatio = dirtyRatio > config.dirtyRatioMin;
  return { firstDirtyOffset, upTo, dirty, dirtyBytes, dirtyRatio, isAboveRatio };
}

/** Undefined: there is nothing to be gained yet. */
export function compactionRange(
  segments: readonly Segment[],
  terms: RangeTerms,
): CompactionRange | undefined {
  const { firstDirtyOffset, upTo, dirtyRatio, ...part } = dirtyPart(segments, terms);
  const overdueMs = overdueMsOf(part.dirty, terms);
  if (part.dirtyBytes > 0 && (part.isAboveRatio || overdueMs > 0)) {
    return { firstDirtyOffset, upTo, dirtyRatio, isExpiryOnly: false, overdueMs };
  }
  if (firstDirtyOffset === terms.startOffset || !isExpiryDue(terms)) return undefined;
  const cleanEnd = segments.find(({ baseOffset }) => baseOffset >= firstDirtyOffset)?.baseOffset;
  if (cleanEnd === undefined || cleanEnd > upTo) return undefined;
  return { firstDirtyOffset, upTo: cleanEnd, dirtyRatio: 0, isExpiryOnly: true, overdueMs };
}

/** A horizon is the clock's reading plus the retention, and only the reading has an age. */
export function hasHorizonPassed(horizonMs: number, retentionMs: number, time: WallTime): boolean {
  if (!time.clockHistory?.length) return horizonMs <= time.now;
  return ageOf(horizonMs - retentionMs, time) >= retentionMs;
}

function isExpiryDue(terms: RangeTerms): boolean {
  const { tombstones, config, now } = terms;
  const delayMs = Math.min(config.deleteRetentionMs, EXPIRY_DELAY_MS_MAX);
  const hasPassed = hasHorizonPassed(tombstones.horizonMs, config.deleteRetentionMs, terms);
  return hasPassed && Math.abs(now - tombstones.checkedMs) >= delayMs;
}

function overdueMsOf(dirty: readonly Segment[], terms: RangeTerms): number {
  const { config, firstTimestamp } = terms;
  const times = dirty.map(firstTimestamp).filter((timestamp) => timestamp > 0);
  return times.reduce((most, time) => Math.max(most, ageOf(time, terms) - config.lagMaxMs), 0);
}
