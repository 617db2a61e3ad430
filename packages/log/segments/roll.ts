// When a new segment begins: the active one would become too large or too old, an index is full, or
// an offset no longer fits into 31 bits beside the base offset.

import { ageOf, type Clock, type WallTime } from "@odradek/base";
import type { Batch } from "@odradek/protocol/records/batch";
import { OFFSET_ENTRY_BYTES } from "./offset_index.ts";
import type { Segment } from "./segment.ts";
import { TIME_ENTRY_BYTES } from "./time_index.ts";

export interface RollConfig {
  readonly segmentBytes: number;
  readonly segmentMs: number;
  /** At most so much earlier, by chance, so that not all partitions roll at once. */
  readonly segmentJitterMs: number;
  /** Of each index. */
  readonly indexBytes: number;
}

const RELATIVE_OFFSET_MAX = 0x7fff_ffff;

/** What is to be written to the segment before, in the same go. */
export interface Ahead {
  readonly batchCount: number;
  readonly sizeBytes: number;
}

const NOTHING: Ahead = { batchCount: 0, sizeBytes: 0 };

export function mustRoll(
  active: Segment,
  batches: readonly Batch[],
  { config, clock, ahead = NOTHING }: {
    readonly config: RollConfig;
    readonly clock: Pick<Clock, "now">;
    readonly ahead?: Ahead | undefined;
  },
): boolean {
  const incoming = batches.reduce((sum, batch) => sum + batch.bytes.length, 0);
  const lastOffset = batches.at(-1)?.lastOffset ?? active.baseOffset;
  if (lastOffset - active.baseOffset > RELATIVE_OFFSET_MAX) return true;
  // By its first batch its age is told.
  if (active.sizeBytes === 0) return ahead.batchCount > 0;
  const { offset, time } = active.entryCounts;
  return active.sizeBytes + ahead.sizeBytes + incoming > config.segmentBytes ||
    ageMs(active, batches, clock) > config.segmentMs - config.segmentJitterMs ||
    (offset + ahead.batchCount + 1) * OFFSET_ENTRY_BYTES > config.indexBytes ||
    // One slot stays free for the entry that the segment gets at its end.
    (time + ahead.batchCount + 2) * TIME_ENTRY_BYTES > config.indexBytes;
}

/** Records may come with old timestamps: their segments are closed no more often than that. */
const OVERDUE_MS = 3_600_000;

/**
 * Whether what is written to should be compacted by now: it must be closed, though nothing comes
 * that does it. `lagMaxMs`: as long as records may stay as they are.
 */
export async function isOverdue(
  active: Segment,
  { lagMaxMs, ...time }: WallTime & { readonly lagMaxMs: number },
): Promise<boolean> {
  if (active.sizeBytes === 0 || lagMaxMs >= Number.MAX_SAFE_INTEGER) return false;
  if (ageOf(active.createdMs, time) <= Math.min(lagMaxMs, OVERDUE_MS)) return false;
  const first = await active.readFirstTimestamp();
  return ageOf(first > 0 ? first : active.createdMs, time) > lagMaxMs;
}

/** By the timestamps of the records, so that a replica rolls where its leader did. */
function ageMs(
  active: Segment,
  batches: readonly Batch[],
  clock: Pick<Clock, "now">,
): number {
  const newest = batches.reduce(
    (most, batch) => Math.max(most, batch.maxTimestamp),
    -1,
  );
  const first = active.firstTimestamp ?? -1;
  return newest >= 0 && first >= 0 ? newest - first : clock.now() - active.createdMs;
}
