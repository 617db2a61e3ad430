// Keeps local transactions apart from those that a restored or promoted log has from its source.
// A producer that got its id before the copy can share it with a producer of the source.

import { lastDataOffset, type PartitionLog, type ProducerState } from "@odradek/log";
import { COPY_EPOCH_GAP, isCopiedEpoch } from "@odradek/metadata/copies";
import { Refusal } from "@odradek/protocol/refusal";
import type { TransactionMarker } from "../../coordinators/fold.ts";

interface Leader {
  readonly log: PartitionLog;
  readonly leaderEpoch: number;
}

export function hasCopiedTransaction(
  { log, leaderEpoch }: Leader,
  producer: ProducerState,
): boolean {
  if (producer.transactionFirstOffset < 0) return false;
  const epoch = log.epochs.epochAt(lastDataOffset(producer));
  return epoch >= 0 && isCopiedEpoch(epoch, leaderEpoch);
}

/** Rejects a write that would join or commit a copied transaction. Every client retries it. */
export function checkNoCopiedTransaction(leader: Leader, producerId: number): void {
  const producer = producerInCopy(leader, producerId);
  if (producer === undefined || !hasCopiedTransaction(leader, producer)) return;
  const cause = `A transaction of another cluster is open with producer id ${producerId}`;
  throw new Refusal("NOT_ENOUGH_REPLICAS", `${cause}: retry until it is aborted`);
}

/**
 * The source's coordinator epoch must not fence a local coordinator, which would never finish its
 * transaction. If that has records here, its first batch has already reset the epoch.
 */
export function withoutSourceFencing(leader: Leader, marker: TransactionMarker): TransactionMarker {
  const producer = producerInCopy(leader, marker.producerId);
  if (producer === undefined || producer.coordinatorEpoch <= marker.coordinatorEpoch) return marker;
  const isLocal = producer.transactionFirstOffset >= 0 && !hasCopiedTransaction(leader, producer);
  return isLocal ? marker : { ...marker, coordinatorEpoch: producer.coordinatorEpoch };
}

function producerInCopy({ log, leaderEpoch }: Leader, id: number): ProducerState | undefined {
  return leaderEpoch < COPY_EPOCH_GAP || id < 0 ? undefined : log.producers.get(id);
}
