// Before a comparison of logs elects a replica, it deletes the records that other replicas have
// deleted. It may have missed a DeleteRecords while it was out of sync.

import type { Replica } from "../../replica/replica.ts";

/** `replicaLogs` of the protocol describes the fields. */
export interface OtherStart {
  readonly startOffset: number;
  readonly startEpoch: number;
}

/** Resolves when the new log start offset is on disk. Fault if the disk fails. */
export async function adoptStarts(replica: Replica, others: readonly OtherStart[]): Promise<void> {
  const { log, leaderEpoch } = replica;
  // The manifest decides where a tiered log starts.
  if (log.tier !== undefined) return;
  // After an unclean election, a later epoch can have reused offsets that the other has deleted.
  const sharedEnd = (startEpoch: number): number =>
    log.epochs.entries.find(({ epoch }) => epoch > startEpoch)?.startOffset ?? log.endOffset;
  const offset = Math.max(
    ...others.map(({ startOffset, startEpoch }) => Math.min(startOffset, sharedEnd(startEpoch))),
  );
  if (offset <= log.logStartOffset) return;
  replica.beginRequest();
  try {
    // Later records may replace the deleted ones, as the snapshots of a share coordinator do.
    await log.flush();
    if (replica.role !== "leaderless" || replica.leaderEpoch !== leaderEpoch) return;
    replica.adoptStart(offset);
    await log.checkpointStart();
  } finally {
    replica.endRequest();
  }
}
