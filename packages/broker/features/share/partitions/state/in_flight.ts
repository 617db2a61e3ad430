// The state machine of a share partition (KIP-932): the state and delivery count of each offset
// from the start offset on. It does no I/O and reads no clock; `../state_driver.ts` runs it.
//
// Acquiring is never stored, and takes effect at once. Every other change of a delivered record is
// first only its `nextState`: the driver collects these with `beginWrite`, and they take effect
// with `commitWrite`. So no record is redelivered, or leaves the window, on unstored state.
//
// Locks survive a leader change because the members reclaim them: see `inherit`.

import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { ShareGroupConfig } from "../../../../groups/share/config.ts";
import type { DeadLetterRange } from "../../dead_letters.ts";
import type { StateBatch, StoredState, WriteState } from "../../../../coordinators/share_state.ts";
import type { Refused } from "../../../../calls/refused.ts";
import {
  ACCEPT,
  type Acknowledgements,
  checkAcknowledgements,
  eachRun,
  GAP,
  RELEASE,
  RENEW,
} from "./acknowledgement.ts";
import type { AcquiredRange, Grant } from "./acquisition.ts";
import { KeyOrder, type RecordKeys } from "./key_order.ts";
import {
  ACKNOWLEDGED,
  ACQUIRED,
  ARCHIVED,
  ARCHIVING,
  AVAILABLE,
  isDone,
  isLocked,
  NEVER,
  newRange,
  NO_BATCH,
  NO_OWNER,
  NO_STATE,
  type RecordRange,
  type OffsetSpan,
  RangeList,
  sizeOf,
} from "./ranges.ts";

/** The time and the group's settings at which an event happens. */
export interface EventContext {
  /** Monotonic. */
  readonly nowMs: number;
  readonly config: Omit<ShareGroupConfig, "offsetReset" | "deadLetters">;
  readonly hasDeadLetters: boolean;
  /** The broker has stalled, so a lock that ends without an acknowledgement is not a delivery. */
  readonly followsStall?: boolean;
}

export type StateChanges = Pick<
  WriteState,
  "startOffset" | "deliveryCompleteCount" | "stateBatches"
>;

export type DeadLetters = Omit<DeadLetterRange, "groupId" | "topicId" | "partition">;

/** The state between two reactors. Its times count from the moment of the handover. */
export interface InFlightHandover {
  readonly startOffset: number;
  readonly ranges: readonly RecordRange[];
}

const INT32_MAX = 2 ** 31 - 1;
/** Covers the largest window, and the aborted records that the previous leader has skipped. */
const INHERITED_BEYOND_STORED = 32_768;
/** The number of stored batches after which the finished ones are merged. */
const MERGE_AFTER_BATCHES = 1000;
/** It exceeds every delivery count limit, so a merged batch replaces the stored ones. */
const MERGED_DELIVERY_COUNT = 127;

export class InFlightRecords {
  /** Only this class changes them. */
  readonly ranges: RangeList;
  /** Whether there is a change for `beginWrite`. */
  hasChanges = false;
  #keys: KeyOrder | undefined;
  /** The number of batches loaded or written since the finished ones were last merged. */
  #unmergedBatches = 0;

  constructor(startOffset: number) {
    this.ranges = new RangeList(startOffset);
  }

  /** Offsets between the stored batches were at most acquired, so they count as new. */
  static load(stored: Omit<StoredState, "stateEpoch">, deliveryLimit: number): InFlightRecords {
    const records = new InFlightRecords(stored.startOffset);
    const { ranges } = records;
    for (const batch of stored.stateBatches) {
      const { lastOffset, deliveryState: state, deliveryCount } = batch;
      const firstOffset = Math.max(batch.firstOffset, ranges.endOffset);
      if (firstOffset > lastOffset) continue;
      ranges.extendTo(firstOffset - 1);
      const range = newRange(firstOffset, lastOffset);
      if (isDone(state) || state === ARCHIVING) range.state = state;
      range.deliveryCount = deliveryCount;
      range.batchOffset = firstOffset;
      range.batchSize = sizeOf(range);
      range.isRejected = state === ARCHIVING && deliveryCount < deliveryLimit;
      ranges.all.push(range);
    }
    ranges.compact();
    records.#unmergedBatches = stored.stateBatches.length;
    return records;
  }

  static resume({ startOffset, ranges }: InFlightHandover, nowMs: number): InFlightRecords {
    const records = new InFlightRecords(startOffset);
    for (const range of ranges) records.ranges.all.push({ ...range, dueMs: nowMs + range.dueMs });
    records.#unmergedBatches = MERGE_AFTER_BATCHES;
    return records;
  }

  /**
   * Marks the open records below `endOffset` as possibly locked by the previous leader. None is
   * delivered before `dueMs`. Until one is, a member that acknowledges or renews it gets its lock.
   */
  inherit(endOffset: number, dueMs: number): void {
    const { ranges } = this;
    const lastOffset = Math.min(endOffset, ranges.endOffset + INHERITED_BEYOND_STORED) - 1;
    ranges.extendTo(lastOffset);
    for (const range of ranges.select(ranges.startOffset, lastOffset)) {
      if (range.state !== AVAILABLE) continue;
      range.isInherited = true;
      range.dueMs = dueMs;
    }
  }

  /** No write may be pending. The keys are a cache, which the next reactor reads again. */
  handOver(nowMs: number): InFlightHandover {
    const { startOffset, all } = this.ranges;
    const ranges = all.map((range) => ({ ...range, dueMs: range.dueMs - nowMs, isHeld: false }));
    return { startOffset, ranges };
  }

  /** Whether loading the stored state again would lose nothing. */
  get isIdle(): boolean {
    const isStored = ({ state, dueMs }: RecordRange): boolean =>
      isDone(state) || (state === AVAILABLE && dueMs === NEVER);
    return !this.hasChanges && this.ranges.all.every(isStored);
  }

  /** When the next lock or backoff ends. */
  get nextDueMs(): number {
    let dueMs = NEVER;
    for (const range of this.ranges.all) {
      if (range.nextState === NO_STATE && range.dueMs < dueMs) dueMs = range.dueMs;
    }
    return dueMs;
  }

  /** The ranges in the state Archiving. */
  get deadLetters(): DeadLetters[] {
    return this.ranges.all.filter(({ state }) => state === ARCHIVING).map(deadLettersOf);
  }

  /** Locks the offsets of a plan until `dueMs`. */
  acquire(grants: readonly Grant[], memberId: string, dueMs: number): void {
    const { ranges } = this;
    for (const { firstOffset, lastOffset, deliveryCount, batchOffset, batchSize } of grants) {
      const batchLast = batchOffset + batchSize - 1;
      ranges.extendTo(batchLast);
      if (ranges.at(ranges.indexOf(firstOffset)).batchOffset === NO_BATCH) {
        for (const range of ranges.select(firstOffset, batchLast)) {
          range.batchOffset = batchOffset;
          range.batchSize = batchSize;
        }
      }
      for (const range of ranges.select(firstOffset, lastOffset)) {
        range.state = ACQUIRED;
        range.deliveryCount = deliveryCount;
        range.owner = memberId;
        range.dueMs = dueMs;
        range.isInherited = false;
      }
    }
  }

  /** Undoes an acquisition whose response was never sent, so that it is not a delivery. */
  giveBack(acquired: readonly AcquiredRange[], memberId: string): void {
    for (const { firstOffset, lastOffset, deliveryCount } of acquired) {
      for (const range of this.ranges.select(firstOffset, lastOffset)) {
        const isSame = range.owner === memberId && range.deliveryCount === deliveryCount;
        if (isLocked(range) && isSame) undoAcquisition(range);
      }
    }
    this.ranges.compact();
  }

  /** Returns an error, or whether the response must wait for the next write. */
  acknowledge(request: Acknowledgements, context: EventContext): Refused | boolean {
    const { nowMs, config, hasDeadLetters } = context;
    const refused = checkAcknowledgements(this.ranges, request, config.isRenewEnabled);
    if (refused !== undefined) return refused;
    let needsWrite = false;
    const apply = (firstOffset: number, lastOffset: number, type: number): void => {
      for (const range of this.ranges.select(firstOffset, lastOffset)) {
        if (range.state === AVAILABLE) reclaim(range, request.memberId, context);
        if (type === RENEW) range.dueMs = nowMs + config.lockDurationMs;
        else if (type === ACCEPT) range.nextState = ACKNOWLEDGED;
        else if (type === RELEASE) range.nextState = stateAfterRelease(range, context);
        else if (type === GAP || !hasDeadLetters) range.nextState = ARCHIVED;
        else {
          range.nextState = ARCHIVING;
          range.isRejected = true;
        }
        needsWrite ||= type !== RENEW;
      }
    };
    for (const batch of request.batches) eachRun(batch, apply);
    this.hasChanges ||= needsWrite;
    return needsWrite;
  }

  /** Releases all locks of a member whose session has closed. */
  releaseMember(memberId: string, context: EventContext): void {
    for (const range of this.ranges.all) {
      if (range.owner !== memberId) continue;
      if (isLocked(range)) this.#release(range, context);
      else range.owner = NO_OWNER;
    }
  }

  /** Ends the locks and backoffs that are due. Returns the number of records whose lock ended. */
  expire(context: EventContext): number {
    let expired = 0;
    for (const range of this.ranges.all) {
      if (range.nextState !== NO_STATE || range.dueMs > context.nowMs) continue;
      if (range.state === AVAILABLE) range.dueMs = NEVER;
      else {
        expired += sizeOf(range);
        this.#release(range, context);
      }
    }
    this.ranges.compact();
    return expired;
  }

  /** Called when the dead letters of a span are written. */
  archive({ firstOffset, lastOffset }: OffsetSpan): void {
    for (const range of this.ranges.select(firstOffset, lastOffset)) {
      if (range.state !== ARCHIVING) continue;
      range.nextState = ARCHIVED;
      this.hasChanges = true;
    }
  }

  /**
   * Archives the Available offsets of spans that have nothing to deliver: compacted, aborted or
   * deleted ones. Offsets that were never delivered need no write: the next leader skips them too.
   */
  skip(spans: readonly OffsetSpan[]): void {
    for (const span of spans) {
      this.ranges.extendTo(span.lastOffset);
      const archived: RecordRange[] = [];
      for (const range of this.ranges.select(span.firstOffset, span.lastOffset)) {
        if (range.state !== AVAILABLE || range.nextState !== NO_STATE) continue;
        range.dueMs = NEVER;
        if (range.deliveryCount > 0) {
          range.nextState = ARCHIVED;
          this.hasChanges = true;
        } else {
          range.state = ARCHIVED;
          archived.push(range);
        }
      }
      this.#closeKeys(archived);
    }
    this.ranges.compact();
  }

  /**
   * Drops the offsets below the log start offset, including locked ones. The start offset stops
   * at a change that is not stored yet, and at a record that still needs its dead letter.
   */
  followLogStart(offset: number): void {
    const { ranges } = this;
    const { startOffset } = ranges;
    if (offset <= startOffset) return;
    const pending = ranges.all.find((one) => one.nextState !== NO_STATE || one.state === ARCHIVING);
    const limit = Math.min(offset, pending?.firstOffset ?? offset);
    ranges.startAt(limit);
    this.#closeKeys([{ firstOffset: startOffset, lastOffset: limit - 1 }]);
    this.skip([{ firstOffset: limit, lastOffset: offset - 1 }]);
    if (this.#keys !== undefined) this.#keys.endOffset = Math.max(this.#keys.endOffset, offset);
    this.hasChanges ||= ranges.startOffset > startOffset;
  }

  /** Only one write may be in flight. As in Kafka, its start offset is that before the changes. */
  beginWrite({ config }: EventContext): StateChanges {
    const stateBatches: StateBatch[] = [];
    let complete = 0;
    const merges = this.#isMergeDue(config.maxRecordLocks);
    for (const range of this.ranges.all) {
      const { firstOffset, lastOffset, nextState: deliveryState, deliveryCount } = range;
      if (isDone(range.state) || isDone(deliveryState)) complete += sizeOf(range);
      if (merges && isDone(range.state)) stateBatches.push(mergedBatchOf(range));
      if (deliveryState === NO_STATE) continue;
      range.isWriting = true;
      stateBatches.push({ firstOffset, lastOffset, deliveryState, deliveryCount });
    }
    this.hasChanges = false;
    this.#unmergedBatches = merges ? 0 : this.#unmergedBatches + stateBatches.length;
    const deliveryCompleteCount = Math.min(complete, INT32_MAX);
    return { startOffset: this.ranges.startOffset, deliveryCompleteCount, stateBatches };
  }

  /**
   * The coordinator joins only batches with the same state and count. Behind a record that stays
   * open, they would accumulate until their snapshot no longer fits in a record batch.
   */
  #isMergeDue(maxRecordLocks: number): boolean {
    const { startOffset, endOffset } = this.ranges;
    return this.#unmergedBatches >= MERGE_AFTER_BATCHES && endOffset - startOffset > maxRecordLocks;
  }

  /** Applies the stored changes. Returns the ranges that have become Archiving. */
  commitWrite({ nowMs, config }: EventContext): DeadLetters[] {
    const deadLetters: DeadLetters[] = [];
    const closed: RecordRange[] = [];
    for (const range of this.ranges.all) {
      if (!range.isWriting) continue;
      const state = range.nextState;
      range.state = state;
      range.nextState = NO_STATE;
      range.isWriting = false;
      range.owner = NO_OWNER;
      range.dueMs = NEVER;
      if (state === ARCHIVING) deadLetters.push(deadLettersOf(range));
      if (state !== AVAILABLE) closed.push(range);
      else if (config.backoffMs > 0) {
        const retries = range.deliveryCount - 1;
        range.dueMs = nowMs + exponentialBackoff(retries, config.backoffMs, config.backoffMaxMs);
      }
    }
    this.#closeKeys(closed);
    this.ranges.compact();
    return deadLetters;
  }

  /**
   * Handles a failed write. A member learns of the failure and keeps its locks. All other changes
   * stay for the next write.
   */
  failWrite({ stateBatches }: StateChanges): void {
    // A write without batches stores the start offset.
    this.hasChanges ||= stateBatches.length === 0;
    for (const range of this.ranges.all) {
      if (!range.isWriting) continue;
      range.isWriting = false;
      if (range.owner === NO_OWNER) this.hasChanges = true;
      else {
        range.nextState = NO_STATE;
        range.isRejected = false;
      }
    }
  }

  /** Turns key order on or off. */
  orderByKey(isOrdered: boolean): void {
    if (isOrdered) this.#keys ??= new KeyOrder();
    else if (this.#keys !== undefined) {
      this.#keys = undefined;
      for (const range of this.ranges.all) range.isHeld = false;
      this.ranges.compact();
    }
  }

  /** The offset from which keys are unknown. With key order, nothing is acquired from there on. */
  get keysEndOffset(): number {
    return Math.max(this.#keys?.endOffset ?? 0, this.ranges.startOffset);
  }

  /** Holds back each record that has an earlier open one with the same key. */
  addKeys({ firstOffset, lastOffset, offsets, hashes }: RecordKeys): void {
    const { ranges, keysEndOffset } = this;
    const keys = this.#keys;
    if (keys === undefined || firstOffset > keysEndOffset || lastOffset < keysEndOffset) return;
    for (const [i, offset] of offsets.entries()) {
      if (offset < keysEndOffset) continue;
      const state = ranges.all[ranges.indexOf(offset)]?.state ?? AVAILABLE;
      if (state !== AVAILABLE && state !== ACQUIRED) continue;
      if (!keys.add(offset, hashes[i] as number)) continue;
      ranges.extendTo(offset);
      for (const range of ranges.select(offset, offset)) range.isHeld = true;
    }
    keys.endOffset = lastOffset + 1;
    ranges.compact();
  }

  /** It splits ranges, so it must not run in a loop over them. */
  #closeKeys(spans: readonly OffsetSpan[]): void {
    const keys = this.#keys;
    if (keys === undefined) return;
    for (const offset of spans.flatMap((span) => keys.close(span))) {
      for (const range of this.ranges.select(offset, offset)) range.isHeld = false;
    }
  }

  #release(range: RecordRange, context: EventContext): void {
    if (context.followsStall) return undoAcquisition(range);
    range.nextState = stateAfterRelease(range, context);
    range.owner = NO_OWNER;
    this.hasChanges = true;
  }
}

/** Acquiring is never stored, so the member's delivery is the one after the stored count. */
function reclaim(range: RecordRange, memberId: string, { nowMs, config }: EventContext): void {
  range.state = ACQUIRED;
  range.deliveryCount++;
  range.owner = memberId;
  range.dueMs = nowMs + config.lockDurationMs;
  range.isInherited = false;
  if (range.batchOffset !== NO_BATCH) return;
  range.batchOffset = range.firstOffset;
  range.batchSize = sizeOf(range);
}

function mergedBatchOf({ firstOffset, lastOffset }: OffsetSpan): StateBatch {
  const deliveryCount = MERGED_DELIVERY_COUNT;
  return { firstOffset, lastOffset, deliveryState: ACKNOWLEDGED, deliveryCount };
}

function undoAcquisition(range: RecordRange): void {
  range.state = AVAILABLE;
  range.deliveryCount--;
  range.owner = NO_OWNER;
  range.dueMs = NEVER;
}

function stateAfterRelease(range: RecordRange, { config, hasDeadLetters }: EventContext): number {
  if (range.deliveryCount < config.deliveryCountLimit) return AVAILABLE;
  return hasDeadLetters ? ARCHIVING : ARCHIVED;
}

function deadLettersOf(range: RecordRange): DeadLetters {
  const { firstOffset, lastOffset, deliveryCount, isRejected } = range;
  return {
    firstOffset,
    lastOffset,
    deliveryCount,
    cause: isRejected ? "rejected" : "deliveryLimit",
  };
}
