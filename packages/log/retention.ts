// Selects the oldest segments for deletion: by log start offset, by size and by age. Each replica
// decides independently.

import { ageOf, type WallTime } from "@odradek/base";
import type { Segment } from "./segments/segment.ts";

/** Below zero: no limit. */
export interface RetentionLimits {
  readonly ms: number;
  readonly bytes: number;
}

export interface RetentionTerms extends WallTime {
  /** Undefined: only what lies below the log's start goes. */
  readonly limits: RetentionLimits | undefined;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Nothing at or above it goes. */
  readonly highWatermark: number;
  /** When a segment was written last, ms: what counts for one without timestamps. */
  readonly modifiedMs: (segment: Segment) => number;
  /** Whether `modifiedMs` also counts for a segment whose timestamp is in the future. */
  readonly ignoresFutureTimestamps?: boolean;
}

/** What one pass of retention has deleted. */
export interface RetentionDeletion {
  readonly reason: string;
  readonly segments: number;
  readonly bytes: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

/** A pass of retention that has not run. */
export interface RetentionQuery extends RetentionLimits {
  /** The time from now until the pass. */
  readonly delayMs: number;
}

/** The first segment that a pass of retention would keep. */
export interface RetentionPreview {
  readonly startOffset: number;
  /** Its largest timestamp; -1 if it has no records. */
  readonly keptTimestamp: number;
}

type Rule = (segment: Segment, next: Segment | undefined) => boolean;

/**
 * From the front on; all of them if the one that is written to has expired as well: then another
 * must begin first. An empty last one stays.
 */
export function expiredSegments(
  segments: readonly Segment[],
  terms: RetentionTerms,
): readonly Segment[] {
  return segments.slice(0, Math.max(...Object.values(expiredCounts(segments, terms))));
}

/** The number of leading segments that each rule deletes. */
function expiredCounts(segments: readonly Segment[], terms: RetentionTerms) {
  const { ms = -1, bytes = -1 } = terms.limits ?? {};
  const isBelowStart: Rule = (_, next) => (next?.baseOffset ?? Infinity) <= terms.startOffset;
  return {
    start: prefix(segments, terms, isBelowStart),
    bytes: bytes < 0 ? 0 : prefix(segments, terms, tooMuch(segments, bytes)),
    ms: ms < 0 ? 0 : prefix(segments, terms, tooOld(terms, ms)),
  };
}

/** The rule that deletes all of `expiredSegments`, such as `retention.ms=1000`. */
export function expiryReason(segments: readonly Segment[], terms: RetentionTerms): string {
  const { start, bytes, ms } = expiredCounts(segments, terms);
  const { limits, startOffset } = terms;
  if (start >= Math.max(bytes, ms)) return `log start offset ${startOffset}`;
  return bytes > ms ? `retention.bytes=${limits?.bytes}` : `retention.ms=${limits?.ms}`;
}

/** How many segments go by one rule. */
function prefix(
  segments: readonly Segment[],
  { endOffset, highWatermark }: RetentionTerms,
  rule: Rule,
): number {
  const kept = segments.findIndex((segment, i) => {
    const next = segments[i + 1];
    const isCommitted = (next?.baseOffset ?? endOffset) <= highWatermark;
    const isEmptyLast = next === undefined && segment.sizeBytes === 0;
    return !isCommitted || isEmptyLast || !rule(segment, next);
  });
  return kept < 0 ? segments.length : kept;
}

/** The log would have as many bytes as it may, or more, without them. */
function tooMuch(segments: readonly Segment[], bytesMax: number): Rule {
  let excess = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, -bytesMax);
  return ({ sizeBytes }) => {
    if (excess < sizeBytes) return false;
    excess -= sizeBytes;
    return true;
  };
}

/** By the newest record. */
function tooOld(terms: RetentionTerms, msMax: number): Rule {
  const { now, modifiedMs, ignoresFutureTimestamps } = terms;
  return (segment) => {
    const { timestamp } = segment.largestTimestamp;
    const isUsable = timestamp >= 0 && !(ignoresFutureTimestamps && timestamp > now);
    return ageOf(isUsable ? timestamp : modifiedMs(segment), terms) > msMax;
  };
}
