// The request by which a coordinator has another broker write markers, and what its answer means.

import { type ErrorName, errorName } from "@odradek/protocol/errors";
import type { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import type { RequestDraft, Response } from "@odradek/protocol/schema/mod";
import type { DuePartition, Ending } from "./ending.ts";

type MarkersBody = RequestDraft<typeof WriteTxnMarkers>;

interface MarkerTopic {
  readonly name: string;
  readonly partitionIndexes: number[];
}

/** What an answer says of a partition. */
export type MarkerVerdict =
  /** It has the marker, or will never take it. */
  | "settled"
  /** It knows a later coordinator. */
  | "fenced"
  | "retry";

/** Asks for the markers of all these partitions, with one entry for each transaction. */
export function markersRequest(due: readonly DuePartition[]): MarkersBody {
  const byEnding = new Map<Ending, Map<string, MarkerTopic>>();
  for (const { ending, topic, partition } of due) {
    const topics = byEnding.getOrInsertComputed(ending, () => new Map());
    const entry = topics.getOrInsertComputed(topic, (name) => ({ name, partitionIndexes: [] }));
    entry.partitionIndexes.push(partition);
  }
  const markers: MarkersBody["markers"][number][] = [];
  byEnding.forEach((topics, ending) => markers.push(markerOf(ending, [...topics.values()])));
  return { markers };
}

function markerOf({ effect, marker }: Ending, topics: MarkerTopic[]) {
  const { producerId, epoch, coordinatorEpoch, isCommit, raisesEpoch } = marker;
  return {
    producerId: BigInt(producerId),
    producerEpoch: epoch,
    transactionResult: isCommit,
    topics,
    coordinatorEpoch,
    transactionVersion: raisesEpoch ? 2 : 0,
    timestamp: BigInt(effect.timestamp),
  };
}

/** Finds the error of each partition in the answer. A producer has one transaction at a time. */
export function markerErrors(
  due: readonly DuePartition[],
  { markers }: Response<typeof WriteTxnMarkers>,
): ErrorName[] {
  const found = new Map<number, Map<string, Map<number, ErrorName>>>();
  for (const { producerId, topics } of markers) {
    const byTopic = found.getOrInsertComputed(Number(producerId), () => new Map());
    for (const { name, partitions } of topics) {
      const errors = byTopic.getOrInsertComputed(name, () => new Map());
      for (const one of partitions) errors.set(one.partitionIndex, errorName(one.errorCode));
    }
  }
  return due.map(
    ({ ending, topic, partition }) =>
      found.get(ending.effect.producerId)?.get(topic)?.get(partition) ?? "UNKNOWN_SERVER_ERROR",
  );
}

export function verdictOn(error: ErrorName): MarkerVerdict {
  if (error === "TRANSACTION_COORDINATOR_FENCED") return "fenced";
  // The partition is a mirror or fenced, and has no open transaction of this producer.
  if (error === "POLICY_VIOLATION") return "settled";
  // With INVALID_PRODUCER_EPOCH the partition is past this transaction, so that there is nothing
  // left to end. Kafka's coordinator gives up then, which blocks the transactional id.
  return error === "NONE" || error === "INVALID_PRODUCER_EPOCH" ? "settled" : "retry";
}
