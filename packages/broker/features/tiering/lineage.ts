// Decides whether a log continues the records in the store. Two logs that have the same leader
// epoch at an offset have the same record there (KIP-101).

import { LeaderEpochs, type PartitionLog } from "@odradek/log";
import type { RemoteLogState } from "@odradek/tiered/contract";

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
