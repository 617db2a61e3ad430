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
  for (let offset = Math.max(from, log.logStartOffset); offset < upTo;) {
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
export function batchAt(log: PartitionLog, offset: number): Promise<BatchSummary | undefined> {
  return inspectBatch(log, offset, summaryOf);
}

/** Like `batchAt`, but returns the result of `inspect`, after which the batch is invalid. */
export async function inspectBatch<T>(
  log: PartitionLog,
  offset: number,
  inspect: (batch: Batch) => T,
): Promise<T | undefined> {
  if (offset < log.logStartOffset || offset >= log.endOffset) return undefined;
  const { lease } = await log.read({ offset, upTo: log.endOffset, bytesMax: 1, minOneBatch: true });
  try {
    const [batch] = lease === undefined ? [] : readBatches(lease.bytes);
    return batch && inspect(batch);
  } finally {
    lease?.release();
  }
}

export function firstBatch(bytes: Uint8Array): BatchSummary | undefined {
  const [batch] = readBatches(bytes);
  return batch && summaryOf(batch);
}

function summaryOf({ baseOffset, leaderEpoch, crc, isControl }: Batch): BatchSummary {
  return { baseOffset, leaderEpoch, crc, isControl };
}
