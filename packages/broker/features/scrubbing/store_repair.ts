// Patches damaged batches with their uploaded copies. That needs no other replica, and this one
// stays in the ISR.

import { unlessAborted } from "@odradek/base";
import type { ClosedSegment, DamagedRange, ReadRequest } from "@odradek/log";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import type { RemoteSlice } from "@odradek/tiered/contract";
import type { Replica } from "../../replica/replica.ts";
import { uploadedEndOf } from "../../replica/tiering.ts";
import { patchFrom } from "./repair.ts";

export interface StoreRepair {
  readonly partition: Replica;
  readonly segment: ClosedSegment;
  readonly ranges: readonly DamagedRange[];
  readonly read: (request: ReadRequest) => Promise<RemoteSlice>;
}

const READ_BYTES = 1024 * 1024;

/**
 * Returns what was done, or undefined if the store has no matching copy. Rejects while the store is
 * unavailable: a repair from the leader could empty the replica, which then waits for the store.
 */
export async function repairFromStore(
  repair: StoreRepair,
  stopping: AbortSignal,
): Promise<string | undefined> {
  const { partition, segment, ranges } = repair;
  const uploadedEnd = uploadedEndOf(partition) ?? -1;
  if (ranges.some(({ endOffset }) => endOffset > uploadedEnd)) return undefined;
  const task = (signal: AbortSignal) =>
    patchFrom(segment, ranges, (range) => uploadedBatches(repair, range, signal));
  try {
    const replaced = await partition.log.tasks.run("patch", task, stopping);
    return replaced && `${replaced} from tiered storage`;
  } catch (error) {
    // The storage thread has logged the missing or corrupt object.
    if (error instanceof Refusal && error.error !== "REQUEST_TIMED_OUT") return undefined;
    throw error;
  }
}

/** Ends early at a batch of another lineage, so that the patch does not fit. */
async function* uploadedBatches(
  repair: StoreRepair,
  { offset, endOffset }: DamagedRange,
  signal: AbortSignal,
): AsyncGenerator<Batch> {
  const { log } = repair.partition;
  for (let next = Math.max(offset, log.logStartOffset); next < endOffset && log.tier;) {
    const { bytes, nextOffset } = await unlessAborted(copyAt(repair, next, endOffset), signal);
    for (const batch of readBatches(bytes)) {
      const { leaderEpoch, lastOffset } = batch;
      if (leaderEpoch >= 0 && leaderEpoch !== log.epochs.epochAt(lastOffset)) return;
      yield batch;
    }
    next = nextOffset;
  }
}

async function copyAt({ read }: StoreRepair, offset: number, upTo: number) {
  const request = { offset, upTo, bytesMax: READ_BYTES, minOneBatch: true };
  const { lease, nextOffset } = await read(request);
  const bytes = new Uint8Array(lease?.bytes ?? []);
  lease?.release();
  return { bytes, nextOffset };
}
