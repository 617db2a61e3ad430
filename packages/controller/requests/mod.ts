// Every API that a controller serves: the one list. ApiVersions is made from it.

import type { Bug, Clock, NodeId } from "@odradek/base";
import { finalizedFeatures, SUPPORTED_FEATURES } from "@odradek/metadata";
import { configuredResources } from "@odradek/metadata/access/configured_resources";
import type { Loggers, Lookup, ResolvedConfig } from "@odradek/metadata/configs/mod";
import {
  allowAll,
  apiVersionsEndpoint,
  Dispatch,
  type Endpoint,
  type Hooks,
  type Logger,
  nodeReportEndpoint,
  type RareLines,
  SASL_ENDPOINTS,
  type TellReport,
  THIS_BROKER,
  type ThreadCounters,
  type ThreadTls,
} from "@odradek/network";
import type { LargeRequests } from "@odradek/network/bounds/large_requests";
import { CreateTopics } from "@odradek/protocol/messages/create_topics";
import { Envelope } from "@odradek/protocol/messages/envelope";
import { BrokerLoad } from "@odradek/protocol/messages/odradek/broker_load";
import { CompleteSweeps } from "@odradek/protocol/messages/odradek/complete_sweeps";
import { SyncMirror } from "@odradek/protocol/messages/odradek/mirror_sync";
import { UpdateMirror } from "@odradek/protocol/messages/odradek/mirrors";
import { auditedOnController } from "../audit/endpoints.ts";
import type { ClusterBalancer } from "../balancer/balancer.ts";
import type { Fencing } from "../sessions/fencing.ts";
import type { Controller } from "../controller.ts";
import type { LogComparisons } from "../elections/log_comparisons.ts";
import type { PartitionChanges } from "../partition_changes.ts";
import type { ReplicaLinks } from "../quorum/replicas.ts";
import { aclEndpoints } from "./acls.ts";
import { addRaftVoterEndpoint } from "./add_raft_voter.ts";
import { allocateProducerIdsEndpoint } from "./allocate_producer_ids.ts";
import { alterClientQuotasEndpoint } from "./alter_client_quotas.ts";
import { alterConfigsEndpoint, incrementalAlterConfigsEndpoint } from "./alter_configs.ts";
import { alterPartitionEndpoint } from "./alter_partition.ts";
import { alterPartitionReassignmentsEndpoint } from "./alter_partition_reassignments.ts";
import { alterUserScramCredentialsEndpoint } from "./alter_user_scram_credentials.ts";
import { assignReplicasToDirsEndpoint } from "./assign_replicas_to_dirs.ts";
import { beginQuorumEpochEndpoint } from "./begin_quorum_epoch.ts";
import { brokerHeartbeatEndpoint } from "./broker_heartbeat.ts";
import { brokerLoadEndpoint } from "./broker_load.ts";
import { brokerRegistrationEndpoint } from "./broker_registration.ts";
import { completeSweepsEndpoint } from "./complete_sweeps.ts";
import { controllerRegistrationEndpoint } from "./controller_registration.ts";
import { copyEndpoints } from "./copies.ts";
import { createPartitionsEndpoint } from "./create_partitions.ts";
import { createTopicsEndpoint } from "./create_topics.ts";
import { delegationTokenEndpoints } from "./delegation_tokens.ts";
import { deleteTopicsEndpoint } from "./delete_topics.ts";
import { describeAclsEndpoint } from "./describe_acls.ts";
import { describeClusterEndpoint, type ClusterFacts } from "./describe_cluster.ts";
import { describeConfigsEndpoint } from "./describe_configs.ts";
import { describeQuorumEndpoint, type QuorumFacts } from "./describe_quorum.ts";
import { electLeadersEndpoint } from "./elect_leaders.ts";
import { endQuorumEpochEndpoint } from "./end_quorum_epoch.ts";
import { envelopeEndpoint, handedOn } from "./envelope.ts";
import { fetchEndpoint } from "./fetch.ts";
import { fetchSnapshotEndpoint } from "./fetch_snapshot.ts";
import { listPartitionReassignmentsEndpoint } from "./list_partition_reassignments.ts";
import { alterMirrorEndpoint, switchEndpoints, updateMirrorEndpoint } from "./mirrors.ts";
import { syncMirrorEndpoint } from "./sync_mirror.ts";
import { tellingOfOutsiders } from "./outsiders.ts";
import type { TlsNode } from "./own_tls.ts";
import type { QuorumMember } from "./quorum_member.ts";
import { type ActiveController, relayed } from "./relayed.ts";
import { removeRaftVoterEndpoint } from "./remove_raft_voter.ts";
import { unregisterBrokerEndpoint } from "./unregister_broker.ts";
import { unregisterControllerEndpoint } from "./unregister_controller.ts";
import { updateFeaturesEndpoint } from "./update_features.ts";
import { type UpdatedQuorum, updateRaftVoterEndpoint } from "./update_raft_voter.ts";
import { voteEndpoint } from "./vote.ts";

export interface ControllerServices {
  readonly controller: Controller;
  readonly clock: Clock;
  readonly changes: PartitionChanges;
  /** Absent: hosts can only be named by their address. */
  readonly lookup: Lookup | undefined;
  readonly sessions: Fencing;
  readonly comparisons: LogComparisons;
  readonly balancer: Pick<ClusterBalancer, "reported">;
  readonly nodeId: NodeId;
  readonly quorum: ClusterFacts & QuorumFacts & QuorumMember & UpdatedQuorum;
  readonly config: ResolvedConfig;
  readonly configImage: TlsNode["configImage"];
  /** Those of this node. */
  readonly loggers: Loggers;
  readonly tls: Pick<ThreadTls<ResolvedConfig>, "check">;
  readonly replicas: Pick<ReplicaLinks, "relay">;
  readonly hooks: Hooks;
  readonly logger: Logger;
  readonly lines: RareLines;
  readonly largeRequests: LargeRequests;
  /** Those of the thread. */
  readonly counters: ThreadCounters | undefined;
  /** See `nodeReportEndpoint`. */
  readonly tellReport: TellReport | undefined;
  readonly fatal: (bug: Bug) => void;
}

/** What is served to everybody who connects. */
export function controllerDispatch(services: ControllerServices): Dispatch {
  const endpoints = auditedOnController(services, publicEndpoints(services));
  return dispatchOf(services, [...endpoints, versionsEndpoint(services, endpoints)]);
}

function publicEndpoints(services: ControllerServices): Endpoint[] {
  const { quorum, hooks, nodeId, config, loggers, lines } = services;
  const ofReplicas = [
    voteEndpoint(quorum, hooks),
    beginQuorumEpochEndpoint(quorum, hooks),
    endQuorumEpochEndpoint(quorum, hooks),
    fetchEndpoint(quorum, hooks),
    fetchSnapshotEndpoint(quorum, hooks),
    updateRaftVoterEndpoint(quorum, hooks),
  ];
  return [
    ...ofClients(services),
    ...delegationTokenEndpoints({ ...services, isForwarded: false }),
    ...[...ofBrokers(services, hooks), ...ofReplicas].map((one) => tellingOfOutsiders(one, lines)),
    describeClusterEndpoint(quorum, hooks),
    describeAclsEndpoint({ config, clock: services.largeRequests.clock }, quorum, hooks),
    describeConfigsEndpoint({ nodeId, config, loggers, image: quorum.image }, hooks),
    nodeReportEndpoint(services.tellReport, hooks, () => configuredResources(quorum.image())),
    ...SASL_ENDPOINTS,
  ];
}

/**
 * What the broker of this node is served, also while the active controller is elsewhere. The broker
 * itself may do everything; a client whose request it forwards may do what its ACLs say.
 */
export function localDispatch(services: ControllerServices, active: ActiveController): Dispatch {
  const { controller, changes } = services;
  const hooks = allowAll;
  const served = [
    ...ofBrokers(services, hooks),
    // The broker creates internal topics and gives them their replicas.
    createTopicsEndpoint(changes, hooks),
    alterPartitionReassignmentsEndpoint(controller, hooks),
    incrementalAlterConfigsEndpoint(controller, hooks, services),
    // The broker advertises the APIs that it forwards in the active controller's versions.
    versionsEndpoint(services, publicEndpoints(services)),
  ];
  // These may be large or slow, so they do not share the connection of the heartbeats.
  const isOfClient = ({ api }: Endpoint): boolean =>
    [Envelope, CreateTopics, BrokerLoad, CompleteSweeps, UpdateMirror, SyncMirror].some(
      (one) => one === api,
    );
  const endpoints = auditedOnController(services, served, THIS_BROKER).map((one) =>
    relayed(one, active, isOfClient(one)),
  );
  return dispatchOf({ ...services, hooks }, endpoints);
}

function versionsEndpoint(services: ControllerServices, others: readonly Endpoint[]): Endpoint {
  const { quorum, nodeId } = services;
  const own: Endpoint = apiVersionsEndpoint(
    () => [...others, own],
    () => {
      const image = quorum.image();
      const finalized = finalizedFeatures(image);
      return { supported: SUPPORTED_FEATURES, finalized, epoch: image.endOffset - 1 };
    },
    { clusterId: quorum.clusterId, nodeId },
  );
  return own;
}

function dispatchOf(services: ControllerServices, endpoints: Endpoint[]): Dispatch {
  const { hooks, logger, fatal, counters, largeRequests } = services;
  return new Dispatch({ endpoints, hooks, logger, fatal, counters, largeRequests });
}

/** What clients ask of any broker, and brokers hand on. */
function ofClients(services: ControllerServices, isForwarded = false): Endpoint[] {
  const { controller, changes, nodeId, quorum, config, hooks } = services;
  return [
    createTopicsEndpoint(changes, hooks),
    createPartitionsEndpoint(changes, hooks),
    deleteTopicsEndpoint(changes, hooks, config),
    alterConfigsEndpoint(controller, hooks, { ...services, isForwarded }),
    incrementalAlterConfigsEndpoint(controller, hooks, { ...services, isForwarded }),
    alterClientQuotasEndpoint(controller, hooks, services.lookup),
    alterUserScramCredentialsEndpoint(controller, hooks),
    ...aclEndpoints(controller, hooks, config),
    alterMirrorEndpoint(controller, hooks),
    ...switchEndpoints(controller, hooks),
    ...copyEndpoints(controller, hooks),
    updateFeaturesEndpoint(controller, hooks, { nodeId, quorum }),
    electLeadersEndpoint(controller, hooks),
    unregisterBrokerEndpoint(controller, hooks),
    unregisterControllerEndpoint(controller, quorum, hooks),
    alterPartitionReassignmentsEndpoint(controller, hooks),
    listPartitionReassignmentsEndpoint(controller, hooks, services.clock),
    describeQuorumEndpoint(quorum, hooks),
    addRaftVoterEndpoint(quorum, hooks),
    removeRaftVoterEndpoint(quorum, hooks),
  ];
}

/** What brokers and controllers ask of the active controller. `hooks`: for the node that asks. */
function ofBrokers(services: ControllerServices, hooks: Hooks): Endpoint[] {
  const { controller, sessions, logger } = services;
  const tokens = delegationTokenEndpoints({ ...services, isForwarded: true });
  const endpoints = auditedOnController(services, [...ofClients(services, true), ...tokens]);
  const handed = dispatchOf(services, endpoints.map(handedOn));
  return [
    envelopeEndpoint(handed, hooks),
    brokerRegistrationEndpoint(controller, sessions, { hooks, logger }),
    brokerHeartbeatEndpoint(controller, sessions, hooks),
    brokerLoadEndpoint(services.balancer, hooks),
    updateMirrorEndpoint(controller, hooks),
    syncMirrorEndpoint(controller, hooks),
    completeSweepsEndpoint(controller, hooks),
    alterPartitionEndpoint(controller, services.comparisons, hooks),
    assignReplicasToDirsEndpoint(controller, hooks),
    allocateProducerIdsEndpoint(controller, hooks),
    controllerRegistrationEndpoint(controller, hooks),
  ];
}
