// Reads batches of the local metadata log, whether they are committed or not.

import type { PartitionLog } from "@odradek/log";
import { type Batch, readBatches } from "@odradek/protocol/records/batch";

const READ_BYTES = 1024 * 1024;

export type BatchSummary = Pick<Batch, "baseOffset" | "leaderEpoch" | "crc" | "isControl">;

/** Visits the batches from an offset to the log end. A batch is valid only during its visit. */
export async function visitBatches(
  log: PartitionLog,
  from: number,
  visit: (batch: Batch) => void,
): Promise<void> {
  const upTo = log.endOffset;
  for (let offset = Math.max(from, log.startOffset); offset < upTo; ) {
    const { lease } = await log.read({ offset, upTo, bytesMax: READ_BYTES, minOneBatch: true });
    if (lease === undefined) return;
    try {
      const batches = [...readBatches(lease.bytes)];
      batches.forEach(visit);
      offset = batches.at(-1)?.nextOffset ?? upTo;
    } finally {
      lease.release();
    }
  }
}

/** The batch that contains an offset; undefined if the offset is outside the log. */
export async function batchAt(
  log: PartitionLog,
  offset: number,
): Promise<BatchSummary | undefined> {
  if (offset < log.startOffset || offset >= log.endOffset) return undefined;
  const { lease } = await log.read({ offset, upTo: log.endOffset, bytesMax: 1, minOneBatch: true });
  try {
    return lease && firstBatch(lease.bytes);
  } finally {
    lease?.release();
  }
}

export function firstBatch(bytes: Uint8Array): BatchSummary | undefined {
  const [batch] = readBatches(bytes);
  if (batch === undefined) return undefined;
  const { baseOffset, leaderEpoch, crc, isControl } = batch;
  return { baseOffset, leaderEpoch, crc, isControl };
}
