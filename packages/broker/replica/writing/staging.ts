// Writes large appends on another thread: the kernel allocates their pages, and makes the writer
// sleep when too many are dirty. The bytes are first staged behind the end of the segment, where
// readers do not look. The append itself is then the usual synchronous one, without the write.

import { type DataFile, Fault } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { Batch } from "@odradek/protocol/records/batch";

export function isAppendSlow(log: PartitionLog, sizeBytes: number): boolean {
  return activeFile(log).isWriteSlow(sizeBytes);
}

/**
 * Stages the batches, then calls `append`, and removes them unless it has appended them. The caller
 * must hold the partition's write queue, and keep the bytes valid. Throws Fault if the disk fails.
 */
export async function whenStaged<T>(
  log: PartitionLog,
  batches: readonly Batch[],
  append: () => T,
): Promise<T> {
  if (log.failure !== undefined) throw log.failure;
  const { endOffset } = log;
  const file = activeFile(log);
  try {
    await file.stage(batches.map((batch) => batch.bytes));
  } catch (error) {
    // The first batches may have been complete before the file was truncated again.
    const isFull = error instanceof Fault && error.kind === "disk full";
    if (isFull && batches.length > 1) await log.syncActiveSegment();
    throw error;
  }
  try {
    return append();
  } finally {
    file.unstage();
    // Otherwise a power loss could bring them back, in place of later records that were committed.
    if (log.endOffset === endOffset) await log.syncActiveSegment();
  }
}

function activeFile({ segments }: PartitionLog): DataFile {
  return (segments[segments.length - 1] as (typeof segments)[number]).file;
}
