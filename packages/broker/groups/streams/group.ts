// A streams group (KIP-1071). It is coordinated by epochs like a consumer group, with tasks in the
// place of partitions and a topology in the place of subscriptions.
//
//   group epoch ──assignor──▶ assignment epoch ──reconciliation──▶ member epochs
//    (Assigning)                (Reconciling)                        (Stable)

import { PersistentMap } from "@odradek/metadata";
import type {
  StreamsGroupMemberMetadataValue,
  StreamsGroupMetadataValue,
} from "@odradek/protocol/schemas/group/mod";
import { INITIAL_EPOCH } from "../assignments/epochs.ts";
import type { TaskOffset } from "./assignor/sticky.ts";
import { NO_TASKS, type Tasks } from "./tasks.ts";
import type { TopologyPlan } from "./topology/plan.ts";
import type { Topology } from "./topology/topology.ts";

/** The tasks that a member holds on its way to its target. */
export interface CurrentTasks {
  readonly epoch: number;
  /** A heartbeat may still carry it if the response with `epoch` was lost. */
  readonly previousEpoch: number;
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

export interface StreamsGroup {
  readonly type: "streams";
  readonly id: string;
  /** The group record, which has the group epoch. */
  readonly metadata: StreamsGroupMetadataValue;
  /** Undefined only while the records of the group are incomplete. */
  readonly topology: Topology | undefined;
  readonly members: PersistentMap<StreamsMember>;
  readonly assignmentEpoch: number;
  /** Wall clock ms of the last assignment; 0 if the next one need not wait. */
  readonly assignedMs: number;
  readonly targets: PersistentMap<Tasks>;

  // The following fields are not in the log.
  readonly checked: CheckedTopology | undefined;
  /** Whether the group waits for more members before its first assignment. */
  readonly isInitialDelay: boolean;
  /** The assignment that is being computed or written in the background. */
  readonly pendingAssignment: TaskAssignmentJob | undefined;
  /** The first member that has requested a shutdown of the application. */
  readonly shutdownMemberId: string | undefined;
  /** Changes whenever the partitions of the members' endpoints do. */
  readonly endpointEpoch: number;
  /** Whether a member with an endpoint has left since the last assignment. */
  readonly hasLostEndpoint: boolean;
}

export interface TaskAssignmentJob {
  /** The group when the job began. */
  readonly group: StreamsGroup;
}

export function emptyStreamsGroup(id: string): StreamsGroup {
  return {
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
    members: PersistentMap.empty(),
    assignmentEpoch: INITIAL_EPOCH,
    assignedMs: 0,
    targets: PersistentMap.empty(),
    checked: undefined,
    isInitialDelay: false,
    pendingAssignment: undefined,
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

/** The static member with an instance id. `likelyId` saves the search if it is that member's id. */
export function memberOfInstance(
  { members }: StreamsGroup,
  instanceId: string,
  likelyId: string,
): StreamsMember | undefined {
  const likely = members.get(likelyId);
  if (likely?.metadata.instanceId === instanceId) return likely;
  return members.values().find(({ metadata }) => metadata.instanceId === instanceId);
}
