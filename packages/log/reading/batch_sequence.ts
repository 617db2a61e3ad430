// Checks the header fields that the CRC does not cover, the base offset and the leader epoch, by
// the neighbouring batches. The rules are those of `scrub/verify_job.ts`, so that the scrubber
// finds and repairs what a fetch rejects.

import type { BatchHeaders } from "@odradek/protocol/records/batch";
import type { LeaderEpochs } from "../epochs.ts";
import type { Boundary } from "./trusted_bytes.ts";

export interface SequenceOptions {
  readonly epochs: LeaderEpochs;
  /** The end offset of the segment. */
  readonly endOffset: number;
  /** Whether the start's offset is known to be the end of the previous batch. */
  readonly isExact: boolean;
}

const NO_EPOCH = -1;

export class BatchSequence {
  readonly #options: SequenceOptions;
  /** The end of the last batch that was added. */
  #position: number;
  #offset: number;
  #epoch = NO_EPOCH;
  #isExact: boolean;
  /** The start of the last batch, if only its successor can confirm it. */
  #unconfirmed: Boundary | undefined;
  /** That batch's epoch differs from the checkpoint, so its successor must have it too. */
  #isEpochSuspect = false;

  constructor(start: Boundary, options: SequenceOptions) {
    this.#options = options;
    this.#position = start.position;
    this.#offset = start.offset;
    this.#isExact = options.isExact;
  }

  /** The end of the batches that are known to be in place. */
  get end(): Boundary {
    return this.#unconfirmed ?? { position: this.#position, offset: this.#offset };
  }

  get needsSuccessor(): boolean {
    return this.#unconfirmed !== undefined;
  }

  /** Adds the next batch. Returns false if it is out of place, or shows that the last one is. */
  add(headers: BatchHeaders, at: number): boolean {
    if (!this.confirm(headers, at)) return false;
    // The header of a message of format 0 or 1 has only its last offset, and no epoch.
    const isMessage = headers.isMessage(at);
    const baseOffset = headers.baseOffset(at);
    const lastOffset = isMessage ? baseOffset : headers.lastOffset(at);
    const epoch = isMessage ? NO_EPOCH : headers.leaderEpoch(at);
    if (lastOffset < baseOffset || lastOffset >= this.#options.endOffset) return false;
    if (epoch !== this.#epoch && epoch !== NO_EPOCH) {
      const expected = this.#options.epochs.epochAt(baseOffset);
      this.#isEpochSuspect = expected >= 0 && epoch !== expected;
    }
    // A raised base offset looks like a compaction gap.
    const isCertain = this.#isExact && baseOffset === this.#offset && !this.#isEpochSuspect;
    if (!isCertain) this.#unconfirmed = this.end;
    this.#position += headers.sizeBytes(at);
    this.#offset = lastOffset + 1;
    this.#epoch = epoch;
    this.#isExact = true;
    return true;
  }

  /** Checks the last batch against the header of its successor, without adding that. */
  confirm(headers: BatchHeaders, at: number): boolean {
    if (headers.baseOffset(at) < this.#offset) return false;
    if (this.#isEpochSuspect && headers.leaderEpoch(at) !== this.#epoch) return false;
    this.#isEpochSuspect = false;
    this.#unconfirmed = undefined;
    return true;
  }

  /** The last batch has no successor with a valid header. */
  confirmAlone(): void {
    if (!this.#isEpochSuspect) this.#unconfirmed = undefined;
  }
}
