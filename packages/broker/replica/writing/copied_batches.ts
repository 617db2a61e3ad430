// Appends the batches of another log unchanged, for followers, restores and mirrors.

import { Fault } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import { pin } from "@odradek/network/incoming/spare_buffers";
import type { Batch } from "@odradek/protocol/records/batch";
import { Refusal } from "@odradek/protocol/refusal";
import { claimSpace, fullVolumeFault } from "../../directories/free_space.ts";
import type { Replica } from "../replica.ts";
import { isAppendSlow, whenStaged } from "./staging.ts";

/** A tiered copy may be larger than the disk, so it must not outrun its uploads. */
const UPLOAD_LAG_SEGMENTS_MAX = 2;

/** Appends checked batches unchanged, while `isLed` holds. The caller holds the write queue. */
export async function writeCopied(
  { log, directory }: Replica,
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

export function checkUploads({ tiering }: Replica): void {
  if (tiering === undefined) return;
  const { lagSegments, lagMs, haltReason, storeError } = tiering.status();
  if (lagSegments > 0) void tiering.retain();
  // Segments that are not due, as behind an open transaction, need more batches first.
  if (lagSegments <= UPLOAD_LAG_SEGMENTS_MAX || lagMs === 0) return;
  const cause = haltReason ?? storeError ?? `${lagSegments} segments are not uploaded yet`;
  throw new Refusal("THROTTLING_QUOTA_EXCEEDED", `Waiting for tiered storage: ${cause}`);
}

/** Appends batches that need a new segment first. */
export async function appendAll(
  log: PartitionLog,
  batches: readonly Batch[],
  mayGoOn: () => boolean,
): Promise<void> {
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

/** Like `appendAll`, for an empty follower whose leader's log starts within the first batch. */
export async function restartWithin(
  replica: Replica,
  batches: readonly Batch[],
  mayGoOn: () => boolean,
): Promise<void> {
  const { log } = replica;
  const { baseOffset } = batches[0] as Batch;
  if (log.localStartOffset < log.endOffset) {
    const place = `${baseOffset} for "${log.directory}"`;
    throw new Fault(
      "corrupt",
      `The leader sent batch ${place}, below its end offset ${log.endOffset}`,
    );
  }
  // The high watermark stays, unless the append is skipped.
  replica.beforeTruncation(replica.highWatermark);
  try {
    await log.truncateFully(baseOffset);
    await appendAll(log, batches, mayGoOn);
  } finally {
    replica.afterTruncation();
    replica.tryToLead();
  }
}
