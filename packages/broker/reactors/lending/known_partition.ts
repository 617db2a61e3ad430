// What this reactor knows of a partition that another one owns: enough to answer fetches of
// consumers who find nothing new, or who read what was lent.

import type { FetchTerms } from "../../replica/reading/fetch.ts";
import type { ReadableEnds, LentPartition } from "../../partitions/serving/lent.ts";
import type { FetchAnswer, FetchCall } from "../../partitions/service.ts";
import type { BorrowedStretch, StretchPart, StretchWish } from "./borrowed_stretch.ts";
import type { EndsReader } from "./ends_board.ts";

/** What the calls of a fetch that have no answer yet may still use. */
export interface RemainingBytes {
  bytesLeft: number;
  minOneBatch: boolean;
}

/** Clients may read the same partition at different places. */
const STRETCHES_MAX = 4;
const NOTHING: StretchPart = { lease: undefined, sizeBytes: 0 };

export class KnownPartition {
  readonly #board: EndsReader;
  readonly #lent: LentPartition;
  readonly #ends = { highWatermark: 0, lastStableOffset: 0 };
  /** The newest first. */
  #stretches: BorrowedStretch[] = [];
  /** When its ends were last right, in monotonic ms. */
  refreshedMs = 0;

  constructor(board: EndsReader, lent: LentPartition) {
    this.#board = board;
    this.#lent = lent;
  }

  /** The owner has told its ends. */
  renew({ highWatermark, lastStableOffset }: ReadableEnds, nowMs: number): void {
    this.#ends.highWatermark = highWatermark;
    this.#ends.lastStableOffset = lastStableOffset;
    this.refreshedMs = nowMs;
  }

  get hasStretches(): boolean {
    return this.#stretches.length > 0;
  }

  /** False: the owner has told something else since. */
  get isCurrent(): boolean {
    return this.#board.has(this.#lent.row, this.#lent.mark);
  }

  /** Whether it is the same leadership that another answer speaks of. */
  isOf({ row, mark }: LentPartition): boolean {
    return this.#lent.row === row && this.#lent.mark === mark;
  }

  borrow(stretch: BorrowedStretch): void {
    this.#stretches.unshift(stretch);
    if (this.#stretches.length > STRETCHES_MAX) this.#stretches.pop()?.end();
  }

  /** Answers as `fetchFrom` does at the owner. Returns undefined if the owner has to be asked. */
  answer(call: FetchCall, terms: FetchTerms, left: RemainingBytes): FetchAnswer | undefined {
    const { row, mark, leaderEpoch, logStartOffset } = this.#lent;
    const { fetchOffset: offset } = call;
    const isSameEpoch = call.leaderEpoch < 0 || call.leaderEpoch === leaderEpoch;
    if (!isSameEpoch || call.lastFetchedEpoch >= 0 || offset < logStartOffset) return undefined;
    if (!this.#board.refresh(row, mark, this.#ends)) return undefined;
    const { highWatermark, lastStableOffset } = this.#ends;
    const bound = terms.isReadCommitted ? lastStableOffset : highWatermark;
    const bytesMax = Math.min(call.bytesMax, left.bytesLeft);
    // The owner refuses these.
    if (offset > highWatermark || bytesMax < 0) return undefined;
    const wish = { offset, bytesMax, minOneBatch: left.minOneBatch, bound };
    const part = offset >= bound ? NOTHING : this.#read(wish, terms);
    if (part === undefined) return undefined;
    return {
      highWatermark,
      lastStableOffset,
      logStartOffset,
      lease: part.lease,
      sizeBytes: part.sizeBytes,
      aborted: terms.isReadCommitted ? [] : undefined,
      diverging: undefined,
    };
  }

  #read(wish: StretchWish, { isReadCommitted }: FetchTerms): StretchPart | undefined {
    for (const stretch of this.#stretches) {
      if (isReadCommitted && !stretch.isCommitted) continue;
      const part = stretch.read(wish);
      if (part !== undefined) return part;
    }
    return undefined;
  }

  /** Gives back what was lent before a time. */
  giveBack(beforeMs = Number.POSITIVE_INFINITY): void {
    this.#stretches = this.#stretches.filter((stretch) => {
      const stays = stretch.lentMs >= beforeMs && !stretch.isOver;
      if (!stays) stretch.end();
      return stays;
    });
  }
}
