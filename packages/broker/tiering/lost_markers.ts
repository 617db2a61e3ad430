// Rewrites the transaction markers that a leader has lost. Only decided transactions are uploaded,
// and the store has their outcome, even if the marker was in a later segment. Otherwise the next
// marker of the producer would end the transaction, and the two tiers could disagree.

import { partitionDirectoryName } from "@odradek/log";
import { buildMarker } from "@odradek/log/producers/markers";
import type { RemoteLeadership } from "@odradek/tiered/contract";
import type { Partition } from "../partitions/partition.ts";
import { QUERY_WAIT_MS, resultOf, type TieringContext } from "./context.ts";

export interface LostMarkersOptions {
  readonly partition: Partition;
  readonly leadership: RemoteLeadership;
  /** The end of the last uploaded segment, which the log must continue. */
  readonly endOffset: number;
  readonly signal: AbortSignal;
}

/** The replica must not serve yet. Rejects as the methods of `ManifestWriter`. */
export async function rewriteLostMarkers(
  { storage, clock, logger }: TieringContext,
  { partition, leadership, endOffset, signal }: LostMarkersOptions,
): Promise<void> {
  const { log, config } = partition;
  // A copy gets the original marker again, and its source has other records at this offset.
  if (config.isMirror || config.isCopying) return;
  const unmarked = () =>
    log.producers.withOpenTransaction().filter((one) => one.transactionFirstOffset < endOffset);
  if (unmarked().length === 0) return;
  const query = { partition: leadership.partition, waitMs: QUERY_WAIT_MS, listsAborted: true };
  const loading = storage.rebuildState({ ...query, offset: endOffset - 1 });
  const { aborted = [] } = resultOf(await loading, signal);
  const abortedIds = new Set(aborted.map(({ producerId }) => producerId));
  await partition.holdWrites(async () => {
    for (const producer of unmarked()) {
      const isCommit = !abortedIds.has(producer.producerId);
      const coordinatorEpoch = Math.max(0, producer.coordinatorEpoch);
      const batch = buildMarker({
        ...producer,
        coordinatorEpoch,
        isCommit,
        timestamp: clock.now(),
      });
      signal.throwIfAborted();
      if (log.mustRoll([batch])) await log.roll();
      signal.throwIfAborted();
      batch.setBaseOffset(log.endOffset);
      batch.setLeaderEpoch(leadership.leaderEpoch);
      log.append([batch]);
      logger.warn(
        `Leader ${partitionDirectoryName(partition)} has lost the end of the transaction of ` +
          `producer ${producer.producerId} from offset ${producer.transactionFirstOffset}. ` +
          `It is ${isCommit ? "committed" : "aborted"}, as in tiered storage`,
      );
    }
    await log.flush();
  });
}
