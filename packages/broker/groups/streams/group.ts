// A streams group (KIP-1071). It is coordinated by epochs like a consumer group, with tasks in the
// place of partitions and a topology in the place of subscriptions.
//
//   group epoch ──assignor──▶ assignment epoch ──reconciliation──▶ member epochs
//    (Assigning)                (Reconciling)                        (Stable)

import type {
  StreamsGroupMemberMetadataValue,
  StreamsGroupMetadataValue,
} from "@odradek/protocol/schemas/group/mod";
import {
  EMPTY_EPOCH_GROUP,
  type EpochGroup,
  INITIAL_EPOCH,
  type MemberEpochs,
} from "../epochs/group.ts";
import type { TaskOffset } from "./assignor/sticky.ts";
import { NO_TASKS, type Tasks } from "./tasks.ts";
import type { TopologyPlan } from "./topology/plan.ts";
import type { Topology } from "./topology/topology.ts";

/** The tasks that a member holds on its way to its target. */
export interface CurrentTasks extends MemberEpochs {
  /** Unrevoked: it must release `revoking`. Unreleased: it waits for other members to do so. */
  readonly state: "stable" | "unrevoked" | "unreleased";
  readonly assigned: Tasks;
  readonly revoking: Tasks;
}

export interface StreamsMember {
  readonly id: string;
  /** Client tags are sorted by key. */
  readonly metadata: StreamsGroupMemberMetadataValue;
  readonly current: CurrentTasks;
  /** Not in the log. */
  readonly taskOffsets: readonly TaskOffset[];
  /** Not in the log. */
  readonly taskEndOffsets: readonly TaskOffset[];
}

/** What a group's topology amounts to for one version of the cluster's topics. */
export interface CheckedTopology {
  /** See `topicsVersion`. */
  readonly version: object;
  readonly metadataHash: bigint;
  readonly plan: TopologyPlan;
}

export interface StreamsGroup extends EpochGroup<StreamsMember, Tasks> {
  readonly type: "streams";
  /** The group record, which has the group epoch. */
  readonly metadata: StreamsGroupMetadataValue;
  /** Undefined only while the records of the group are incomplete. */
  readonly topology: Topology | undefined;

  // The following fields are not in the log.
  readonly checked: CheckedTopology | undefined;
  /** Whether the group waits for more members before its first assignment. */
  readonly isInitialDelay: boolean;
  /** The first member that has requested a shutdown of the application. */
  readonly shutdownMemberId: string | undefined;
  /** Changes whenever the partitions of the members' endpoints do. */
  readonly endpointEpoch: number;
  /** Whether a member with an endpoint has left since the last assignment. */
  readonly hasLostEndpoint: boolean;
}

export function emptyStreamsGroup(id: string): StreamsGroup {
  return {
    ...EMPTY_EPOCH_GROUP,
    type: "streams",
    id,
    metadata: {
      epoch: INITIAL_EPOCH,
      metadataHash: 0n,
      validatedTopologyEpoch: -1,
      lastAssignmentConfigs: [],
      storedDescriptionTopologyEpoch: -1,
      failedDescriptionTopologyEpoch: -1,
    },
    topology: undefined,
    checked: undefined,
    isInitialDelay: false,
    shutdownMemberId: undefined,
    endpointEpoch: 0,
    hasLostEndpoint: false,
  };
}

export function newStreamsMember(id: string): StreamsMember {
  return {
    id,
    metadata: {
      instanceId: null,
      rackId: null,
      clientId: "",
      clientHost: "",
      rebalanceTimeoutMs: -1,
      topologyEpoch: -1,
      processId: "",
      userEndpoint: null,
      clientTags: [],
    },
    current: {
      epoch: 0,
      previousEpoch: 0,
      state: "stable",
      assigned: NO_TASKS,
      revoking: NO_TASKS,
    },
    taskOffsets: [],
    taskEndOffsets: [],
  };
}

export function streamsStateOf(
  group: StreamsGroup,
): "Empty" | "NotReady" | "Assigning" | "Reconciling" | "Stable" {
  if (group.members.size === 0) return "Empty";
  if (group.topology?.epoch !== group.metadata.validatedTopologyEpoch) return "NotReady";
  if (group.metadata.epoch > group.assignmentEpoch) return "Assigning";
  const isStable = group.members.values().every((member) => hasReachedTarget(group, member));
  return isStable ? "Stable" : "Reconciling";
}

export function hasReachedTarget(group: StreamsGroup, { current }: StreamsMember): boolean {
  return current.state === "stable" && current.epoch === group.assignmentEpoch;
}
