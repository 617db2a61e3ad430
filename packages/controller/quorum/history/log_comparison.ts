// Compares the local metadata log with a leader's by content.
//
// Raft assumes that two logs with the same epoch at an offset have the same records up to there.
// That is false for two clusters with one cluster id, which both start at epoch 1, and after a
// restored voter has helped to elect a second leader in one epoch. A batch's CRC covers its
// timestamp and records, so one batch tells such logs apart. An ordinary Fetch reads it, which
// Kafka and older releases serve too.

import { type Epoch, epoch, NO_NODE, offset, ZERO_UUID } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { LogPrefix, RaftFetchRequest, RaftFetchResponse } from "@odradek/raft";
import { viewOf } from "../log/log_view.ts";
import { type BatchSummary, batchAt, firstBatch } from "../log/stored_batches.ts";
import { NoAnswer, type RemoteAnswer } from "../replicas.ts";

export interface ComparisonOptions {
  readonly log: PartitionLog;
  readonly leaderEpoch: Epoch;
  /** The local log is committed below this offset. */
  readonly committedEndOffset: number;
  /** Sends a Fetch for one batch to the leader. */
  readonly probe: (request: RaftFetchRequest) => Promise<RemoteAnswer>;
}

export type Comparison =
  /** The leader has the committed records, or (`isProven` false) no common batch is left. */
  | { readonly is: "compatible"; readonly isProven: boolean }
  | { readonly is: "conflict"; readonly reason: string }
  /** The node does not lead this epoch. */
  | { readonly is: "rejected"; readonly answer: RemoteAnswer };

/** Walks back from the log end to the last batch that both logs should have. Throws NoAnswer. */
export async function compareLogs(options: ComparisonOptions): Promise<Comparison> {
  const { log, committedEndOffset } = options;
  let endOffset = log.endOffset;
  while (endOffset >= committedEndOffset) {
    // A Fetch at offset 0 asks for the snapshot.
    const own = endOffset > 1 ? await batchAt(log, endOffset - 1) : undefined;
    if (own === undefined) return { is: "compatible", isProven: false };
    const outcome = await compareBatch(options, own, endOffset - 1);
    if (typeof outcome !== "number") return outcome;
    endOffset = Math.min(outcome, own.baseOffset);
  }
  return { is: "conflict", reason: lacking(endOffset, committedEndOffset) };
}

/** Returns the verdict, or an offset from which on the logs diverge as Raft logs may. */
async function compareBatch(
  { log, leaderEpoch, committedEndOffset, probe }: ComparisonOptions,
  own: BatchSummary,
  lastOffset: number,
): Promise<Comparison | number> {
  const answer = await probe({
    type: "fetch",
    epoch: leaderEpoch,
    // Anonymous, so that the leader does not count the offset as an acknowledgement.
    replica: { id: NO_NODE, directoryId: ZERO_UUID },
    fetchOffset: offset(lastOffset),
    lastFetchedEpoch: epoch(own.leaderEpoch),
    highWatermark: undefined,
    maxWaitMs: 0,
  });
  const { refused, result, highWatermark } = answer.response as RaftFetchResponse;
  if (refused !== undefined) return { is: "rejected", answer };
  if (result?.is === "diverging") return commonEndOffset(log, result.prefix);
  if (result?.is === "snapshot") {
    // Below the committed offset, a snapshot is offered only for an epoch that the leader lacks.
    // Kafka also offers it for the first record after it, if that record starts a new epoch.
    const { endOffset } = result.snapshot;
    const isLacking = endOffset < committedEndOffset && endOffset !== lastOffset;
    return isLacking ? endOffset : { is: "compatible", isProven: false };
  }
  const leaders = answer.bytes && firstBatch(answer.bytes);
  if (leaders === undefined && highWatermark > lastOffset) {
    throw new NoAnswer("The leader has just deleted the batch", { isGone: false });
  }
  if (leaders?.leaderEpoch !== own.leaderEpoch) return lastOffset;
  if (leaders.baseOffset === own.baseOffset && leaders.crc === own.crc) {
    return { is: "compatible", isProven: true };
  }
  const reason = `it has different records at offset ${lastOffset} of epoch ${own.leaderEpoch}`;
  return { is: "conflict", reason };
}

/** The highest offset below which the logs can be equal, given the leader's diverging epoch. */
export function commonEndOffset(log: PartitionLog, leaders: LogPrefix): number {
  const own = viewOf(log).endOffsetFor(leaders.epoch);
  return Math.min(own?.endOffset ?? log.endOffset, leaders.endOffset);
}

export function lacking(from: number, committedEndOffset: number): string {
  return `it lacks committed records between offsets ${from} and ${committedEndOffset}`;
}
