// WriteTxnMarkers: ends transactions in the partitions that this broker leads. Their coordinators
// ask for it, and admin clients for transactions that hang (KIP-664).

import { type PartitionRef, safeInteger } from "@odradek/base";
import { CLUSTER, type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import {
  WriteTxnMarkers,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponse,
} from "@odradek/protocol/messages/write_txn_markers";
import { Refusal } from "@odradek/protocol/refusal";
import { OFFSETS_TOPIC } from "../cluster/internal_topics/definitions.ts";
import { codeOf, isRefused, type Refused, refusedBy } from "../calls/refused.ts";
import type { EndCall } from "../partitions/service.ts";
import type { TransactionMarker } from "../replica/writing/transaction_marker.ts";
import type { Services } from "./services.ts";
import { PREAUTHORIZED, withPartition, resolveTopic } from "./topics.ts";

type MarkerServices = Pick<Services, "image" | "partitions" | "groups" | "hooks" | "config">;
type WrittenMarker = WriteTxnMarkersRequest["markers"][number];

/** From this `transaction.version` on each transaction of a producer raises its epoch (KIP-890). */
const RAISES_SINCE = 2;

/** A coordinator takes these for the leader's, which has them end when another one leads. */
const NOT_READY = new Set<ErrorName>([
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
]);

export function writeTxnMarkersEndpoint(services: MarkerServices): Endpoint {
  return endpoint(WriteTxnMarkers, {
    // Some partitions may have to wait for their replicas for long.
    overlaps: true,
    handle: (request, context) => handleWriteTxnMarkers(services, request, context),
    refuse: (request, { code }) => answer(request, () => code),
  });
}

/** One marker for one partition, and the error with which it ends. */
interface End {
  readonly marker: TransactionMarker;
  refused: Refused | undefined;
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
  const ends: End[] = [];
  const work = new EndingWork(services);
  for (const written of request.markers) {
    const marker = markerOf(written);
    for (const { name, partitionIndexes } of written.topics) {
      const topic = resolveTopic(services, context, { operation: PREAUTHORIZED, name });
      for (const partition of partitionIndexes) {
        const end: End = { marker, refused: undefined };
        ends.push(end);
        work.add(end, withPartition(topic, partition), partition);
      }
    }
  }
  await work.done();
  let next = 0;
  return answer(request, () => {
    const refused = ends[next++]?.refused;
    return refused === undefined ? errors.NONE.code : codeOf(refused);
  });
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

/** Gathers the markers of each partition, so that the leader writes them in one go. */
class EndingWork {
  readonly #services: MarkerServices;
  readonly #partitions = new Map<string, PartitionRef & { readonly ends: End[] }>();
  readonly #offsets: Promise<void>[] = [];

  constructor(services: MarkerServices) {
    this.#services = services;
  }

  add(end: End, topic: ReturnType<typeof withPartition>, partition: number): void {
    if (typeof topic === "string") {
      end.refused = { refused: topic };
      return;
    }
    const { id: topicId } = topic;
    if (topic.name === OFFSETS_TOPIC.name) {
      this.#offsets.push(this.#endOffsets(end, { topicId, partition }));
      return;
    }
    const key = `${topicId} ${partition}`;
    const create = () => ({ topicId, partition, ends: [] });
    this.#partitions.getOrInsertComputed(key, create).ends.push(end);
  }

  async done(): Promise<void> {
    const { partitions, config } = this.#services;
    const all = [...this.#partitions.values()];
    const calls = all.map(({ topicId, partition, ends }): EndCall => {
      return { topicId, partition, markers: ends.map(({ marker }) => marker) };
    });
    const timeoutMs = config.value("request.timeout.ms");
    const outcomes =
      calls.length === 0 ? [] : await partitions.endTransactions(calls, { timeoutMs });
    outcomes.forEach((outcome, i) => {
      all[i]?.ends.forEach((end, j) => {
        end.refused = isRefused(outcome) ? outcome : outcome.refusals[j];
      });
    });
    if (this.#offsets.length > 0) await Promise.all(this.#offsets);
  }

  /** Lets the offsets that were committed in a transaction take effect, or drops them. */
  async #endOffsets(end: End, partition: PartitionRef): Promise<void> {
    try {
      await this.#services.groups.endTransaction(partition, end.marker);
    } catch (error) {
      const refused = refusedBy(error);
      const isNotReady = NOT_READY.has(refused.refused);
      end.refused = isNotReady ? { refused: "NOT_LEADER_OR_FOLLOWER" } : refused;
    }
  }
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
