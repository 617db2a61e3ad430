// Checks the CRC of local batches before a share group acquires their records. A consumer rejects
// a corrupt batch or fails on it, so the group would drop records that other replicas still have.

import { Fault } from "@odradek/base";
import type { BatchList, ListedBatch } from "@odradek/log";
import { batchOf } from "@odradek/protocol/records/batch";
import type { OffsetSpan } from "./state/ranges.ts";

/** Limits the time for which one fetch blocks the reactor. A first batch may be larger. */
const VERIFIED_BYTES_MAX = 8 * 1024 * 1024;

/** One for each loaded share partition. */
export class BatchVerifier {
  readonly #damaged: (offset: number) => void;
  /** The base offset of the batch verified last. Members often take it in many small parts. */
  #verifiedOffset = -1;
  #reportedOffset = -1;

  /** `damaged` is called once for repeated reads of the same corrupt batch. */
  constructor(damaged: (offset: number) => void) {
    this.#damaged = damaged;
  }

  /**
   * The last offset of the span that may be delivered now. Throws Fault "corrupt" if the span's
   * first batch is. This is a lookup (`cold.ts`).
   */
  lastIntactOffset(batches: BatchList, { firstOffset, lastOffset }: OffsetSpan): number {
    const listed = batches.between(firstOffset, lastOffset);
    const unverified = listed[0]?.firstOffset === this.#verifiedOffset ? listed.slice(1) : listed;
    const [first] = unverified;
    if (first === undefined) return lastOffset;
    const endOf = (batch: ListedBatch): number => batch.position + batch.sizeBytes - first.position;
    const last = unverified.findLast((batch) => endOf(batch) <= VERIFIED_BYTES_MAX) ?? first;
    const bytes = batches.copy({ ...first, sizeBytes: endOf(last) });
    for (const batch of unverified) {
      const end = endOf(batch);
      if (end > bytes.length || !batchOf(bytes.subarray(end - batch.sizeBytes, end)).isCrcValid()) {
        if (batch.firstOffset > firstOffset) return batch.firstOffset - 1;
        throw this.#report(batch.firstOffset);
      }
      this.#verifiedOffset = batch.firstOffset;
    }
    return lastOffset;
  }

  #report(offset: number): Fault {
    if (offset !== this.#reportedOffset) this.#damaged(offset);
    this.#reportedOffset = offset;
    return new Fault("corrupt", `The batch at offset ${offset} fails its CRC`);
  }
}
