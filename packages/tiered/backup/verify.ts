// Checks that the objects of a point exist and are intact, a few seconds at a time. It only reads.

import { type Clock, idKeyOf, type PartitionRef } from "@odradek/base";
import { atMost } from "@odradek/base/async/at_most";
import { intercepted } from "../objects/intercepted.ts";
import { DEFAULT_TUNING } from "../tuning.ts";
import { verifySlice } from "../verify.ts";
import type { DamageExtent, PointVerification, VerifyCursor } from "./contract.ts";
import { type PointPartition, readPartitionManifest } from "./reader.ts";

export interface VerifyPointOptions {
  readonly from: VerifyCursor;
  /** Whether all records are downloaded. Otherwise only indexes and sizes are checked. */
  readonly isDeep: boolean;
  readonly clock: Clock;
}

const SLICE_MS = 2000;
const PROBLEMS_MAX = 100;
/** Small partitions are checked together, since their time is mostly the latency of requests. */
const GROUP = { partitions: 32, bytes: 16 * 2 ** 20 };
const REQUESTS_MAX = 48;

/** Rejects if the store is unavailable. */
export async function verifyPoint(
  partitions: readonly PointPartition[],
  { from, isDeep, clock }: VerifyPointOptions,
): Promise<PointVerification & { readonly damaged: PartitionRef[] }> {
  const deadlineMs = clock.monotonic() + SLICE_MS;
  const total = { segments: 0, bytes: 0, problems: [] as string[], damaged: [] as PartitionRef[] };
  const gate = atMost(REQUESTS_MAX);
  let next = from;
  do {
    const group = groupAt(partitions, next.partition);
    if (group.length === 0) return { ...total, next: null };
    const check = async (partition: PointPartition, i: number) => {
      const objects = intercepted(partition.log.objects, (_, send) => gate(send));
      const result = await verifySlice(
        { ...partition.log, objects },
        {
          readManifest: () => readPartitionManifest(partition),
          fromOffset: i === 0 ? next.offset : 0,
          chunkBytes: DEFAULT_TUNING.chunkBytes,
          sliceMs: group.length > 1 ? Number.POSITIVE_INFINITY : SLICE_MS,
          isDeep,
          clock,
        },
      );
      return { ...result, partition };
    };
    const results = await Promise.all(group.map(check));
    for (const { segments, bytes, problems, partition: checked } of results) {
      const { topic, topicId, partition } = checked;
      total.segments += segments;
      total.bytes += bytes;
      total.problems.push(...problems.map((problem) => `${topic}-${partition}: ${problem}`));
      if (problems.length > 0) total.damaged.push({ topicId, partition });
    }
    // In a group, only too many problems can end a check early.
    const offset = group.length > 1 ? -1 : (results[0]?.nextOffset ?? -1);
    next =
      offset < 0 ? { partition: next.partition + group.length, offset: 0 } : { ...next, offset };
  } while (clock.monotonic() < deadlineMs && total.problems.length < PROBLEMS_MAX);
  return { ...total, next };
}

/** Returns at least one partition, unless there is none at the index. */
function groupAt(partitions: readonly PointPartition[], index: number): PointPartition[] {
  let bytes = 0;
  return partitions
    .slice(index, index + GROUP.partitions)
    .filter(({ sizeBytes }, i) => (bytes += sizeBytes) <= GROUP.bytes || i === 0);
}

/** Finds out which of the damaged partitions of a point the newest point has continued. */
export function damageExtent(
  damaged: readonly PartitionRef[],
  newest: readonly PointPartition[],
  { damagedId, newestId }: { readonly damagedId: number; readonly newestId: number },
): DamageExtent {
  const firstIds = new Map(newest.map((one) => [idKeyOf(one), one.firstPointId]));
  const firstIdOf = (ref: PartitionRef): number => firstIds.get(idKeyOf(ref)) ?? newestId;
  return {
    shared: damaged.filter((ref) => firstIdOf(ref) <= damagedId),
    renewedId: Math.max(...damaged.map(firstIdOf)),
  };
}
