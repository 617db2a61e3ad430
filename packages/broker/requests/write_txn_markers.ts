// WriteTxnMarkers: ends transactions in the partitions that this broker leads. Their coordinators
// ask for it, and admin clients for transactions that hang (KIP-664).

import { safeInteger } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { type ErrorName, errorCode } from "@odradek/protocol/errors";
import {
  WriteTxnMarkers,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponse,
} from "@odradek/protocol/messages/write_txn_markers";
import { Refusal } from "@odradek/protocol/refusal";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import { type MarkerWrite, writeMarkers } from "../transactions/markers/local_markers.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, withPartition, resolveTopic } from "./topics.ts";

type MarkerServices = Pick<Services, "image" | "partitions" | "groups" | "hooks" | "config">;
type WrittenMarker = WriteTxnMarkersRequest["markers"][number];

/** From this `transaction.version` on each transaction of a producer raises its epoch (KIP-890). */
const RAISES_SINCE = 2;

export function writeTxnMarkersEndpoint(services: MarkerServices): Endpoint {
  return endpoint(WriteTxnMarkers, {
    // Some partitions may have to wait for their replicas for long.
    overlaps: true,
    handle: (request, context) => handleWriteTxnMarkers(services, request, context),
    refuse: (request, { code }) => answer(request, () => code),
  });
}

async function handleWriteTxnMarkers(
  services: MarkerServices,
  request: WriteTxnMarkersRequest,
  context: RequestContext,
): Promise<WriteTxnMarkersResponse> {
  const { hooks } = services;
  const mayEnd =
    hooks.allows(context, "Alter", CLUSTER) || hooks.authorize(context, "ClusterAction", CLUSTER);
  if (!mayEnd) throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
  const writes: MarkerWrite[] = [];
  for (const written of request.markers) {
    const marker = markerOf(written);
    for (const { name, partitionIndexes } of written.topics) {
      const topic = resolveTopic(services, context, { operation: PREAUTHORIZED, name });
      for (const partition of partitionIndexes) {
        writes.push({ marker, topic: withPartition(topic, partition), partition });
      }
    }
  }
  const found = await writeMarkers(services, writes, services.config.value("request.timeout.ms"));
  let next = 0;
  return answer(request, () => errorCode(found[next++] as ErrorName));
}

function markerOf(written: WrittenMarker): TransactionMarker {
  return {
    producerId: safeInteger(written.producerId),
    epoch: written.producerEpoch,
    coordinatorEpoch: written.coordinatorEpoch,
    isCommit: written.transactionResult,
    raisesEpoch: written.transactionVersion >= RAISES_SINCE,
    timestamp: written.timestamp < 0n ? undefined : safeInteger(written.timestamp),
  };
}

interface TopicResult {
  readonly name: string;
  readonly partitions: { partitionIndex: number; errorCode: number }[];
}

/**
 * With one entry for each producer that has partitions. `codeFor` is called for each partition of
 * each marker, in their order.
 */
function answer(
  { markers }: WriteTxnMarkersRequest,
  codeFor: () => number,
): WriteTxnMarkersResponse {
  const producers = new Map<bigint, Map<string, TopicResult>>();
  for (const { producerId, topics } of markers) {
    for (const { name, partitionIndexes } of topics) {
      if (partitionIndexes.length === 0) continue;
      const byName = producers.getOrInsertComputed(producerId, () => new Map());
      const { partitions } = byName.getOrInsertComputed(name, () => ({ name, partitions: [] }));
      for (const partitionIndex of partitionIndexes) {
        partitions.push({ partitionIndex, errorCode: codeFor() });
      }
    }
  }
  const results: { producerId: bigint; topics: TopicResult[] }[] = [];
  producers.forEach((own, producerId) => results.push({ producerId, topics: [...own.values()] }));
  return { markers: results };
}
