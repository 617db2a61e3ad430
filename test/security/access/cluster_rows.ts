// Requests about the cluster, and those between nodes.

import { ZERO_UUID } from "@odradek/base";
import { AddRaftVoter } from "@odradek/protocol/messages/add_raft_voter";
import { AllocateProducerIds } from "@odradek/protocol/messages/allocate_producer_ids";
import { AlterClientQuotas } from "@odradek/protocol/messages/alter_client_quotas";
import { AlterPartition } from "@odradek/protocol/messages/alter_partition";
import { AlterPartitionReassignments } from "@odradek/protocol/messages/alter_partition_reassignments";
import { AlterReplicaLogDirs } from "@odradek/protocol/messages/alter_replica_log_dirs";
import { AlterUserScramCredentials } from "@odradek/protocol/messages/alter_user_scram_credentials";
import { AssignReplicasToDirs } from "@odradek/protocol/messages/assign_replicas_to_dirs";
import { BeginQuorumEpoch } from "@odradek/protocol/messages/begin_quorum_epoch";
import { BrokerHeartbeat } from "@odradek/protocol/messages/broker_heartbeat";
import { BrokerRegistration } from "@odradek/protocol/messages/broker_registration";
import { ControllerRegistration } from "@odradek/protocol/messages/controller_registration";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import { DeleteAcls } from "@odradek/protocol/messages/delete_acls";
import { DescribeAcls } from "@odradek/protocol/messages/describe_acls";
import { DescribeClientQuotas } from "@odradek/protocol/messages/describe_client_quotas";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { DescribeLogDirs } from "@odradek/protocol/messages/describe_log_dirs";
import { DescribeQuorum } from "@odradek/protocol/messages/describe_quorum";
import { DescribeUserScramCredentials } from "@odradek/protocol/messages/describe_user_scram_credentials";
import { ElectLeaders } from "@odradek/protocol/messages/elect_leaders";
import { EndQuorumEpoch } from "@odradek/protocol/messages/end_quorum_epoch";
import { Envelope } from "@odradek/protocol/messages/envelope";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { FetchSnapshot } from "@odradek/protocol/messages/fetch_snapshot";
import { ListConfigResources } from "@odradek/protocol/messages/list_config_resources";
import { ListPartitionReassignments } from "@odradek/protocol/messages/list_partition_reassignments";
import {
  AlterBackups,
  BackUpPartitions,
  DescribeBackups,
  VerifyBackup,
} from "@odradek/protocol/messages/odradek/backup";
import { BrokerLoad } from "@odradek/protocol/messages/odradek/broker_load";
import { CompleteSweeps } from "@odradek/protocol/messages/odradek/complete_sweeps";
import {
  AppendCopy,
  CompleteCopy,
  CopyScramCredentials,
  CreateCopy,
} from "@odradek/protocol/messages/odradek/copies";
import { VerifyRemoteLog } from "@odradek/protocol/messages/odradek/verify_remote_log";
import { NodeReport } from "@odradek/protocol/messages/odradek/node_report";
import {
  AppendSchemas,
  CheckSchemasEpoch,
  FetchSchemas,
} from "@odradek/protocol/messages/odradek/schema_log";
import { RemoveRaftVoter } from "@odradek/protocol/messages/remove_raft_voter";
import { UnregisterBroker } from "@odradek/protocol/messages/unregister_broker";
import { UnregisterController } from "@odradek/protocol/messages/unregister_controller";
import { UpdateFeatures } from "@odradek/protocol/messages/update_features";
import { UpdateRaftVoter } from "@odradek/protocol/messages/update_raft_voter";
import { Vote } from "@odradek/protocol/messages/vote";
import {
  type AccessRow,
  both,
  broker,
  controller,
  needs,
  NODE,
  partitionsOf,
  timeoutMs,
} from "./row.ts";

/** Nothing comes of a request of another cluster, where it is allowed. */
const STRANGER = { clusterId: "another cluster", brokerId: 99, brokerEpoch: 1n };

const anyAcl = {
  resourceTypeFilter: 7,
  resourceNameFilter: null,
  principalFilter: "User:nobody",
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};

export const CLUSTER: readonly AccessRow[] = [
  ...both(DescribeAcls, 3, { body: () => anyAcl, needs: [needs("Describe Cluster")] }),
  ...both(CreateAcls, 3, {
    body: () => ({
      creations: [
        {
          resourceType: 2,
          resourceName: "",
          principal: "User:a",
          host: "*",
          operation: 3,
          permissionType: 3,
        },
      ],
    }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(DeleteAcls, 3, { body: () => ({ filters: [anyAcl] }), needs: [needs("Alter Cluster")] }),
  broker(AlterReplicaLogDirs, 2, {
    body: (names) => ({ dirs: [{ path: "/nowhere", topics: partitionsOf(names) }] }),
    needs: [needs("Alter Cluster")],
  }),
  broker(DescribeLogDirs, 4, {
    body: () => ({ topics: null }),
    needs: [needs("Describe Cluster")],
  }),
  ...both(ElectLeaders, 2, {
    body: ({ topic }) => ({ electionType: 0, topicPartitions: [{ topic, partitions: [0] }] }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(AlterPartitionReassignments, 1, {
    body: ({ topic: name }) => ({ topics: [{ name, partitions: [{ partitionIndex: 0 }] }] }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(ListPartitionReassignments, 0, { body: () => ({}), needs: [needs("Describe Cluster")] }),
  broker(DescribeClientQuotas, 1, {
    body: () => ({ components: [], strict: false }),
    needs: [needs("DescribeConfigs Cluster")],
  }),
  ...both(AlterClientQuotas, 1, {
    body: () => ({
      entries: [{ entity: [{ entityType: "user", entityName: "u" }], ops: [] }],
      validateOnly: true,
    }),
    needs: [needs("AlterConfigs Cluster")],
  }),
  broker(DescribeUserScramCredentials, 0, {
    body: () => ({ users: null }),
    needs: [needs("Describe Cluster")],
  }),
  ...both(AlterUserScramCredentials, 0, {
    body: () => ({ deletions: [{ name: "nobody", mechanism: 1 }], upsertions: [] }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(DescribeQuorum, 2, {
    body: () => ({
      topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }],
    }),
    needs: [needs("Describe Cluster")],
  }),
  ...both(UpdateFeatures, 2, {
    body: () => ({ featureUpdates: [], validateOnly: true }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(UnregisterBroker, 0, {
    body: () => ({ brokerId: 99 }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(UnregisterController, 0, {
    body: () => ({ controllerId: 99 }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(AddRaftVoter, 1, {
    body: () => ({
      clusterId: STRANGER.clusterId,
      timeoutMs,
      voterId: 99,
      voterDirectoryId: ZERO_UUID,
      listeners: [],
    }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(RemoveRaftVoter, 0, {
    body: () => ({ clusterId: STRANGER.clusterId, voterId: 99, voterDirectoryId: ZERO_UUID }),
    needs: [needs("Alter Cluster")],
  }),
  broker(ListConfigResources, 1, {
    body: () => ({ resourceTypes: [] }),
    needs: [needs("DescribeConfigs Cluster")],
  }),
  controller(BrokerLoad, 0, {
    body: () => ({ brokerId: 4711, brokerEpoch: 0n, directories: [] }),
    needs: [needs("ClusterAction Cluster")],
  }),
  controller(CompleteSweeps, 0, {
    body: () => ({ brokerId: 4711, brokerEpoch: 0n, keys: [] }),
    needs: [needs("ClusterAction Cluster")],
  }),
  broker(DescribeBackups, 0, { body: () => ({}), needs: [needs("DescribeConfigs Cluster")] }),
  broker(AlterBackups, 0, { body: () => ({ pointId: 1 }), needs: [needs("Alter Cluster")] }),
  broker(VerifyBackup, 0, {
    body: () => ({ pointId: 1, from: { partition: 0, offset: 0 }, isDeep: false }),
    needs: [needs("Alter Cluster")],
  }),
  broker(BackUpPartitions, 0, {
    body: () => ({ pointId: 1, runId: ZERO_UUID, partitions: [] }),
    needs: NODE,
  }),
  broker(VerifyRemoteLog, 0, {
    body: () => ({ topic: "absent", partition: 0, fromOffset: 0n, isDeep: false }),
    needs: [needs("Alter Cluster")],
  }),
  broker(FetchSchemas, 0, {
    body: () => ({ topicId: ZERO_UUID, offset: -1n, lastEpoch: -1 }),
    needs: NODE,
  }),
  ...both(CreateCopy, 0, {
    body: ({ topic }) => ({
      ...{ name: topic, source: "a test", sourceTopic: topic, sourceEpoch: 0, nextProducerId: -1n },
      ...{ topicId: ZERO_UUID, replacedId: ZERO_UUID, numPartitions: 1, replicationFactor: 1 },
      ...{ configs: [], validateOnly: true },
    }),
    needs: [needs("Alter Cluster"), needs("Read Topic"), needs("Write Topic")],
  }),
  broker(AppendCopy, 0, {
    body: () => ({
      topicId: ZERO_UUID,
      partition: 0,
      offset: 0n,
      records: null,
      logStartOffset: -1n,
    }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(CompleteCopy, 0, {
    body: () => ({ topicId: ZERO_UUID, leaderEpochs: [] }),
    needs: [needs("Alter Cluster")],
  }),
  ...both(CopyScramCredentials, 0, {
    body: () => ({ credentials: [] }),
    needs: [needs("Alter Cluster")],
  }),
  broker(CheckSchemasEpoch, 0, {
    body: () => ({ topicId: ZERO_UUID, leaderEpoch: 0 }),
    needs: NODE,
  }),
  broker(AppendSchemas, 0, {
    body: () => ({ topicId: ZERO_UUID, offset: 0n, records: [] }),
    needs: NODE,
  }),
  ...both(NodeReport, 0, {
    body: () => ({ section: "log", reportId: 0 }),
    needs: [needs("DescribeConfigs Cluster"), needs("Describe Cluster")],
  }),
  ...both(NodeReport, 0, {
    variant: "CPU profile or heap snapshot",
    // So does "heap", which only the node's own machine gets.
    body: () => ({ section: "profile", reportId: 0 }),
    needs: [needs("Alter Cluster")],
  }),
  broker(DescribeCluster, 2, {
    body: () => ({ includeClusterAuthorizedOperations: true, includeFencedBrokers: false }),
    needs: [],
  }),
  controller(DescribeCluster, 2, {
    variant: "to a controller",
    body: () => ({
      includeClusterAuthorizedOperations: true,
      endpointType: 2,
      includeFencedBrokers: false,
    }),
    needs: [needs("Alter Cluster")],
  }),
];

export const NODES: readonly AccessRow[] = [
  controller(Envelope, 0, {
    body: () => ({
      requestData: new Uint8Array(0),
      requestPrincipal: null,
      clientHostAddress: new Uint8Array(4),
    }),
    needs: NODE,
  }),
  controller(Fetch, 17, {
    variant: "to a controller",
    body: () => ({
      clusterId: STRANGER.clusterId,
      maxWaitMs: 0,
      minBytes: 0,
      topics: [],
      forgottenTopicsData: [],
    }),
    needs: NODE,
  }),
  controller(FetchSnapshot, 1, {
    body: () => ({ clusterId: STRANGER.clusterId, topics: [] }),
    needs: NODE,
  }),
  controller(Vote, 2, {
    body: () => ({ clusterId: STRANGER.clusterId, topics: [] }),
    needs: NODE,
  }),
  controller(BeginQuorumEpoch, 1, {
    body: () => ({ clusterId: STRANGER.clusterId, topics: [], leaderEndpoints: [] }),
    needs: NODE,
  }),
  controller(EndQuorumEpoch, 1, {
    body: () => ({ clusterId: STRANGER.clusterId, topics: [], leaderEndpoints: [] }),
    needs: NODE,
  }),
  controller(UpdateRaftVoter, 0, {
    body: () => ({
      clusterId: STRANGER.clusterId,
      currentLeaderEpoch: 0,
      voterId: 99,
      voterDirectoryId: ZERO_UUID,
      listeners: [],
      kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
    }),
    needs: NODE,
  }),
  controller(BrokerRegistration, 4, {
    body: () => ({
      ...STRANGER,
      incarnationId: ZERO_UUID,
      listeners: [],
      features: [],
      rack: null,
      logDirs: [],
    }),
    needs: NODE,
  }),
  controller(BrokerHeartbeat, 1, {
    body: () => ({
      ...STRANGER,
      currentMetadataOffset: 0n,
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
    }),
    needs: NODE,
  }),
  controller(AlterPartition, 3, { body: () => ({ ...STRANGER, topics: [] }), needs: NODE }),
  controller(AssignReplicasToDirs, 0, {
    body: () => ({ ...STRANGER, directories: [] }),
    needs: NODE,
  }),
  controller(AllocateProducerIds, 0, { body: () => STRANGER, needs: NODE }),
  controller(ControllerRegistration, 0, {
    body: () => ({
      controllerId: 99,
      incarnationId: ZERO_UUID,
      zkMigrationReady: false,
      listeners: [],
      features: [],
    }),
    needs: NODE,
  }),
];
