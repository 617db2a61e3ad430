// Fills a partition of an incomplete copy as its leader (see metadata/copies.ts). Followers
// replicate as usual. Every replica has a prefix of the same batches, so the log end offset is the
// only progress state, also across elections. This module is loaded on first use.

import type { AbortedTransaction } from "@odradek/log";
import { readMarker } from "@odradek/log/producers/markers";
import { type Batch, MAGIC, readBatches } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { CopyContext } from "../../partitions/serving/copy_appender.ts";
import type { ReadableLog } from "../../replica/reading/log_reader.ts";
import type { Replica } from "../../replica/replica.ts";
import { checkOwnAppend } from "../../replica/writing/append.ts";
import { writeCopied, checkUploads } from "../../replica/writing/copied_batches.ts";
import type { CopyCall, CopyResult } from "../../partitions/service.ts";
import { untilCommitted } from "../../partitions/serving/committed.ts";
import { endTransactions } from "../../replica/writing/markers.ts";

/** The limit of each wait for followers. It is below the request timeout of clients. */
const WAIT_MS = 10_000;
/** Recovery takes a gap between segments for a lost write, so a gap must fit into one. */
const OFFSET_SPAN_MAX = 2 ** 31;

/** As the API AppendCopy. Rejects like `checkOwnAppend`. */
export async function appendCopy(
  partition: Replica,
  call: CopyCall,
  { access, deletions, reader, requests }: CopyContext,
): Promise<CopyResult> {
  const { log, leaderEpoch } = partition;
  const wait = { timeoutMs: WAIT_MS, requests };
  const commit = (nextOffset: number) =>
    untilCommitted(access, { partition, leaderEpoch, nextOffset }, wait);
  await partition.holdWrites(() => append(partition, call, leaderEpoch));
  partition.written();
  checkOwnAppend(partition, "restore", leaderEpoch);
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

async function append(partition: Replica, call: CopyCall, leaderEpoch: number): Promise<void> {
  const { log } = partition;
  const { records } = call;
  checkOwnAppend(partition, "restore", leaderEpoch);
  if (records.length === 0 || call.offset !== log.endOffset) return;
  checkUploads(partition);
  const batches = checkedBatches(call, leaderEpoch);
  await writeCopied(partition, batches, () => partition.isLeaderIn(leaderEpoch));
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
async function abortOpenTransactions(partition: Replica): Promise<void> {
  const markers = partition.log.producers.withOpenTransaction().map((producer) => ({
    producerId: producer.producerId,
    epoch: producer.epoch,
    coordinatorEpoch: Math.max(0, producer.coordinatorEpoch),
    isCommit: false,
    raisesEpoch: false,
  }));
  const { refusals } = await endTransactions(partition, markers);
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
