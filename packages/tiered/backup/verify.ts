// Checks that the objects of a point exist and are intact, a few seconds at a time. It only reads.

import type { Clock } from "@odradek/base";
import { DEFAULT_TUNING } from "../tuning.ts";
import { verifySlice } from "../verify.ts";
import type { PointVerification, VerifyCursor } from "./contract.ts";
import { type PointPartition, readPartitionManifest } from "./reader.ts";

export interface VerifyPointOptions {
  readonly from: VerifyCursor;
  /** Whether all records are downloaded. Otherwise only indexes and sizes are checked. */
  readonly isDeep: boolean;
  readonly clock: Clock;
}

const SLICE_MS = 2000;
const PROBLEMS_MAX = 100;

/** Rejects if the store is unavailable. */
export async function verifyPoint(
  partitions: readonly PointPartition[],
  { from, isDeep, clock }: VerifyPointOptions,
): Promise<PointVerification> {
  const deadlineMs = clock.monotonic() + SLICE_MS;
  const total = { segments: 0, bytes: 0, problems: [] as string[] };
  let next = from;
  do {
    const partition = partitions[next.partition];
    if (partition === undefined) return { ...total, next: null };
    const { segments, bytes, problems, nextOffset } = await verifySlice(partition.log, {
      readManifest: () => readPartitionManifest(partition),
      fromOffset: next.offset,
      chunkBytes: DEFAULT_TUNING.chunkBytes,
      isDeep,
      clock,
    });
    total.segments += segments;
    total.bytes += bytes;
    const name = `${partition.topic}-${partition.partition}`;
    total.problems.push(...problems.map((problem) => `${name}: ${problem}`));
    const isFinished = nextOffset < 0;
    next = { partition: next.partition + (isFinished ? 1 : 0), offset: Math.max(0, nextOffset) };
  } while (clock.monotonic() < deadlineMs && total.problems.length < PROBLEMS_MAX);
  return { ...total, next };
}
