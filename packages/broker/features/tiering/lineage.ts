// Decides whether a log continues the records in the store. Leader epochs show a divergence without
// a read (KIP-101), but only the batches themselves prove that there is none.

import { LeaderEpochs, type PartitionLog } from "@odradek/log";
import {
  type BatchFingerprint,
  compareBatches,
  fingerprintOf,
} from "@odradek/log/history/fingerprint";
import { localFingerprint } from "@odradek/log/history/local_batch";
import { readBatches } from "@odradek/protocol/records/batch";
import type { RemoteLogState, RemotePartition, TieredStorage } from "@odradek/tiered/contract";
import { QUERY_WAIT_MS, StoreFault } from "./context.ts";

export interface RemoteSource {
  readonly storage: Pick<TieredStorage, "read">;
  readonly partition: RemotePartition;
}

export interface HistoryComparison {
  /** How the log contradicts the store; undefined if it does not, as far as that is known. */
  readonly contradiction: string | undefined;
  /** Whether the last batch that both have is the same, or differs despite equal leader epochs. */
  readonly lastSharedBatch: "same" | "replaced" | "unknown";
}

/** Rejects with StoreFault, or with Fault of the disk. */
export async function compareHistories(
  log: PartitionLog,
  state: RemoteLogState,
  remote: RemoteSource,
): Promise<HistoryComparison> {
  const contradiction = divergence(log, state);
  const unknown = { contradiction, lastSharedBatch: "unknown" } as const;
  const endOffset = Math.min(log.endOffset, state.endOffset);
  const offset = endOffset - 1;
  if (offset < state.startOffset || divergence(log, { ...state, endOffset })) return unknown;
  const own = await localFingerprint(log, offset);
  if (own === undefined) return unknown;
  const { lastBatch } = state;
  const stored =
    lastBatch?.nextOffset === endOffset ? lastBatch : await remoteFingerprint(remote, offset);
  const verdict = stored === undefined ? "unknown" : compareBatches(own, stored, false);
  if (verdict !== "different") return { contradiction, lastSharedBatch: verdict };
  const difference = `offset ${offset} has another record in the store than in this log`;
  return { contradiction: contradiction ?? difference, lastSharedBatch: "replaced" };
}

/** Returns undefined if the store has no intact batch at the offset. Rejects with StoreFault. */
export async function remoteFingerprint(
  { storage, partition }: RemoteSource,
  offset: number,
): Promise<BatchFingerprint | undefined> {
  const range = { offset, upTo: offset + 1, bytesMax: 1, minOneBatch: true };
  const outcome = await storage.read({
    partition,
    ...range,
    isLookup: true,
    waitMs: QUERY_WAIT_MS,
  });
  if (!outcome.ok) {
    if (["missing", "corrupt", "deleted"].includes(outcome.kind)) return undefined;
    throw new StoreFault(outcome);
  }
  const { lease } = outcome.value;
  try {
    const [batch] = lease === undefined ? [] : readBatches(lease.bytes);
    return batch !== undefined && batch.baseOffset <= offset ? fingerprintOf(batch) : undefined;
  } finally {
    lease?.release();
  }
}

/** Describes how the log contradicts the manifest; undefined if it does not. */
export function divergence(
  { epochs, endOffset }: Pick<PartitionLog, "epochs" | "endOffset">,
  remote: Pick<RemoteLogState, "epochs" | "startOffset" | "endOffset">,
): string | undefined {
  if (endOffset < remote.endOffset) {
    return `the store reaches offset ${remote.endOffset}, but this log ended at ${endOffset}`;
  }
  const remoteEpochs = new LeaderEpochs(remote.epochs);
  const boundaries = [...epochs.entries, ...remote.epochs]
    .map(({ startOffset }) => Math.max(startOffset, remote.startOffset))
    .filter((offset) => offset < remote.endOffset)
    .sort((a, b) => a - b);
  for (const offset of boundaries) {
    const [own, stored] = [epochs.epochAt(offset), remoteEpochs.epochAt(offset)];
    // Either side may know no epoch that far back.
    if (own < 0 || stored < 0 || own === stored) continue;
    return `offset ${offset} has leader epoch ${stored} in the store, but ${own} in this log`;
  }
  return undefined;
}

/**
 * Describes the offsets between the tiers; undefined if there are none. A store without segments
 * may start at the local start offset, unless the replica knows that it had earlier records.
 */
export function missingRange(
  log: Pick<PartitionLog, "tier" | "logStartOffset" | "localStartOffset">,
  { endOffset, segmentCount }: Pick<RemoteLogState, "endOffset" | "segmentCount">,
): string | undefined {
  const { tier, logStartOffset, localStartOffset } = log;
  const expectsSegments = tier?.isAttached === true && logStartOffset < localStartOffset;
  if (endOffset >= localStartOffset || (segmentCount === 0 && !expectsSegments)) return undefined;
  return (
    `offsets ${endOffset} to ${localStartOffset - 1} are neither on this broker nor in the ` +
    "store; check the bucket, its endpoint and rsm.config.key.prefix"
  );
}
