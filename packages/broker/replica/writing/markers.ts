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

type Ending = EndedTransactions | Promise<EndedTransactions>;

/**
 * Writes the ends of transactions as the leader, except for those that come too late. Rejects
 * like `Replica.check`, and with NOT_ENOUGH_REPLICAS if too few are in sync. Fault if the disk
 * fails. Returns a promise only if it has to wait for other writes or a new segment.
 */
export function endTransactions(replica: Replica, markers: readonly TransactionMarker[]): Ending {
  const { writes } = replica.activity;
  if (writes.isTaken) return writes.take(async () => await write(replica, markers));
  writes.writeShared();
  const ended = write(replica, markers);
  return ended instanceof Promise ? writes.hold(ended) : ended;
}

/** Writes the markers that have no entry in `refusals` yet, and adds their entries. */
function write(
  replica: Replica,
  markers: readonly TransactionMarker[],
  refusals: (Refused | undefined)[] = [],
): Ending {
  const { log } = replica;
  if (refusals.length === 0) {
    replica.check("lead");
    checkInSync(replica);
  }
  while (refusals.length < markers.length) {
    const batches = nextBatches(replica, markers, refusals);
    if (batches.length === 0) break;
    if (log.mustRoll(batches)) {
      return takingTime(replica, replica.leaderEpoch, () => log.roll()).then(() => {
        store(replica, batches);
        return write(replica, markers, refusals);
      });
    }
    store(replica, batches);
  }
  return { nextOffset: log.endOffset, refusals };
}

/** Stops at a producer's second marker, which is validated when the first one is in the log. */
function nextBatches(
  replica: Replica,
  markers: readonly TransactionMarker[],
  refusals: (Refused | undefined)[],
): Batch[] {
  const batches: Batch[] = [];
  const producers = new Set<number>();
  const now = replica.clock.now();
  for (;;) {
    const requested = markers[refusals.length];
    if (requested === undefined || producers.has(requested.producerId)) return batches;
    const marker = validated(replica, requested);
    refusals.push(isRefused(marker) ? marker : undefined);
    if (isRefused(marker)) continue;
    const { producerId, epoch, coordinatorEpoch, isCommit, timestamp = now } = marker;
    producers.add(producerId);
    batches.push(buildMarker({ producerId, epoch, coordinatorEpoch, isCommit, timestamp }));
  }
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

function store(replica: Replica, batches: readonly Batch[]): void {
  const { log } = replica;
  let offset = log.endOffset;
  for (const batch of batches) {
    batch.setBaseOffset(offset);
    batch.setLeaderEpoch(replica.leaderEpoch);
    offset = batch.nextOffset;
  }
  log.append(batches);
  for (const { bytes } of batches) replica.traffic.countOwnAppend(1, bytes.length);
  replica.written();
}
