// Recovers the leader epochs of consecutive remote segments from their batches. Epochs ascend, so
// it reads the first and last block of a segment, and bisects only where they differ.

import type { EpochEntry } from "@odradek/log";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { dataKey } from "../format/keys.ts";
import type { SegmentEntry } from "../format/manifest.ts";
import { readIndex, type StoredLog } from "../format/stored_log.ts";
import { getBytes } from "../objects/objects.ts";

export class EpochScan {
  epochs: EpochEntry[] = [];
  readonly #log: StoredLog;
  #nextOffset = 0;

  constructor(log: StoredLog) {
    this.#log = log;
  }

  /** Returns the segment with its `firstTimestamp`. */
  async add(segment: SegmentEntry): Promise<SegmentEntry> {
    const index = await readIndex(this.#log, segment);
    if (index.blockCount === 0) return segment;
    const key = dataKey(this.#log.prefix, segment.name, "log");
    const read = async (block: number): Promise<Batch[]> => {
      const span = { first: block, end: block + 1 };
      const range = { position: index.position(block), length: index.bytesOf(span) };
      const bytes = await getBytes(this.#log.objects, key, range);
      if (index.findCorrupt(span, bytes) !== undefined) throw index.corruptBlock(key, block);
      return [...readBatches(bytes)];
    };
    // Adds the blocks (after, last].
    const scan = async (after: number, last: number): Promise<void> => {
      const batches = await read(last);
      if (last - after === 1 || batches[0]?.leaderEpoch === this.#latest)
        return this.#note(batches);
      const middle = (after + last) >>> 1;
      await scan(after, middle);
      await scan(middle, last);
    };
    const first = await read(0);
    this.#note(first);
    if (index.blockCount > 1) await scan(0, index.blockCount - 1);
    return { ...segment, firstTimestamp: first[0]?.maxTimestamp ?? -1 };
  }

  get #latest(): number {
    return this.epochs.at(-1)?.epoch ?? -1;
  }

  #note(batches: readonly Batch[]): void {
    for (const batch of batches) {
      if (batch.leaderEpoch > this.#latest) {
        // Compaction has hidden where the epoch began. A wrong offset would count as a divergence.
        if (batch.baseOffset > this.#nextOffset) this.epochs = [];
        this.epochs.push({ epoch: batch.leaderEpoch, startOffset: batch.baseOffset });
      }
      this.#nextOffset = batch.nextOffset;
    }
  }
}
