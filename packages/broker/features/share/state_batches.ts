// Merges the offset ranges of a share partition's state, and converts them to and from the wire.

import { int64Of, safeInteger } from "@odradek/base";
import type { StateBatch, StoredState, WriteState } from "../../coordinators/share_state.ts";

/** A state batch in messages and records. */
export interface WireStateBatch extends Omit<StateBatch, "firstOffset" | "lastOffset"> {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
}

export function toWireBatch(batch: StateBatch): WireStateBatch {
  return {
    firstOffset: int64Of(batch.firstOffset),
    lastOffset: int64Of(batch.lastOffset),
    deliveryState: batch.deliveryState,
    deliveryCount: batch.deliveryCount,
  };
}

export function fromWireBatch(batch: WireStateBatch): StateBatch {
  return slice(batch, safeInteger(batch.firstOffset), safeInteger(batch.lastOffset));
}

export type ShareProgress = Pick<WriteState, "startOffset" | "deliveryCompleteCount">;

/** The more advanced of two, so that a write that was overtaken does not undo a later one. */
export function furthest(a: ShareProgress, b: ShareProgress): ShareProgress {
  if (a.startOffset !== b.startOffset) return a.startOffset > b.startOffset ? a : b;
  return a.deliveryCompleteCount > b.deliveryCompleteCount ? a : b;
}

export type StoredProgress = Pick<StoredState, "startOffset" | "stateBatches">;

/** Whether `stored` includes an earlier state or write, as it does unless it was reset. */
export function includesProgress(stored: StoredProgress, earlier: StoredProgress): boolean {
  const { startOffset } = stored;
  if (startOffset < earlier.startOffset) return false;
  const known = normalizeBatches(stored.stateBatches, startOffset);
  const added = normalizeBatches(earlier.stateBatches, startOffset);
  const merged = mergeBatches(known, added, startOffset);
  return merged.length === known.length && merged.every((one, i) => isSame(one, known[i]));
}

function isSame(a: StateBatch, b: StateBatch | undefined): boolean {
  return a.firstOffset === b?.firstOffset && a.lastOffset === b.lastOffset && compare(a, b) === 0;
}

/** Sorts and merges batches that may overlap, and drops the offsets below `startOffset`. */
export function normalizeBatches(
  batches: readonly StateBatch[],
  startOffset: number,
): readonly StateBatch[] {
  if (isSorted(batches)) return mergeBatches(batches, [], startOffset);
  const half = batches.length >>> 1;
  return mergeBatches(
    normalizeBatches(batches.slice(0, half), startOffset),
    normalizeBatches(batches.slice(half), startOffset),
    startOffset,
  );
}

function isSorted(batches: readonly StateBatch[]): boolean {
  let end = Number.NEGATIVE_INFINITY;
  for (const { firstOffset, lastOffset } of batches) {
    if (firstOffset <= end) return false;
    end = Math.max(firstOffset, lastOffset);
  }
  return true;
}

/**
 * Merges two sorted lists of disjoint batches into one, from `startOffset` on. Where they overlap,
 * the higher delivery count wins, then the higher state. Equal neighbours are joined.
 */
export function mergeBatches(
  left: readonly StateBatch[],
  right: readonly StateBatch[],
  startOffset: number,
): readonly StateBatch[] {
  const merged: StateBatch[] = [];
  // Everything below `from` is merged.
  let from = startOffset;
  let i = 0;
  let j = 0;
  for (;;) {
    while (i < left.length && isBelow(left[i] as StateBatch, from)) i++;
    while (j < right.length && isBelow(right[j] as StateBatch, from)) j++;
    const a = i < left.length ? left[i] : undefined;
    const b = j < right.length ? right[j] : undefined;
    const next = a && b ? leading(a, b, from) : (a ?? b);
    if (next === undefined) return merged;
    const first = Math.max(from, next.firstOffset);
    const last = Math.min(next.lastOffset, boundaryOf(next === a ? b : a, first));
    const isWhole = first === next.firstOffset && last === next.lastOffset;
    append(merged, isWhole ? next : slice(next, first, last));
    from = last + 1;
  }
}

/** Also true for a batch that ends before it begins, which has no offsets. */
function isBelow({ firstOffset, lastOffset }: StateBatch, offset: number): boolean {
  return lastOffset < offset || lastOffset < firstOffset;
}

/** The batch that determines the first offset from `from` on that either one contains. */
function leading(a: StateBatch, b: StateBatch, from: number): StateBatch {
  const distance = Math.max(from, b.firstOffset) - Math.max(from, a.firstOffset);
  if (distance !== 0) return distance > 0 ? a : b;
  return compare(a, b) >= 0 ? a : b;
}

/** The last offset from `first` on before `batch` begins or ends. */
function boundaryOf(batch: StateBatch | undefined, first: number): number {
  if (batch === undefined) return Number.MAX_SAFE_INTEGER;
  return batch.firstOffset > first ? batch.firstOffset - 1 : batch.lastOffset;
}

function compare(a: StateBatch, b: StateBatch): number {
  return a.deliveryCount - b.deliveryCount || a.deliveryState - b.deliveryState;
}

function append(batches: StateBatch[], batch: StateBatch): void {
  const last = batches.at(-1);
  if (
    last !== undefined &&
    last.lastOffset + 1 === batch.firstOffset &&
    compare(last, batch) === 0
  ) {
    batches[batches.length - 1] = slice(last, last.firstOffset, batch.lastOffset);
  } else {
    batches.push(batch);
  }
}

function slice(
  { deliveryState, deliveryCount }: StateBatch | WireStateBatch,
  firstOffset: number,
  lastOffset: number,
): StateBatch {
  return { firstOffset, lastOffset, deliveryState, deliveryCount };
}
