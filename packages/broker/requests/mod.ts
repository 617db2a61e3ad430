// Every API that a broker serves to clients: the one list. ApiVersions is made from it.

import {
  apiVersionsEndpoint,
  type Endpoint,
  nodeReportEndpoint,
  SASL_ENDPOINTS,
} from "@odradek/network";
import { finalizedFeatures, SUPPORTED_FEATURES } from "@odradek/metadata";
import { configuredResources } from "@odradek/metadata/access/configured_resources";
import type { TopicCreation } from "../cluster/topic_creation.ts";
import { addOffsetsToTxnEndpoint } from "./add_offsets_to_txn.ts";
import { addPartitionsToTxnEndpoint } from "./add_partitions_to_txn.ts";
import { advertisedEndpoints } from "./advertised_versions.ts";
import { alterConfigsEndpoint, incrementalAlterConfigsEndpoint } from "./alter_configs.ts";
import { alterReplicaLogDirsEndpoint } from "./alter_replica_log_dirs.ts";
import { alterShareGroupOffsetsEndpoint } from "./alter_share_group_offsets.ts";
import { appendCopyEndpoint } from "./append_copy.ts";
import { backupEndpoints } from "./backup.ts";
import { consumerGroupDescribeEndpoint } from "./consumer_group_describe.ts";
import { consumerGroupHeartbeatEndpoint } from "./consumer_group_heartbeat.ts";
import { createPartitionsEndpoint } from "./create_partitions.ts";
import { createTopicsEndpoint } from "./create_topics.ts";
import { deleteGroupsEndpoint } from "./delete_groups.ts";
import { deleteRecordsEndpoint } from "./delete_records.ts";
import { delegationTokenEndpoints } from "./delegation_tokens.ts";
import { deleteShareGroupOffsetsEndpoint } from "./delete_share_group_offsets.ts";
import { deleteTopicsEndpoint } from "./delete_topics.ts";
import { describeAclsEndpoint } from "./describe_acls.ts";
import { describeClientQuotasEndpoint } from "./describe_client_quotas.ts";
import { describeClusterEndpoint } from "./describe_cluster.ts";
import { describeConfigsEndpoint } from "./describe_configs.ts";
import { describeGroupsEndpoint } from "./describe_groups.ts";
import { describeLogDirsEndpoint } from "./describe_log_dirs.ts";
import { describeProducersEndpoint } from "./describe_producers.ts";
import { describeShareGroupOffsetsEndpoint } from "./describe_share_group_offsets.ts";
import { describeTopicPartitionsEndpoint } from "./describe_topic_partitions.ts";
import { describeTransactionsEndpoint } from "./describe_transactions.ts";
import { describeUserScramCredentialsEndpoint } from "./describe_user_scram_credentials.ts";
import { endTxnEndpoint } from "./end_txn.ts";
import { fetchEndpoint } from "./fetch.ts";
import { findCoordinatorEndpoint } from "./find_coordinator.ts";
import { forwardedEndpoints } from "./forwarded.ts";
import { heartbeatEndpoint } from "./heartbeat.ts";
import { initProducerIdEndpoint } from "./init_producer_id.ts";
import { joinGroupEndpoint } from "./join_group.ts";
import { leaveGroupEndpoint } from "./leave_group.ts";
import { listConfigResourcesEndpoint } from "./list_config_resources.ts";
import { listGroupsEndpoint } from "./list_groups.ts";
import { listOffsetsEndpoint } from "./list_offsets.ts";
import { listTransactionsEndpoint } from "./list_transactions.ts";
import { metadataEndpoint } from "./metadata.ts";
import { mirrorEndpoints } from "./mirrors.ts";
import { offsetCommitEndpoint } from "./offset_commit.ts";
import { offsetDeleteEndpoint } from "./offset_delete.ts";
import { offsetFetchEndpoint } from "./offset_fetch.ts";
import { offsetForLeaderEpochEndpoint } from "./offset_for_leader_epoch.ts";
import { produceEndpoint } from "./produce.ts";
import { schemaLogEndpoints } from "./schema_log.ts";
import { shareGroupStateEndpoints } from "./share_group_state.ts";
import { shareAcknowledgeEndpoint } from "./share_acknowledge.ts";
import { shareFetchEndpoint } from "./share_fetch.ts";
import { shareGroupDescribeEndpoint } from "./share_group_describe.ts";
import { shareGroupHeartbeatEndpoint } from "./share_group_heartbeat.ts";
import { streamsGroupDescribeEndpoint } from "./streams_group_describe.ts";
import { streamsGroupHeartbeatEndpoint } from "./streams_group_heartbeat.ts";
import { topologyDescriptionUpdateEndpoint } from "./streams_group_topology_description_update.ts";
import { syncGroupEndpoint } from "./sync_group.ts";
import type { Services } from "./services.ts";
import { telemetryEndpoints } from "./telemetry.ts";
import { txnOffsetCommitEndpoint } from "./txn_offset_commit.ts";
import { verifyRemoteLogEndpoint } from "./verify_remote_log.ts";
import { writeTxnMarkersEndpoint } from "./write_txn_markers.ts";

export function brokerEndpoints(
  services: Services & { readonly creation: TopicCreation },
): Endpoint[] {
  const endpoints: Endpoint[] = [
    produceEndpoint(services),
    fetchEndpoint(services),
    shareFetchEndpoint(services),
    shareAcknowledgeEndpoint(services),
    listOffsetsEndpoint(services),
    metadataEndpoint(services),
    findCoordinatorEndpoint(services),
    createTopicsEndpoint(services),
    deleteTopicsEndpoint(services),
    deleteRecordsEndpoint(services),
    appendCopyEndpoint(services),
    initProducerIdEndpoint(services),
    offsetForLeaderEpochEndpoint(services),
    describeClusterEndpoint(services),
    describeProducersEndpoint(services),
    writeTxnMarkersEndpoint(services),
    describeTopicPartitionsEndpoint(services),
    describeConfigsEndpoint(services),
    alterConfigsEndpoint(services),
    incrementalAlterConfigsEndpoint(services),
    listConfigResourcesEndpoint(services),
    createPartitionsEndpoint(services),
    describeLogDirsEndpoint(services),
    alterReplicaLogDirsEndpoint(services),
    verifyRemoteLogEndpoint(services),
    describeAclsEndpoint(services),
    describeClientQuotasEndpoint(services),
    describeUserScramCredentialsEndpoint(services),
    ...forwardedEndpoints(services),
    ...SASL_ENDPOINTS,
    ...delegationTokenEndpoints(services),
    ...groupEndpoints(services),
    ...shareGroupStateEndpoints(services),
    ...schemaLogEndpoints(services),
    ...backupEndpoints(services),
    ...telemetryEndpoints(services),
    ...mirrorEndpoints(services),
    addPartitionsToTxnEndpoint(services),
    addOffsetsToTxnEndpoint(services),
    endTxnEndpoint(services),
    describeTransactionsEndpoint(services),
    listTransactionsEndpoint(services),
    nodeReportEndpoint(services.tellReport, services.hooks, () =>
      configuredResources(services.image())),
  ];
  const advertised = () => advertisedEndpoints(endpoints, services.controller.versions);
  const apiVersions = apiVersionsEndpoint(advertised, () => {
    const image = services.image();
    const finalized = finalizedFeatures(image);
    return { supported: SUPPORTED_FEATURES, finalized, epoch: image.endOffset - 1 };
  }, services);
  endpoints.push(apiVersions);
  return endpoints;
}

function groupEndpoints(services: Services): Endpoint[] {
  return [
    joinGroupEndpoint(services),
    syncGroupEndpoint(services),
    heartbeatEndpoint(services),
    leaveGroupEndpoint(services),
    consumerGroupHeartbeatEndpoint(services),
    consumerGroupDescribeEndpoint(services),
    shareGroupHeartbeatEndpoint(services),
    shareGroupDescribeEndpoint(services),
    describeShareGroupOffsetsEndpoint(services),
    alterShareGroupOffsetsEndpoint(services),
    deleteShareGroupOffsetsEndpoint(services),
    streamsGroupHeartbeatEndpoint(services),
    streamsGroupDescribeEndpoint(services),
    topologyDescriptionUpdateEndpoint(services),
    offsetCommitEndpoint(services),
    txnOffsetCommitEndpoint(services),
    offsetFetchEndpoint(services),
    offsetDeleteEndpoint(services),
    listGroupsEndpoint(services),
    describeGroupsEndpoint(services),
    deleteGroupsEndpoint(services),
  ];
}
