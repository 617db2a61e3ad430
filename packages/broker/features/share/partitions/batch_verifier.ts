// Checks the CRC of local batches before a share group acquires their records. A consumer rejects
// a corrupt batch or fails on it, so the group would drop records that other replicas still have.

import { Fault } from "@odradek/base";
import type { BatchList, ListedBatch } from "@odradek/log";
import { batchBytes, batchOf } from "@odradek/protocol/records/batch";
import type { AcquiredRange } from "./state/acquisition.ts";

/** Limits the time for which one fetch blocks the reactor. A first batch may be larger. */
const VERIFIED_BYTES_MAX = 8 * 1024 * 1024;

/** One for each loaded share partition. */
export class BatchVerifier {
  /** The base offset of the batch verified last. Members often take it in many small parts. */
  #verifiedOffset = -1;

  /**
   * Returns the first offset that is corrupt or beyond the byte limit; undefined if there is none.
   * `ranges` are ascending and not empty. Throws Fault "corrupt" if the first batch is corrupt.
   * Call it in `withBatches`, which repeats it if the bytes are not in the page cache.
   */
  findLimit(batches: BatchList, ranges: readonly AcquiredRange[]): number | undefined {
    const { firstOffset } = ranges[0] as AcquiredRange;
    const listed = batches.between(firstOffset, (ranges.at(-1) as AcquiredRange).lastOffset);
    const isKnown =
      listed[0]?.firstOffset === this.#verifiedOffset &&
      ranges.every(({ deliveryCount }) => deliveryCount === 1);
    const unverified = isKnown ? listed.slice(1) : listed;
    const [first] = unverified;
    if (first === undefined) return undefined;
    const endOf = (batch: ListedBatch): number => batch.position + batch.sizeBytes - first.position;
    const last = unverified.findLast((batch) => endOf(batch) <= VERIFIED_BYTES_MAX) ?? first;
    const bytes = batches.copy({ ...first, sizeBytes: endOf(last) });
    for (const batch of unverified) {
      const end = endOf(batch);
      if (end > bytes.length || !isIntact(bytes.subarray(end - batch.sizeBytes, end))) {
        if (batch.firstOffset > firstOffset) return batch.firstOffset;
        throw new Fault("corrupt", `The batch at offset ${batch.firstOffset} is corrupt`);
      }
      this.#verifiedOffset = batch.firstOffset;
    }
    return undefined;
  }
}

/** The CRC does not cover the magic byte. */
function isIntact(bytes: Uint8Array): boolean {
  return batchBytes(bytes) === bytes.length && batchOf(bytes).isCrcValid();
}
