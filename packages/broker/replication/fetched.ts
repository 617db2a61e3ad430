// Appends fetched batches to a follower's log, unchanged. Checks first that they are whole and go
// on where the log ends. Also truncates the log where it differs from the leader's.

import { Fault } from "@odradek/base";
import { truncationFor } from "@odradek/log";
import { pin } from "@odradek/network/incoming/spare_buffers";
import { type Batch, batchAt, MAGIC } from "@odradek/protocol/records/batch";
import {
  claimSpace,
  fullVolumeFault,
  isExhausted,
  isFullFor,
} from "../directories/free_space.ts";
import type { Replica } from "../replica/replica.ts";
import { appendAll, restartWithin } from "../replica/writing/copied_batches.ts";
import { asFollower, truncateTo } from "../replica/writing/copy.ts";
import { isAppendSlow, whenStaged } from "../replica/writing/staging.ts";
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
  partition: Replica,
  fetched: FetchedRecords,
): Promise<void> | undefined {
  const { leaderEpoch } = fetched;
  const stored = fetched.records.length > 0 ? store(partition, fetched) : undefined;
  partition.traffic.replicationBytesIn += fetched.records.length;
  if (stored === undefined) return adoptLeaderOffsets(partition, leaderEpoch, fetched);
  return stored.then(() => adoptLeaderOffsets(partition, leaderEpoch, fetched));
}

function store(partition: Replica, fetched: FetchedRecords): Promise<void> | undefined {
  const { leaderEpoch, fetchOffset } = fetched;
  const batches = checkedBatches(partition, fetched);
  const { directory } = partition;
  if (!claimSpace(directory, fetched.records.length) && !mayUseReserve(partition, batches)) {
    // Retention and DeleteRecords free space only below the offsets that the leader reports.
    partition.followLeader(leaderEpoch, fetched);
    throw fullVolumeFault(directory);
  }
  return asFollower(partition, leaderEpoch, (log) => {
    // What was cut meanwhile is fetched again from where the log ends now.
    if (log.endOffset !== fetchOffset) return undefined;
    const [first] = batches;
    if (first === undefined) return undefined;
    if (first.baseOffset < fetchOffset) {
      return restartWithin(partition, batches, () => partition.isFollowerIn(leaderEpoch));
    }
    if (log.mustRoll(batches)) {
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
  partition: Replica,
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
function mayUseReserve({ directory, topic }: Replica, batches: readonly Batch[]): boolean {
  if (!isFullFor(directory, topic)) return true;
  return !isExhausted(directory) && batches.every((batch) => batch.isControl);
}

/** Returns the whole batches. An incomplete last one is fetched again. */
function checkedBatches(
  { topic, partition }: Replica,
  { records, fetchOffset, leaderEpoch }: FetchedRecords,
): Batch[] {
  const batches: Batch[] = [];
  let next = 0;
  let at = 0;
  for (let batch = batchAt(records, at); batch !== undefined; batch = batchAt(records, at)) {
    const isBehind = batch.isFrom(next) && (at > 0 || batch.nextOffset > fetchOffset);
    const isSound = batch.magic <= MAGIC && batch.isCrcValid();
    if (!isBehind || !isSound || batch.leaderEpoch > leaderEpoch) {
      const place = `batch ${batch.headerOffset} of ${topic}-${partition}`;
      throw new Fault("corrupt", `Invalid ${place} from the leader at fetch offset ${fetchOffset}`);
    }
    batches.push(batch);
    next = batch.nextOffset;
    at += batch.bytes.length;
  }
  return batches;
}

/** Truncates the log to where it differs from the leader's. `leader`: the end of an epoch there. */
export async function cutDiverging(
  partition: Replica,
  leaderEpoch: number,
  leader: { readonly epoch: number; readonly endOffset: number },
): Promise<void> {
  const { offset } = truncationFor(leader, partition.log);
  await truncateTo(partition, offset, leaderEpoch);
}
