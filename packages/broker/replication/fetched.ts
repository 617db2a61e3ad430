// Appends fetched batches to a follower's log, unchanged. Checks first that they are whole and go
// on where the log ends. Also truncates the log where it differs from the leader's.

import { Fault } from "@odradek/base";
import { type PartitionLog, truncationFor } from "@odradek/log";
import { pin } from "@odradek/network/incoming/spare_buffers";
import { type Batch, MAGIC, readBatches } from "@odradek/protocol/records/batch";
import {
  claimSpace,
  fullVolumeFault,
  isExhausted,
  isFullFor,
} from "../partitions/writing/free_space.ts";
import { isAppendSlow, whenStaged } from "../partitions/writing/staging.ts";
import type { Partition } from "../partitions/partition.ts";
import { adoptLeaderOffsets } from "./leader_offsets.ts";

export interface FetchedRecords {
  /** The offset that the follower asked for. */
  readonly fetchOffset: number;
  readonly leaderEpoch: number;
  readonly records: Uint8Array;
  /** The high watermark of the leader. */
  readonly highWatermark: number;
  readonly logStartOffset: number;
}

/**
 * Returns undefined if there is nothing to wait for. Fault "corrupt" if the records are damaged,
 * "disk" or "disk full" if they cannot be written.
 */
export function takeFetched(
  partition: Partition,
  fetched: FetchedRecords,
): Promise<void> | undefined {
  const { leaderEpoch } = fetched;
  const stored = fetched.records.length > 0 ? store(partition, fetched) : undefined;
  partition.traffic.replicationBytesIn += fetched.records.length;
  if (stored !== undefined) {
    return stored.then(() => adoptLeaderOffsets(partition, leaderEpoch, fetched));
  }
  adoptLeaderOffsets(partition, leaderEpoch, fetched);
  return undefined;
}

function store(partition: Partition, fetched: FetchedRecords): Promise<void> | undefined {
  const { leaderEpoch, fetchOffset } = fetched;
  const batches = checkedBatches(partition, fetched);
  const { directory } = partition;
  if (!claimSpace(directory, fetched.records.length) && !mayUseReserve(partition, batches)) {
    // Retention and DeleteRecords free space only below the offsets that the leader reports.
    partition.followLeader(leaderEpoch, fetched);
    throw fullVolumeFault(directory);
  }
  return partition.asFollower(leaderEpoch, (log) => {
    // What was cut meanwhile is fetched again from where the log ends now.
    if (log.endOffset !== fetchOffset) return undefined;
    const goesOn = batches[0] !== undefined && batches[0].baseOffset >= fetchOffset;
    if (!goesOn || log.mustRoll(batches)) {
      return appendAll(log, batches, () => partition.isFollowerIn(leaderEpoch));
    }
    if (isAppendSlow(log, fetched.records.length)) {
      return stageAndAppend(partition, fetched, batches);
    }
    log.append(batches);
    return undefined;
  });
}

async function stageAndAppend(
  partition: Partition,
  { records, leaderEpoch }: FetchedRecords,
  batches: readonly Batch[],
): Promise<void> {
  const { log } = partition;
  // The fetcher keeps the response until this settles, but a write to a hung disk outlasts that.
  const release = pin(records);
  await whenStaged(log, batches, () => {
    if (partition.isFollowerIn(leaderEpoch)) log.append(batches);
  });
  release?.();
}

/** Internal topics and transaction markers may use the reserve of a full volume. */
function mayUseReserve({ directory, topic }: Partition, batches: readonly Batch[]): boolean {
  if (!isFullFor(directory, topic)) return true;
  return !isExhausted(directory) && batches.every((batch) => batch.isControl);
}

/** Returns the whole batches. An incomplete last one is fetched again. */
function checkedBatches(
  { topic, partition }: Partition,
  { records, fetchOffset, leaderEpoch }: FetchedRecords,
): Batch[] {
  const batches = [...readBatches(records)];
  let next = 0;
  for (const [i, batch] of batches.entries()) {
    const isBehind = batch.isFrom(next) && (i > 0 || batch.nextOffset > fetchOffset);
    const isSound = batch.magic <= MAGIC && batch.isCrcValid();
    if (!isBehind || !isSound || batch.leaderEpoch > leaderEpoch) {
      const place = `batch ${batch.headerOffset} of ${topic}-${partition}`;
      throw new Fault("corrupt", `Invalid ${place} from the leader at fetch offset ${fetchOffset}`);
    }
    next = batch.nextOffset;
  }
  return batches;
}

/** Starts an empty log with the leader's first batch, even if the leader's log starts within it. */
async function startWithin(log: PartitionLog, [first]: readonly Batch[]): Promise<void> {
  if (first === undefined || first.baseOffset >= log.endOffset) return;
  if (log.localStartOffset < log.endOffset) {
    const place = `${first.baseOffset} for "${log.directory}"`;
    throw new Fault(
      "corrupt",
      `The leader sent batch ${place}, below its end offset ${log.endOffset}`,
    );
  }
  await log.truncateFully(first.baseOffset);
}

/** Appends batches that need a new segment or another log start first. */
export async function appendAll(
  log: PartitionLog,
  batches: readonly Batch[],
  mayGoOn: () => boolean,
): Promise<void> {
  await startWithin(log, batches);
  for (const batch of batches) {
    // A gap in the leader's log goes inside the new segment if it fits. Between segments, recovery
    // would take it for a lost write if the topic is no longer compacted.
    if (log.mustRoll([batch])) await log.roll();
    if (log.mustRoll([batch])) await log.roll(batch.baseOffset);
    // This broker may have become the leader meanwhile.
    if (!mayGoOn()) return;
    log.append([batch]);
  }
}

/** Truncates the log to where it differs from the leader's. `leader`: the end of an epoch there. */
export async function cutDiverging(
  partition: Partition,
  leaderEpoch: number,
  leader: { readonly epoch: number; readonly endOffset: number },
): Promise<void> {
  const { offset } = truncationFor(leader, partition.log);
  await partition.truncateTo(offset, leaderEpoch);
}
