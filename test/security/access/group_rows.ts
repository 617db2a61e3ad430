// Requests about groups and transactions.

import { streamsRequest, topologyOf } from "@odradek/broker/testing/groups/streams_bench";
import { AddOffsetsToTxn } from "@odradek/protocol/messages/add_offsets_to_txn";
import { AddPartitionsToTxn } from "@odradek/protocol/messages/add_partitions_to_txn";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { ConsumerGroupHeartbeat } from "@odradek/protocol/messages/consumer_group_heartbeat";
import { DeleteGroups } from "@odradek/protocol/messages/delete_groups";
import { DescribeGroups } from "@odradek/protocol/messages/describe_groups";
import { DescribeTransactions } from "@odradek/protocol/messages/describe_transactions";
import { EndTxn } from "@odradek/protocol/messages/end_txn";
import { FindCoordinator } from "@odradek/protocol/messages/find_coordinator";
import { Heartbeat } from "@odradek/protocol/messages/heartbeat";
import { InitProducerId } from "@odradek/protocol/messages/init_producer_id";
import { JoinGroup } from "@odradek/protocol/messages/join_group";
import { LeaveGroup } from "@odradek/protocol/messages/leave_group";
import { ListGroups } from "@odradek/protocol/messages/list_groups";
import { ListTransactions } from "@odradek/protocol/messages/list_transactions";
import { OffsetCommit } from "@odradek/protocol/messages/offset_commit";
import { OffsetDelete } from "@odradek/protocol/messages/offset_delete";
import { OffsetFetch } from "@odradek/protocol/messages/offset_fetch";
import { StreamsGroupDescribe } from "@odradek/protocol/messages/streams_group_describe";
import { StreamsGroupHeartbeat } from "@odradek/protocol/messages/streams_group_heartbeat";
import { StreamsGroupTopologyDescriptionUpdate } from "@odradek/protocol/messages/streams_group_topology_description_update";
import { SyncGroup } from "@odradek/protocol/messages/sync_group";
import { TxnOffsetCommit } from "@odradek/protocol/messages/txn_offset_commit";
import { WriteTxnMarkers } from "@odradek/protocol/messages/write_txn_markers";
import { type AccessRow, broker, needs, NODE, partitionsOf, producer, timeoutMs } from "./row.ts";

export const GROUPS: readonly AccessRow[] = [
  broker(FindCoordinator, 4, {
    body: ({ group }) => ({ keyType: 0, coordinatorKeys: [group] }),
    needs: [needs("Describe Group")],
  }),
  broker(JoinGroup, 5, {
    body: ({ group: groupId }) => ({
      groupId,
      sessionTimeoutMs: 10_000,
      memberId: "",
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: new Uint8Array(0) }],
    }),
    needs: [needs("Read Group")],
  }),
  broker(SyncGroup, 5, {
    body: ({ group: groupId }) => ({
      groupId,
      generationId: 1,
      memberId: "m",
      protocolType: "consumer",
      protocolName: "range",
      assignments: [],
    }),
    needs: [needs("Read Group")],
  }),
  broker(Heartbeat, 4, {
    body: ({ group: groupId }) => ({ groupId, generationId: 1, memberId: "m" }),
    needs: [needs("Read Group")],
  }),
  broker(LeaveGroup, 5, {
    body: ({ group: groupId }) => ({ groupId, members: [{ memberId: "m" }] }),
    needs: [needs("Read Group")],
  }),
  broker(ConsumerGroupHeartbeat, 1, {
    body: ({ group: groupId, topic }) => ({
      groupId,
      memberId: "m",
      memberEpoch: 1,
      subscribedTopicNames: [topic],
    }),
    needs: [needs("Read Group"), needs("Describe Topic")],
  }),
  broker(StreamsGroupHeartbeat, 1, {
    // The epoch makes it invalid, so that it creates no group.
    body: ({ group: groupId, topic }) =>
      streamsRequest({
        groupId,
        memberEpoch: 1,
        topology: topologyOf({ s: { sourceTopics: [topic] } }),
      }),
    needs: [needs("Read Group"), needs("Describe Topic")],
  }),
  broker(StreamsGroupDescribe, 1, {
    body: ({ group }) => ({ groupIds: [group], includeAuthorizedOperations: true }),
    needs: [needs("Describe Group")],
  }),
  broker(StreamsGroupTopologyDescriptionUpdate, 0, {
    body: ({ group: groupId }) => ({
      groupId,
      memberId: "m",
      topologyEpoch: 0,
      topologyDescription: { subtopologies: [], globalStores: [] },
    }),
    needs: [needs("Read Group")],
  }),
  broker(ConsumerGroupDescribe, 1, {
    body: ({ group }) => ({ groupIds: [group], includeAuthorizedOperations: true }),
    needs: [needs("Describe Group")],
  }),
  broker(OffsetCommit, 9, {
    body: ({ group: groupId, topic: name }) => ({
      groupId,
      memberId: "",
      topics: [
        { name, partitions: [{ partitionIndex: 0, committedOffset: 0n, committedMetadata: "" }] },
      ],
    }),
    needs: [needs("Read Group"), needs("Read Topic")],
  }),
  broker(OffsetFetch, 9, {
    body: ({ group: groupId, topic: name }) => ({
      groups: [{ groupId, topics: [{ name, partitionIndexes: [0] }] }],
    }),
    needs: [needs("Describe Group"), needs("Describe Topic")],
  }),
  broker(OffsetFetch, 9, {
    body: ({ group: groupId }) => ({ groups: [{ groupId, topics: null }] }),
    needs: [needs("Describe Group"), { oneOf: ["Describe Topic"], without: "nothing" }],
  }),
  broker(DescribeGroups, 5, {
    body: ({ group }) => ({ groups: [group], includeAuthorizedOperations: true }),
    needs: [needs("Describe Group")],
  }),
  broker(ListGroups, 5, {
    body: () => ({ statesFilter: [], typesFilter: [] }),
    needs: [{ oneOf: ["Describe Group", "Describe Cluster"], without: "nothing" }],
  }),
  broker(OffsetDelete, 0, {
    body: ({ group: groupId, topic: name }) => ({
      groupId,
      topics: [{ name, partitions: [{ partitionIndex: 0 }] }],
    }),
    needs: [needs("Delete Group"), needs("Read Topic")],
  }),
  broker(DeleteGroups, 2, {
    body: ({ group }) => ({ groupsNames: [group] }),
    needs: [needs("Delete Group")],
  }),
];

export const TRANSACTIONS: readonly AccessRow[] = [
  broker(FindCoordinator, 4, {
    variant: "for a transaction",
    body: ({ transaction }) => ({ keyType: 1, coordinatorKeys: [transaction] }),
    needs: [needs("Describe TransactionalId")],
  }),
  broker(InitProducerId, 5, {
    body: () => ({ transactionalId: null, transactionTimeoutMs: timeoutMs }),
    needs: [
      {
        oneOf: ["IdempotentWrite Cluster", "Write Topic"],
        without: "CLUSTER_AUTHORIZATION_FAILED",
      },
    ],
  }),
  broker(InitProducerId, 5, {
    variant: "transactional",
    body: ({ transaction }) => ({ transactionalId: transaction, transactionTimeoutMs: timeoutMs }),
    needs: [needs("Write TransactionalId")],
  }),
  broker(AddPartitionsToTxn, 3, {
    body: (names) => ({
      v3AndBelowTransactionalId: names.transaction,
      v3AndBelowProducerId: 1n,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: partitionsOf(names),
    }),
    needs: [needs("Write TransactionalId"), needs("Write Topic")],
  }),
  broker(AddPartitionsToTxn, 5, {
    variant: "from a broker",
    body: (names) => ({
      transactions: [
        { transactionalId: names.transaction, ...producer, topics: partitionsOf(names) },
      ],
    }),
    needs: NODE,
  }),
  broker(AddOffsetsToTxn, 4, {
    body: ({ transaction: transactionalId, group: groupId }) => ({
      transactionalId,
      groupId,
      ...producer,
    }),
    needs: [needs("Write TransactionalId"), needs("Read Group")],
  }),
  broker(TxnOffsetCommit, 4, {
    body: ({ transaction: transactionalId, group: groupId, topic: name }) => ({
      transactionalId,
      groupId,
      ...producer,
      topics: [
        { name, partitions: [{ partitionIndex: 0, committedOffset: 0n, committedMetadata: "" }] },
      ],
    }),
    needs: [needs("Write TransactionalId"), needs("Read Group"), needs("Read Topic")],
  }),
  broker(EndTxn, 4, {
    body: ({ transaction: transactionalId }) => ({ transactionalId, ...producer, committed: true }),
    needs: [needs("Write TransactionalId")],
  }),
  broker(WriteTxnMarkers, 1, {
    body: ({ topic: name }) => ({
      markers: [
        {
          ...producer,
          transactionResult: false,
          topics: [{ name, partitionIndexes: [7] }],
          coordinatorEpoch: 0,
        },
      ],
    }),
    needs: [
      {
        oneOf: ["Alter Cluster", "ClusterAction Cluster"],
        without: "CLUSTER_AUTHORIZATION_FAILED",
      },
    ],
  }),
  broker(DescribeTransactions, 0, {
    body: ({ transaction }) => ({ transactionalIds: [transaction] }),
    needs: [needs("Describe TransactionalId")],
  }),
  broker(ListTransactions, 1, {
    body: () => ({ stateFilters: [], producerIdFilters: [] }),
    needs: [{ oneOf: ["Describe TransactionalId"], without: "nothing" }],
  }),
];
