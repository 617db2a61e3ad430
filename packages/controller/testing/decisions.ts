// The sliced decisions as plain functions, for tests of what they decide.

import { runSteps, type Steps } from "@odradek/base/steps";
import * as alterClientQuotas from "../decide/alter_client_quotas.ts";
import * as alterConfigs from "../decide/alter_configs.ts";
import * as alterPartition from "../decide/alter_partition.ts";
import * as alterPartitionReassignments from "../decide/alter_partition_reassignments.ts";
import * as assignReplicasToDirs from "../decide/assign_replicas_to_dirs.ts";
import * as brokerHeartbeat from "../decide/broker_heartbeat.ts";
import * as createAcls from "../decide/create_acls.ts";
import * as createPartitions from "../decide/create_partitions.ts";
import * as createTopics from "../decide/create_topics.ts";
import * as deleteAcls from "../decide/delete_acls.ts";
import * as deleteTopics from "../decide/delete_topics.ts";
import * as electLeaders from "../decide/elect_leaders.ts";
import * as leaders from "../decide/leaders.ts";
import * as links from "../decide/mirroring/links.ts";
import * as periodicElections from "../decide/periodic_elections.ts";
import * as registerBroker from "../decide/register_broker.ts";
import * as unregisterBroker from "../decide/unregister_broker.ts";

function unsliced<Args extends unknown[], T>(
  decide: (...args: Args) => Steps<T>,
): (...args: Args) => T {
  return (...args) => runSteps(decide(...args));
}

export const decideAlterClientQuotas = unsliced(alterClientQuotas.decideAlterClientQuotas);
export const decideAlterConfigs = unsliced(alterConfigs.decideAlterConfigs);
export const decideAlterPartition = unsliced(alterPartition.decideAlterPartition);
export const decideAlterPartitionReassignments = unsliced(
  alterPartitionReassignments.decideAlterPartitionReassignments,
);
export const decideAssignReplicasToDirs = unsliced(assignReplicasToDirs.decideAssignReplicasToDirs);
export const decideBrokerHeartbeat = unsliced(brokerHeartbeat.decideBrokerHeartbeat);
export const decideCreateAcls = unsliced(createAcls.decideCreateAcls);
export const decideCreatePartitions = unsliced(createPartitions.decideCreatePartitions);
export const decideCreateTopics = unsliced(createTopics.decideCreateTopics);
export const decideDeleteAcls = unsliced(deleteAcls.decideDeleteAcls);
export const decideDeleteTopics = unsliced(deleteTopics.decideDeleteTopics);
export const decideElectLeaders = unsliced(electLeaders.decideElectLeaders);
export const leadsAnything = unsliced(leaders.leadsAnything);
export const recordsWithBroker = unsliced(leaders.recordsWithBroker);
export const recordsWithoutBroker = unsliced(leaders.recordsWithoutBroker);
export const recordsWithoutContent = unsliced(leaders.recordsWithoutContent);
export const decideAlterMirror = unsliced(links.decideAlterMirror);
export const decideUpdateMirror = unsliced(links.decideUpdateMirror);
export const decidePreferredElections = unsliced(periodicElections.decidePreferredElections);
export const decideUncleanElections = unsliced(periodicElections.decideUncleanElections);
export const decideRegisterBroker = unsliced(registerBroker.decideRegisterBroker);
export const decideUnregisterBroker = unsliced(unregisterBroker.decideUnregisterBroker);
