// What other reactors have of this one's partitions: see `lending.ts`.

import type { Lease } from "@odradek/base";

/** How far consumers may read. */
export interface ReadableEnds {
  readonly highWatermark: number;
  readonly lastStableOffset: number;
}

/** Where all other reactors see these, by the number of a row. */
export interface EndsBoard {
  /** Takes a row. Returns undefined if there is none left. */
  open(): number | undefined;
  close(row: number): void;
  /** Returns a new mark of the row: a reactor with an older one has to ask the owner. */
  change(row: number, ends: ReadableEnds): number;
  /** For ends that have only risen. */
  advance(row: number, ends: ReadableEnds): void;
}

/** What another reactor learns of a partition. */
export interface LentPartition {
  readonly row: number;
  /** The rest is right as long as the row has this mark. */
  readonly mark: number;
  readonly leaderEpoch: number;
  readonly logStartOffset: number;
  readonly stretch: LentStretch | undefined;
}

/** A part of a log, beginning with the batch that was fetched. */
export interface LentStretch {
  readonly lease: Lease;
  /** As `Stretch.batches`, counted from the offset that was fetched. */
  readonly batches: Int32Array;
  /** Whether all transactions in it are committed, so that it suits consumers of committed ones. */
  readonly isCommitted: boolean;
}
