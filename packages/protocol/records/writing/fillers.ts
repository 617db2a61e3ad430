// Empty batches, like those that compaction leaves, which move the end offset of a copied log.

import {
  Batch,
  BATCH_HEADER_BYTES,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  writeHeader,
} from "../batch.ts";

/** Recovery takes a gap between segments for a lost write, so a gap must fit into one. */
export const GAP_MAX = 2 ** 30;

const FILLER = {
  codec: 0,
  timestampType: "CreateTime",
  isTransactional: false,
  isControl: false,
  baseTimestamp: NO_TIMESTAMP,
  maxTimestamp: NO_TIMESTAMP,
  producerId: NO_PRODUCER_ID,
  producerEpoch: -1,
  baseSequence: NO_SEQUENCE,
  lastOffsetDelta: 0,
  recordCount: 0,
} as const;

/** The batches that move a log end offset from `from` to `to`. */
export function* fillerBatches(from: number, to: number, leaderEpoch: number): Generator<Batch> {
  for (let endOffset = from; endOffset < to;) {
    endOffset = Math.min(to, endOffset + GAP_MAX);
    const bytes = new Uint8Array(BATCH_HEADER_BYTES);
    writeHeader(bytes, { ...FILLER, baseOffset: endOffset - 1, leaderEpoch });
    yield new Batch(bytes);
  }
}

export function isFiller(batch: Batch): boolean {
  return batch.maxTimestamp === NO_TIMESTAMP && batch.recordCount === 0;
}
