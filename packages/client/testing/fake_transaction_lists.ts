// What fake brokers tell operators of transactions: node 2 coordinates "pay", whose transaction is
// open in partition 1 of "t" from offset 9 on. In "u" a transaction hangs without a coordinator.

import type { Endpoint } from "@odradek/network/endpoint";
import { errorCode } from "@odradek/protocol/errors";
import { DescribeProducers } from "@odradek/protocol/messages/describe_producers";
import { DescribeTransactions } from "@odradek/protocol/messages/describe_transactions";
import { ListTransactions } from "@odradek/protocol/messages/list_transactions";
import {
  WriteTxnMarkers,
  type WriteTxnMarkersRequest,
} from "@odradek/protocol/messages/write_txn_markers";
import type { Request } from "@odradek/protocol/schema/mod";
import type { FakeBroker, FakeClusterOptions, Serve } from "./fake_broker.ts";
import { FakeCluster } from "./fake_cluster.ts";

const COORDINATOR = 2;
const PAY = { producerId: 7n, producerEpoch: 3 };
const LOST = { producerId: 8n, producerEpoch: 0 };

export interface TransactionLists {
  readonly fake: FakeCluster;
  /** The filters with which transactions were listed. */
  readonly filters: readonly Request<typeof ListTransactions>[];
  /** The markers that were to be written. */
  readonly markers: readonly WriteTxnMarkersRequest["markers"][number][];
}

/** `state`: the state in which "pay" is described. */
export function fakeTransactionLists(
  options: FakeClusterOptions = {},
  state = "Ongoing",
): TransactionLists {
  const filters: Request<typeof ListTransactions>[] = [];
  const markers: WriteTxnMarkersRequest["markers"][number][] = [];
  const more = (serve: Serve): Endpoint[] => [
    serve(ListTransactions, (broker, request) => {
      filters.push(request);
      return listed(broker, request);
    }),
    serve(DescribeTransactions, (broker, request) => described(broker, request, state)),
    serve(DescribeProducers, producers),
    serve(WriteTxnMarkers, (_, request) => {
      markers.push(...request.markers);
      return { markers: request.markers.map(written) };
    }),
  ];
  const fake = new FakeCluster({ nodes: 2, more, ...options });
  fake.coordinator = COORDINATOR;
  fake.addTopic("t", 2);
  fake.addTopic("u", 1);
  return { fake, filters, markers };
}

function listed({ node }: FakeBroker, { producerIdFilters }: Request<typeof ListTransactions>) {
  const { producerId } = PAY;
  const isAsked = producerIdFilters.length === 0 || producerIdFilters.includes(producerId);
  const one = { transactionalId: "pay", producerId, transactionState: "Ongoing" };
  const transactionStates = node === COORDINATOR && isAsked ? [one] : [];
  return { errorCode: 0, unknownStateFilters: [], transactionStates };
}

function described(
  { node }: FakeBroker,
  { transactionalIds }: Request<typeof DescribeTransactions>,
  transactionState: string,
) {
  return {
    transactionStates: transactionalIds.map((transactionalId) => {
      const isKnown = transactionalId === "pay";
      const error = isKnown ? "NONE" : "TRANSACTIONAL_ID_NOT_FOUND";
      return {
        errorCode: errorCode(node === COORDINATOR ? error : "NOT_COORDINATOR"),
        transactionalId,
        transactionState,
        transactionTimeoutMs: 60_000,
        transactionStartTimeMs: 5n,
        ...PAY,
        topics: transactionState.startsWith("Complete") ? [] : [{ topic: "t", partitions: [1] }],
      };
    }),
  };
}

function producers({ cluster, node }: FakeBroker, { topics }: Request<typeof DescribeProducers>) {
  return {
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => {
        const isLeader = cluster.topics.get(name)?.partitions[partitionIndex]?.leader === node;
        const open = { coordinatorEpoch: -1, lastSequence: 4, currentTxnStartOffset: 9n };
        const inTopic = name === "u" ? [{ ...LOST, ...open }] : [];
        return {
          partitionIndex,
          errorCode: isLeader ? 0 : errorCode("NOT_LEADER_OR_FOLLOWER"),
          activeProducers: partitionIndex === 1 ? [{ ...PAY, ...open }] : inTopic,
        };
      }),
    })),
  };
}

function written({ producerId, topics }: WriteTxnMarkersRequest["markers"][number]) {
  const isOpen = producerId === PAY.producerId || producerId === LOST.producerId;
  return {
    producerId,
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        errorCode: isOpen ? 0 : errorCode("INVALID_PRODUCER_EPOCH"),
      })),
    })),
  };
}
