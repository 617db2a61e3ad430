// The states of a share partition's offsets, as a sorted list of ranges. Its length depends on the
// number of records in flight, not on the backlog or on the gaps that compaction leaves.

/** Record states, numbered as in `__share_group_state`. */
export const AVAILABLE = 0;
export const ACQUIRED = 1;
export const ACKNOWLEDGED = 2;
export const ARCHIVING = 3;
export const ARCHIVED = 4;
export const NO_STATE = -1;

export const NO_OWNER = "";
export const NO_BATCH = -1;
export const NEVER = Number.POSITIVE_INFINITY;

/** Both ends are inclusive. */
export interface OffsetSpan {
  readonly firstOffset: number;
  readonly lastOffset: number;
}

/** Consecutive offsets with the same state. It can be cloned. */
export interface RecordRange {
  firstOffset: number;
  lastOffset: number;
  state: number;
  deliveryCount: number;
  /** The member that holds the lock, and gets it back if a write fails. */
  owner: string;
  /** The end of the lock if Acquired, or of the backoff if Available, in monotonic ms. */
  dueMs: number;
  /**
   * The first offset and the size of the in-flight batch: the records that were first acquired
   * together, and are redelivered together. NO_BATCH: they have not been acquired yet.
   */
  batchOffset: number;
  batchSize: number;
  /** The state that takes effect when the share coordinator has stored it. */
  nextState: number;
  /** Whether `nextState` is part of the write in flight. */
  isWriting: boolean;
  /** Whether a member rejected the records, as opposed to their reaching the delivery limit. */
  isRejected: boolean;
  /** Whether an earlier record with the same key is still open. */
  isHeld: boolean;
  /** Whether a member may hold a lock of the previous leader, which it can reclaim. */
  isInherited: boolean;
}

/** Offsets that have never been acquired. */
export function newRange(firstOffset: number, lastOffset: number): RecordRange {
  return {
    firstOffset,
    lastOffset,
    state: AVAILABLE,
    deliveryCount: 0,
    owner: NO_OWNER,
    dueMs: NEVER,
    batchOffset: NO_BATCH,
    batchSize: 0,
    nextState: NO_STATE,
    isWriting: false,
    isRejected: false,
    isHeld: false,
    isInherited: false,
  };
}

export function sizeOf({ firstOffset, lastOffset }: OffsetSpan): number {
  return lastOffset - firstOffset + 1;
}

export function isDone(state: number): boolean {
  return state === ACKNOWLEDGED || state === ARCHIVED;
}

export function isAcquirable(range: RecordRange): boolean {
  const { state, dueMs, isHeld, nextState } = range;
  return state === AVAILABLE && dueMs === NEVER && !isHeld && nextState === NO_STATE;
}

/** Whether the lock can be acknowledged or can expire. */
export function isLocked(range: RecordRange): boolean {
  return range.state === ACQUIRED && range.nextState === NO_STATE;
}

export function isReclaimable(range: RecordRange): boolean {
  return range.isInherited && range.state === AVAILABLE && range.nextState === NO_STATE;
}

/** The ranges cover every offset from `startOffset` to below `endOffset`. */
export class RangeList {
  readonly all: RecordRange[] = [];
  startOffset: number;

  constructor(startOffset: number) {
    this.startOffset = startOffset;
  }

  get endOffset(): number {
    const { all } = this;
    return all.length === 0 ? this.startOffset : this.at(all.length - 1).lastOffset + 1;
  }

  at(index: number): RecordRange {
    return this.all[index] as RecordRange;
  }

  /** The index of the first range that ends at or after an offset; the length if there is none. */
  indexOf(offset: number): number {
    let low = 0;
    let high = this.all.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.at(middle).lastOffset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Adds new offsets up to and including `lastOffset`. */
  extendTo(lastOffset: number): void {
    const { endOffset } = this;
    if (lastOffset >= endOffset) this.all.push(newRange(endOffset, lastOffset));
  }

  /** Splits the ranges at the ends of a span, and returns those within it. */
  select(firstOffset: number, lastOffset: number): RecordRange[] {
    const from = this.#splitAt(firstOffset);
    return this.all.slice(from, this.#splitAt(lastOffset + 1));
  }

  /** Drops all offsets below a higher start offset, whatever their state. */
  startAt(offset: number): void {
    this.all.splice(0, this.#splitAt(offset));
    this.startOffset = offset;
  }

  /** Moves the start offset over the leading done ranges, and joins equal neighbours. */
  compact(): void {
    const { all } = this;
    let length = 0;
    for (const range of all) {
      if (length === 0 && isDone(range.state)) this.startOffset = range.lastOffset + 1;
      else if (length > 0 && isAlike(this.at(length - 1), range)) {
        this.at(length - 1).lastOffset = range.lastOffset;
      } else all[length++] = range;
    }
    while (all.length > length) all.pop();
  }

  /** Returns the index of the first range that begins at or after the offset. */
  #splitAt(offset: number): number {
    const index = this.indexOf(offset);
    if (index === this.all.length || this.at(index).firstOffset >= offset) return index;
    const range = this.at(index);
    this.all.splice(index + 1, 0, { ...range, firstOffset: offset });
    range.lastOffset = offset - 1;
    return index + 1;
  }
}

/** Done offsets are never written again, so nothing else about them matters. */
function isAlike(a: RecordRange, b: RecordRange): boolean {
  if (isDone(a.state)) return isDone(b.state);
  return (
    a.batchOffset === b.batchOffset &&
    a.state === b.state &&
    a.dueMs === b.dueMs &&
    a.deliveryCount === b.deliveryCount &&
    a.owner === b.owner &&
    a.nextState === b.nextState &&
    a.isWriting === b.isWriting &&
    a.isRejected === b.isRejected &&
    a.isHeld === b.isHeld &&
    a.isInherited === b.isInherited
  );
}
