// Turns a partition's backed-up batches into the appends of its copy. The result depends only on
// the backup, so a restore can resume at the log end offset of any replica.

import {
  type Batch,
  BATCH_HEADER_BYTES,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  readBatches,
  writeHeader,
} from "@odradek/protocol/records/batch";
import type { BackedUpPartition } from "@odradek/protocol/schemas/backup";

export interface CopyAppend {
  readonly records: Uint8Array;
  /** The log end offset afterwards. */
  readonly endOffset: number;
}

export interface AppendOptions
  extends Pick<BackedUpPartition, "startOffset" | "endOffset" | "leaderEpoch"> {
  /** The log end offset of the copy. */
  readonly fromOffset: number;
  /**
   * Whether producer ids are moved to a range that no cluster issues. A running producer would
   * otherwise find its own id in a topic that is new to it, and lose a batch as a duplicate.
   */
  readonly retiresProducers: boolean;
}

export const RETIRED_PRODUCER_IDS = 2 ** 52;
/** A copy begins at offset 0, and a gap must fit into the 31-bit offsets of a segment. */
const GAP_MAX = 2 ** 30;

export async function* appendsOf(
  chunks: AsyncIterable<Uint8Array>,
  { startOffset, endOffset, leaderEpoch, fromOffset, retiresProducers }: AppendOptions,
): AsyncGenerator<CopyAppend> {
  let next = fromOffset;
  for await (const chunk of chunks) {
    // The bytes [first, end) of the chunk are not yielded yet.
    let [first, end] = [0, 0];
    for (const batch of readBatches(chunk)) {
      const { nextOffset } = batch;
      if (nextOffset <= Math.max(fromOffset, startOffset)) {
        first = end += batch.bytes.length;
        continue;
      }
      if (nextOffset - next > GAP_MAX) {
        if (first < end) yield { records: chunk.subarray(first, end), endOffset: next };
        first = end;
        const { baseOffset } = batch;
        yield* fillers(next, baseOffset - ((baseOffset - next) % GAP_MAX), batch.leaderEpoch);
      }
      if (retiresProducers) retireProducer(batch);
      end += batch.bytes.length;
      next = nextOffset;
    }
    if (first < end) yield { records: chunk.subarray(first, end), endOffset: next };
  }
  yield* fillers(next, endOffset, leaderEpoch);
}

function retireProducer(batch: Batch): void {
  const { producerId } = batch;
  if (producerId < 0 || producerId >= RETIRED_PRODUCER_IDS) return;
  batch.setProducerId(producerId + RETIRED_PRODUCER_IDS);
  batch.updateCrc();
}

/** Empty batches, like those that compaction leaves, which move the log end offset to `to`. */
function* fillers(from: number, to: number, leaderEpoch: number): Generator<CopyAppend> {
  for (let endOffset = from; endOffset < to; ) {
    endOffset = Math.min(to, endOffset + GAP_MAX);
    const records = new Uint8Array(BATCH_HEADER_BYTES);
    writeHeader(records, { ...EMPTY_BATCH, baseOffset: endOffset - 1, leaderEpoch });
    yield { records, endOffset };
  }
}

const EMPTY_BATCH = {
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
