// Fills a partition of an incomplete copy as its leader (see metadata/copies.ts). Followers
// replicate as usual. Every replica has a prefix of the same batches, so the log end offset is the
// only progress state, also across elections. This module is loaded on first use.

import type { Clock } from "@odradek/base";
import type { AbortedTransaction } from "@odradek/log";
import { readMarker } from "@odradek/log/producers/markers";
import { pin } from "@odradek/network/incoming/spare_buffers";
import { type Batch, MAGIC, readBatches } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { LogReader, ReadableLog } from "../../reading/log_reader.ts";
import { appendAll } from "../../replication/fetched.ts";
import type { Partition } from "../partition.ts";
import type { CopyCall, CopyResult } from "../service.ts";
import { claimSpace, fullVolumeFault } from "../writing/free_space.ts";
import { isAppendSlow, whenStaged } from "../writing/staging.ts";
import { untilCommitted } from "./committed.ts";
import type { PartitionAccess } from "./partition_access.ts";
import type { RecordDeletions } from "./record_deletions.ts";

export interface CopyContext {
  readonly access: PartitionAccess;
  readonly deletions: RecordDeletions;
  readonly reader: LogReader;
  readonly clock: Clock;
}

/** The limit of each wait for followers. It is below the request timeout of clients. */
const WAIT_MS = 10_000;
/** A tiered copy may be larger than the disk, so it must not outrun its uploads. */
const UPLOAD_LAG_SEGMENTS_MAX = 2;
/** Recovery takes a gap between segments for a lost write, so a gap must fit into one. */
const OFFSET_SPAN_MAX = 2 ** 31;

/** As the API AppendCopy. Rejects like `Partition.checkOwnAppend`. */
export async function appendCopy(
  partition: Partition,
  call: CopyCall,
  { access, deletions, reader, clock }: CopyContext,
): Promise<CopyResult> {
  const { log, leaderEpoch } = partition;
  const wait = { timeoutMs: WAIT_MS, clock };
  const commit = (nextOffset: number) =>
    untilCommitted(access, { partition, leaderEpoch, nextOffset }, wait);
  await partition.holdWrites(() => append(partition, call, leaderEpoch));
  await partition.written();
  checkCopying(partition, leaderEpoch);
  const { endOffset } = log;
  if (call.logStartOffset < 0 || endOffset < call.offset) {
    // Followers may be one request behind, so that they work while the next is in transit.
    await commit(Math.min(call.offset, endOffset));
    return { endOffset, leaderEpoch, aborted: [] };
  }
  await abortOpenTransactions(partition);
  const aborted = await abortedFrom(reader.logOf(partition), call.offset);
  await log.flush();
  await commit(log.endOffset);
  if (call.logStartOffset > 0) {
    const { isLate } = await deletions.deleteBefore(partition, call.logStartOffset, wait);
    if (isLate) throw new Refusal("REQUEST_TIMED_OUT");
  }
  return { endOffset, leaderEpoch, aborted };
}

function checkCopying(partition: Partition, leaderEpoch: number): void {
  partition.checkOwnAppend(leaderEpoch);
  if (partition.config.isCopying) return;
  throw new Refusal("INVALID_REQUEST", `Topic ${partition.topic} is not an incomplete copy`);
}

async function append(partition: Partition, call: CopyCall, leaderEpoch: number): Promise<void> {
  const { log } = partition;
  const { records } = call;
  checkCopying(partition, leaderEpoch);
  if (records.length === 0 || call.offset !== log.endOffset) return;
  checkUploads(partition);
  const batches = checkedBatches(call, leaderEpoch);
  await writeCopied(partition, batches, () => partition.isLeaderIn(leaderEpoch));
}

/** Appends checked batches unchanged, while `isLed` holds. The caller holds the write queue. */
export async function writeCopied(
  { log, directory }: Partition,
  batches: readonly Batch[],
  isLed: () => boolean,
): Promise<void> {
  const sizeBytes = batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
  if (!claimSpace(directory, sizeBytes)) throw fullVolumeFault(directory);
  if (log.mustRoll(batches)) return await appendAll(log, batches, isLed);
  if (!isAppendSlow(log, sizeBytes)) return log.append(batches);
  // A write to a hung disk outlasts its failure, so the buffer is reused only after a success.
  const release = pin((batches.at(-1) as Batch).bytes);
  await whenStaged(log, batches, () => isLed() && log.append(batches));
  release?.();
}

export function checkUploads({ tiering }: Partition): void {
  if (tiering === undefined) return;
  const { lagSegments, lagMs, haltReason, storeError } = tiering.status();
  if (lagSegments > 0) void tiering.retain();
  // Segments that are not due, as behind an open transaction, need more batches first.
  if (lagSegments <= UPLOAD_LAG_SEGMENTS_MAX || lagMs === 0) return;
  const cause = haltReason ?? storeError ?? `${lagSegments} segments are not uploaded yet`;
  throw new Refusal("THROTTLING_QUOTA_EXCEEDED", `Waiting for tiered storage: ${cause}`);
}

/** Rejects whatever the log or a follower would not accept. */
function checkedBatches({ records, offset }: CopyCall, leaderEpoch: number): Batch[] {
  let [next, bytes] = [offset, 0];
  try {
    const batches = [...readBatches(records)];
    for (const batch of batches) {
      if (batch.magic > MAGIC || !batch.isCrcValid()) throw new Malformed("it fails its checksum");
      if (!batch.isFrom(next) || batch.nextOffset - next > OFFSET_SPAN_MAX) {
        throw new Malformed(`it has offset ${batch.headerOffset}`);
      }
      if (batch.leaderEpoch >= leaderEpoch) {
        throw new Malformed(`its leader epoch ${batch.leaderEpoch} is not below ${leaderEpoch}`);
      }
      readMarker(batch);
      next = batch.nextOffset;
      bytes += batch.bytes.length;
    }
    if (bytes < records.length) throw new Malformed("it is truncated");
    return batches;
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    throw new Refusal("INVALID_RECORD", `Invalid batch after offset ${next - 1}: ${error.message}`);
  }
}

/** The markers get the leader's own epoch, so replicas reconcile them like any other record. */
async function abortOpenTransactions(partition: Partition): Promise<void> {
  const markers = partition.log.producers.withOpenTransaction().map((producer) => ({
    producerId: producer.producerId,
    epoch: producer.epoch,
    coordinatorEpoch: Math.max(0, producer.coordinatorEpoch),
    isCommit: false,
    raisesEpoch: false,
  }));
  const { refusals } = await partition.endTransactions(markers);
  const rejected = refusals.find((one) => one !== undefined);
  if (rejected !== undefined) throw new Refusal(rejected.refused, rejected.detail);
}

/** Reads them from both tiers, so that a repeated request reports the same transactions. */
async function abortedFrom(log: ReadableLog, from: number): Promise<readonly AbortedTransaction[]> {
  const offset = Math.max(from, log.logStartOffset);
  const request = { offset, upTo: log.endOffset, bytesMax: 1, minOneBatch: true };
  // Each of them spans the first marker.
  const { lease, aborted = [] } = await log.read({ ...request, listsAborted: true });
  lease?.release();
  return aborted;
}
