// The log as the core sees it: offsets and epochs, no records. It shows what the core has emitted
// and what it was told of, at once; the disk follows. Only the core makes new versions of it.

import { assert, type Epoch, epoch, type Offset } from "@odradek/base";

/** The first offset of an epoch, as in `leader-epoch-checkpoint`. */
export interface EpochStart {
  readonly epoch: Epoch;
  readonly startOffset: Offset;
}

/**
 * A prefix of the log, identified by its end offset and the epoch of its last record. Two logs with
 * the same prefix have the same records in it (Raft §5.3, log matching).
 */
export interface LogPrefix {
  /** The offset after the last record. */
  readonly endOffset: Offset;
  readonly epoch: Epoch;
}

export interface LogBounds {
  /** The first offset; everything below it is in a snapshot. */
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  /**
   * In ascending order. A log that starts after a snapshot has the snapshot's epoch as its first
   * entry, even while it is empty.
   */
  readonly epochs: readonly EpochStart[];
}

/** An immutable view of a log's offsets and epochs. */
export class LogView implements LogBounds {
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  readonly epochs: readonly EpochStart[];

  constructor({ startOffset, endOffset, epochs }: LogBounds) {
    this.startOffset = startOffset;
    this.endOffset = endOffset;
    this.epochs = epochs;
    const state = { startOffset, endOffset };
    assert(startOffset <= endOffset, "A log starts before it ends", state);
    const coveredFrom = epochs[0]?.startOffset ?? endOffset;
    assert(coveredFrom <= startOffset, "Every record of the log has an epoch", state);
    assert(isAscending(epochs, endOffset), "The epochs of a log ascend", state);
  }

  /** The epoch of the last record, or of the snapshot if the log is empty; 0 without either. */
  get lastEpoch(): Epoch {
    return this.epochs.at(-1)?.epoch ?? epoch(0);
  }

  /**
   * The greatest known epoch at or below the requested one, with its end offset (KIP-101, KIP-279).
   * Below the first known epoch: the requested epoch and the start of the first. Undefined above
   * the last.
   */
  endOffsetFor(asked: Epoch): LogPrefix | undefined {
    if (asked > this.lastEpoch) return undefined;
    const next = this.epochs.findIndex((start) => start.epoch > asked);
    const found = next === -1 ? this.epochs.at(-1) : this.epochs[next - 1];
    const endOffset = this.epochs[next]?.startOffset ?? this.endOffset;
    return { epoch: found?.epoch ?? asked, endOffset };
  }

  /** Whether the log has at least one record, ends at or after this prefix, and begins with it. */
  holds({ endOffset, epoch }: LogPrefix): boolean {
    if (endOffset <= this.startOffset || endOffset > this.endOffset) return false;
    return this.epochs.findLast((start) => start.startOffset < endOffset)?.epoch === epoch;
  }

  /** Returns the view after appending records of this epoch up to this end offset. */
  append({ endOffset, epoch }: LogPrefix): LogView {
    const state = { epoch, endOffset, lastEpoch: this.lastEpoch, end: this.endOffset };
    assert(endOffset > this.endOffset, "An append makes the log longer", state);
    assert(epoch >= this.lastEpoch, "The epochs of a log ascend", state);
    const known = this.epochs.at(-1)?.epoch === epoch;
    const epochs = known ? this.epochs : [...this.epochs, { epoch, startOffset: this.endOffset }];
    return new LogView({ startOffset: this.startOffset, endOffset, epochs });
  }

  /** Returns the view without the records from this offset on. */
  truncate(endOffset: Offset): LogView {
    const state = { endOffset, start: this.startOffset, end: this.endOffset };
    assert(endOffset >= this.startOffset, "A log is not truncated below its start", state);
    if (endOffset >= this.endOffset) return this;
    // Behind a snapshot the log keeps its epoch, also without a record.
    const epochs = this.epochs.filter((start, i) =>
      start.startOffset < endOffset || (i === 0 && endOffset > 0)
    );
    return new LogView({ startOffset: this.startOffset, endOffset, epochs });
  }

  /** Returns the view without the records below this offset, which are in a snapshot. */
  advanceStart(startOffset: Offset): LogView {
    if (startOffset <= this.startOffset) return this;
    const { endOffset } = this;
    // Of the last record below, with which the snapshot ends.
    const first = this.epochs.findLastIndex((start) => start.startOffset < startOffset);
    return new LogView({ startOffset, endOffset, epochs: this.epochs.slice(Math.max(first, 0)) });
  }

  /**
   * Adds the epoch of a snapshot that ends at the log start offset. A log that is read from disk
   * lacks it if its first record has a later epoch.
   */
  withEpochOf({ endOffset: startOffset, epoch }: LogPrefix): LogView {
    const isMissing = (this.epochs[0]?.epoch ?? epoch) > epoch;
    if (startOffset !== this.startOffset || startOffset === 0 || !isMissing) return this;
    const epochs = [{ epoch, startOffset }, ...this.epochs];
    return new LogView({ startOffset, endOffset: this.endOffset, epochs });
  }
}

/** Returns the empty log that follows a snapshot. */
export function logBehind({ endOffset, epoch }: LogPrefix): LogView {
  const epochs = [{ epoch, startOffset: endOffset }];
  return new LogView({ startOffset: endOffset, endOffset, epochs });
}

/** Whether `log` contains everything that `other` may have committed. */
export function isUpToDate(log: LogPrefix, other: LogPrefix): boolean {
  if (log.epoch !== other.epoch) return log.epoch > other.epoch;
  return log.endOffset >= other.endOffset;
}

/** The log of a node that has never written. */
export const EMPTY_LOG: LogView = new LogView({
  startOffset: 0 as Offset,
  endOffset: 0 as Offset,
  epochs: [],
});

function isAscending(epochs: readonly EpochStart[], endOffset: Offset): boolean {
  return epochs.every((start, i) => {
    const next = epochs[i + 1];
    if (next === undefined) return start.startOffset <= endOffset;
    return start.epoch < next.epoch && start.startOffset <= next.startOffset;
  });
}
