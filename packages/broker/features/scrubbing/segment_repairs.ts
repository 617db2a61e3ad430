// Acts on the damage that a verification has found. Indexes are rebuilt from the replica's own
// batches while it keeps serving, and uploaded batches are restored from tiered storage. For other
// batches the replica leaves the ISR, and `repair.ts` uses the leader's copy, so the only in-sync
// replica keeps them.

import { Fault, type Jobs, type NodeId } from "@odradek/base";
import type { ClosedSegment, DamagedRange, ReadRequest, SegmentDamage } from "@odradek/log";
import type { ClusterImage } from "@odradek/metadata";
import type { Partitions } from "../../partitions/partitions.ts";
import { scratchVolumeOf } from "../../directories/free_space.ts";
import type { Replica } from "../../replica/replica.ts";
import { LeaderLink, type LeaderOptions } from "../../replication/leader.ts";
import { LeaderCopy } from "./leader_copy.ts";
import { repairFromLeader } from "./repair.ts";
import { repairFromStore } from "./store_repair.ts";

export interface SegmentRepairOptions extends LeaderOptions {
  readonly partitions: Partitions;
  readonly jobs: Jobs;
  /** Returns the newest metadata. */
  readonly image: () => ClusterImage;
  /** The name of the inter-broker listener. */
  readonly listener: string | undefined;
}

export interface FoundDamage {
  readonly partition: Replica;
  readonly segment: ClosedSegment;
  readonly damage: SegmentDamage;
}

const RANGES_NAMED_MAX = 3;

export function describeDamage(damage: SegmentDamage): string {
  if (damage.kind === "unreadable") return damage.cause;
  if (damage.kind === "indexes") {
    return `the batches do not match ${damage.suffixes.map((one) => `.${one}`).join(" and ")}`;
  }
  const named = damage.ranges
    .slice(0, RANGES_NAMED_MAX)
    .map(
      ({ position, offset, endOffset }) => `byte ${position} (offsets ${offset}-${endOffset - 1})`,
    );
  const more = damage.ranges.length > RANGES_NAMED_MAX ? ", …" : "";
  return `invalid batches at ${named.join(", ")}${more}`;
}

/** Returns what was done, for the log. Rejects with a Fault or a Refusal that says why not. */
export async function repairSegment(
  found: FoundDamage,
  options: SegmentRepairOptions,
  signal: AbortSignal,
): Promise<string> {
  const { partition, segment, damage } = found;
  const { partitions, jobs } = options;
  if (damage.kind === "indexes") {
    const volume = scratchVolumeOf(partition.directory);
    const isRebuilt = await segment.rebuildIndexes(damage.suffixes, { jobs, signal, volume });
    return isRebuilt ? "rebuilt its indexes" : "the segment has since been removed";
  }
  const ranges = damage.kind === "records" ? damage.ranges : undefined;
  if (ranges !== undefined && partition.log.tier !== undefined) {
    const { remote } = partitions.reader;
    const read = (request: ReadRequest) => remote.lookUp(partition, request);
    const repaired = await repairFromStore({ partition, segment, ranges, read }, signal);
    if (repaired !== undefined) return repaired;
  }
  if (!partition.isInSyncElsewhere) {
    const remedy =
      "start the other replicas if there are any, stop this broker and restore the " +
      "file from a backup, or delete all records through the damage with odradek delete-records";
    throw new Fault("corrupt", `No other replica is in sync: ${remedy}`);
  }
  const cause = `segment ${segment.baseOffset} is damaged`;
  if (!(await partitions.offline.takeOffline(partition, cause))) {
    const needs = "an active controller, and min.insync.replicas other replicas in sync";
    throw new Fault("in use", `The replica cannot leave the ISR, which needs ${needs}`);
  }
  try {
    const task = (cancelled: AbortSignal): Promise<string> =>
      repairOffline({ partition, segment, ranges }, options, cancelled);
    return await partition.log.tasks.run("repair", task, signal);
  } finally {
    partitions.offline.reopen(partition);
  }
}

async function repairOffline(
  found: Omit<FoundDamage, "damage"> & { readonly ranges: readonly DamagedRange[] | undefined },
  options: SegmentRepairOptions,
  signal: AbortSignal,
): Promise<string> {
  const { partition, segment, ranges } = found;
  const { image, listener, clock } = options;
  const { topics, brokers } = image();
  const placed = topics.get(partition.topicId)?.partitions[partition.partition];
  const { leader = -1, leaderEpoch = -1 } = placed ?? {};
  const address = brokers.get(leader as NodeId)?.endpoints.find(({ name }) => name === listener);
  if (address === undefined) {
    throw new Fault("network", `Leader ${leader} has no registered inter-broker endpoint`);
  }
  const link = await LeaderLink.reach(options, { ...address, id: leader }, signal);
  const close = (): void => link.destroy();
  signal.addEventListener("abort", close);
  try {
    const copy = new LeaderCopy({ link, followed: { partition, leaderEpoch }, clock, signal });
    const { log, highWatermark } = partition;
    return await repairFromLeader({ log, highWatermark, segment, ranges }, copy);
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
}
