// Chooses the offsets that a fetch acquires (KIP-932, KIP-1206). A plan changes nothing, so the
// caller can still abandon it if the records are not in memory.

import {
  isAcquirable,
  NO_BATCH,
  type RecordRange,
  type OffsetSpan,
  type RangeList,
  sizeOf,
} from "./ranges.ts";

export interface AcquireLimits {
  /** Exact in both acquire modes: records beyond it would lose their locks before they run. */
  readonly recordsMax: number;
  /** The highest offset that may be acquired. */
  readonly lastOffset: number;
  readonly deliveryCountLimit: number;
}

/** The record batches that a fetch has read from the log. */
export interface BatchBounds {
  readonly lastOffset: number;
  /** The last offset of the batch that contains `offset`; `offset` itself if none does. */
  endOfBatch(offset: number): number;
}

/** Plans as if each offset were a batch, to learn how far the log must be read. */
export const UNREAD: BatchBounds = {
  lastOffset: Number.POSITIVE_INFINITY,
  endOfBatch: (offset) => offset,
};

export interface AcquiredRange extends OffsetSpan {
  /** Includes this delivery. */
  readonly deliveryCount: number;
}

export interface Grant extends AcquiredRange {
  /** The in-flight batch of the offsets. A new one can reach beyond them. */
  readonly batchOffset: number;
  readonly batchSize: number;
}

/** A response can contain every batch between its records, so it ends before a longer gap. */
const GAP_MAX = 2000;

/** Returns the offsets to acquire, in ascending order. */
export function planAcquisition(
  ranges: RangeList,
  limits: AcquireLimits,
  batches: BatchBounds,
): Grant[] {
  const plan = new Plan(limits, batches);
  const { all } = ranges;
  for (let i = 0; i < all.length && plan.left > 0; i++) {
    const range = ranges.at(i);
    if (range.firstOffset > plan.lastOffset) break;
    if (!isAcquirable(range)) continue;
    if (plan.isFarFrom(range.firstOffset)) break;
    if (range.batchOffset === NO_BATCH) {
      plan.takeNew(range.firstOffset, range.lastOffset);
      continue;
    }
    const available = [range];
    const batchEnd = range.batchOffset + range.batchSize;
    while (i + 1 < all.length && ranges.at(i + 1).firstOffset < batchEnd) {
      if (isAcquirable(ranges.at(++i))) available.push(ranges.at(i));
    }
    plan.takeAgain(available);
  }
  if (plan.left > 0 && !plan.isFarFrom(ranges.endOffset)) {
    plan.takeNew(ranges.endOffset, plan.lastOffset);
  }
  return plan.grants;
}

class Plan {
  readonly grants: Grant[] = [];
  readonly lastOffset: number;
  /** The number of records that the fetch still takes. */
  left: number;
  readonly #limits: AcquireLimits;
  readonly #batches: BatchBounds;

  constructor(limits: AcquireLimits, batches: BatchBounds) {
    this.#limits = limits;
    this.#batches = batches;
    this.lastOffset = Math.min(limits.lastOffset, batches.lastOffset);
    this.left = limits.recordsMax;
  }

  isFarFrom(offset: number): boolean {
    return offset - (this.grants.at(-1)?.lastOffset ?? offset) > GAP_MAX;
  }

  /** Takes offsets that were never acquired, and makes an in-flight batch of them. */
  takeNew(firstOffset: number, to: number): void {
    const wanted = firstOffset + this.left - 1;
    const batchLast = Math.min(to, this.lastOffset, this.#batches.endOfBatch(wanted));
    if (firstOffset > batchLast) return;
    const lastOffset = Math.min(wanted, batchLast);
    this.grants.push({
      firstOffset,
      lastOffset,
      deliveryCount: 1,
      batchOffset: firstOffset,
      batchSize: batchLast - firstOffset + 1,
    });
    this.left -= lastOffset - firstOffset + 1;
  }

  /**
   * Takes the available ranges of one in-flight batch. Records that keep failing are fetched alone
   * and in ever smaller portions, so that one bad record does not use up its neighbours' attempts.
   */
  takeAgain(available: readonly RecordRange[]): void {
    const { deliveryCountLimit: limit } = this.#limits;
    const failingCount = Math.max(2, Math.ceil(limit / 2));
    const isFailing = available.some(({ deliveryCount }) => deliveryCount >= failingCount);
    let most = this.left;
    if (isFailing && this.grants.length > 0) most = 0;
    let taken = 0;
    for (const range of available) {
      const { firstOffset, deliveryCount, batchSize } = range;
      if (limit > 2 && deliveryCount >= limit - 1) most = Math.min(most, 1);
      else if (deliveryCount >= failingCount) {
        const portion = Math.floor(batchSize / 2 ** (deliveryCount - failingCount + 1));
        most = Math.min(most, Math.max(1, portion));
      }
      const size = Math.min(sizeOf(range), most - taken, this.lastOffset - firstOffset + 1);
      if (size <= 0) break;
      this.#grantAgain(range, firstOffset + size - 1);
      taken += size;
    }
    this.left = isFailing ? 0 : this.left - taken;
  }

  #grantAgain(range: RecordRange, lastOffset: number): void {
    const { batchOffset, batchSize } = range;
    const deliveryCount = range.deliveryCount + 1;
    const before = this.grants.at(-1);
    const isJoined =
      before?.batchOffset === batchOffset &&
      before.deliveryCount === deliveryCount &&
      before.lastOffset + 1 === range.firstOffset;
    if (isJoined) this.grants.pop();
    const { firstOffset } = isJoined ? before : range;
    this.grants.push({ firstOffset, lastOffset, deliveryCount, batchOffset, batchSize });
  }
}

/** Removes offsets from grants. Both lists are in ascending order. */
export function withoutSpans(grants: readonly Grant[], spans: readonly OffsetSpan[]): Grant[] {
  const kept: Grant[] = [];
  let next = 0;
  for (const grant of grants) {
    let { firstOffset } = grant;
    for (
      let span = spans[next];
      span && span.firstOffset <= grant.lastOffset;
      span = spans[++next]
    ) {
      if (span.firstOffset > firstOffset) {
        kept.push({ ...grant, firstOffset, lastOffset: span.firstOffset - 1 });
      }
      firstOffset = Math.max(firstOffset, span.lastOffset + 1);
      if (span.lastOffset > grant.lastOffset) break;
    }
    if (firstOffset <= grant.lastOffset) kept.push({ ...grant, firstOffset });
  }
  return kept;
}
