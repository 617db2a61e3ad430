// Writes the ends of transactions as the leader of a partition, when their coordinators ask for it.
// The markers of one call get one write.

import { buildMarker } from "@odradek/log/producers/markers";
import type { Batch } from "@odradek/protocol/records/batch";
import { isRefused, type Refused, refusedBy } from "../../calls/refused.ts";
import { checkInSync } from "../isr/checks.ts";
import type { Replica } from "../replica.ts";
import { rejectionOf } from "../states.ts";
import { checkMarker } from "./copied_producers.ts";
import { takingTime } from "./in_turn.ts";
import type { TransactionMarker } from "./transaction_marker.ts";

export interface EndedTransactions {
  /** The high watermark passes this when all that was written is committed. */
  readonly nextOffset: number;
  /** The refusals in the order of the markers. Undefined: the marker was written. */
  readonly refusals: readonly (Refused | undefined)[];
}

/**
 * Writes the ends of transactions as the leader, except for those that come too late. Rejects
 * like `Replica.check`, and with NOT_ENOUGH_REPLICAS if too few are in sync. Fault if the disk
 * fails.
 */
export async function endTransactions(
  replica: Replica,
  markers: readonly TransactionMarker[],
): Promise<EndedTransactions> {
  const ended = await replica.activity.writes.take(() => write(replica, markers));
  await replica.flushed(ended.nextOffset);
  return ended;
}

async function write(
  replica: Replica,
  markers: readonly TransactionMarker[],
): Promise<EndedTransactions> {
  replica.check("lead");
  checkInSync(replica);
  const refusals: (Refused | undefined)[] = [];
  let batches: Batch[] = [];
  const producers = new Set<number>();
  for (const requested of markers) {
    // Another marker of the same producer is judged by what the log knows after the first one.
    if (producers.has(requested.producerId)) {
      await store(replica, batches);
      batches = [];
      producers.clear();
    }
    const marker = validated(replica, requested);
    refusals.push(isRefused(marker) ? marker : undefined);
    if (isRefused(marker)) continue;
    producers.add(marker.producerId);
    batches.push(buildMarker({ ...marker, timestamp: replica.clock.now() }));
  }
  await store(replica, batches);
  return { nextOffset: replica.log.endOffset, refusals };
}

function validated(replica: Replica, marker: TransactionMarker): TransactionMarker | Refused {
  // The log of a fenced topic must stop growing, although producers abort their rejected writes.
  if (replica.origin === "fenced") {
    const firstOffset = replica.log.producers.get(marker.producerId)?.transactionFirstOffset ?? -1;
    if (firstOffset < 0) return refusedBy(rejectionOf(replica, "write"));
  }
  try {
    return checkMarker(replica, marker);
  } catch (error) {
    return refusedBy(error);
  }
}

async function store(replica: Replica, batches: readonly Batch[]): Promise<void> {
  const { log } = replica;
  if (batches.length === 0) return;
  if (log.mustRoll(batches)) await takingTime(replica, replica.leaderEpoch, () => log.roll());
  let offset = log.endOffset;
  for (const batch of batches) {
    batch.setBaseOffset(offset);
    batch.setLeaderEpoch(replica.leaderEpoch);
    offset = batch.nextOffset;
  }
  log.append(batches);
  for (const { bytes } of batches) replica.traffic.countOwnAppend(1, bytes.length);
  replica.advance();
  replica.wakeFollowers();
}
