// Turns a partition's backed-up batches into the appends of its copy. The result depends only on
// the backup, so a restore can resume at the log end offset of any replica.

import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { fillerBatches, GAP_MAX } from "@odradek/protocol/records/writing/fillers";
import type { BackedUpPartition } from "@odradek/protocol/schemas/backup";
import { abortLateCommit, type CutTimes } from "./transactions.ts";

export interface CopyAppend {
  readonly records: Uint8Array;
  /** The log end offset afterwards. */
  readonly endOffset: number;
}

export interface AppendOptions
  extends Pick<BackedUpPartition, "startOffset" | "endOffset" | "leaderEpoch" | "cutRange"> {
  readonly cutTimes: CutTimes;
  /** The log end offset of the copy. */
  readonly fromOffset: number;
  /**
   * Whether producer ids are moved to a range that no cluster issues. A running producer would
   * otherwise find its own id in a topic that is new to it, and lose a batch as a duplicate.
   */
  readonly retiresProducers: boolean;
}

export const RETIRED_PRODUCER_IDS = 2 ** 52;

export async function* appendsOf(
  chunks: AsyncIterable<Uint8Array>,
  options: AppendOptions,
): AsyncGenerator<CopyAppend> {
  const { startOffset, endOffset, leaderEpoch, fromOffset, retiresProducers } = options;
  let next = fromOffset;
  let isCut = false;
  for await (const chunk of chunks) {
    // The bytes [first, end) of the chunk are not yielded yet.
    let [first, end] = [0, 0];
    for (const batch of readBatches(chunk)) {
      const { nextOffset } = batch;
      isCut = nextOffset > endOffset;
      if (isCut) break;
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
      abortLateCommit(batch, options);
      if (retiresProducers) retireProducer(batch);
      end += batch.bytes.length;
      next = nextOffset;
    }
    if (first < end) yield { records: chunk.subarray(first, end), endOffset: next };
    if (isCut) break;
  }
  yield* fillers(next, endOffset, leaderEpoch);
}

function retireProducer(batch: Batch): void {
  const { producerId } = batch;
  if (producerId < 0 || producerId >= RETIRED_PRODUCER_IDS) return;
  batch.setProducerId(producerId + RETIRED_PRODUCER_IDS);
  batch.updateCrc();
}

function* fillers(from: number, to: number, leaderEpoch: number): Generator<CopyAppend> {
  for (const { bytes, nextOffset } of fillerBatches(from, to, leaderEpoch)) {
    yield { records: bytes, endOffset: nextOffset };
  }
}
