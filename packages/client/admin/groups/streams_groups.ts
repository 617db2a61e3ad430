// Describes streams groups (KIP-1071): their topology, members and tasks.

import { StreamsGroupDescribe } from "@odradek/protocol/messages/streams_group_describe";
import type { Response } from "@odradek/protocol/schema/mod";
import type { Connections } from "../../cluster/connections.ts";
import type { NodeView } from "../../cluster/view.ts";
import { askCoordinators } from "../ask_coordinators.ts";
import type { Outcome } from "../outcome.ts";
import { nodeOf, onlyGroup } from "./descriptions.ts";

/** Tasks of one subtopology. A task has the number of its input partitions. */
export interface StreamsTasks {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
}

export interface StreamsAssignment {
  readonly activeTasks: readonly StreamsTasks[];
  readonly standbyTasks: readonly StreamsTasks[];
  readonly warmupTasks: readonly StreamsTasks[];
}

/** A stream thread. */
export interface DescribedStreamsMember {
  readonly memberId: string;
  /** The `group.instance.id` of a static member; null: the member is dynamic. */
  readonly instanceId: string | null;
  readonly clientId: string;
  /** `/` and the IP address, as brokers report it. */
  readonly host: string;
  /** Identifies the application instance, whose threads share it. */
  readonly processId: string;
  /** The instance's `application.server`, for interactive queries; null: it has none. */
  readonly endpoint: { readonly host: string; readonly port: number } | null;
  readonly memberEpoch: number;
  readonly topologyEpoch: number;
  /** Whether the member still uses the classic protocol. */
  readonly isClassic: boolean;
  readonly assignment: StreamsAssignment;
  /** The assignment after the rebalance in progress. */
  readonly targetAssignment: StreamsAssignment;
}

export interface DescribedSubtopology {
  readonly subtopologyId: string;
  readonly sourceTopics: readonly string[];
  readonly repartitionSourceTopics: readonly string[];
  readonly repartitionSinkTopics: readonly string[];
  readonly changelogTopics: readonly string[];
}

export interface StreamsGroupDescription {
  readonly groupId: string;
  /** `Empty`, `NotReady`, `Assigning`, `Reconciling` or `Stable`. */
  readonly state: string;
  /** The task assignor; null: the broker does not report it. */
  readonly assignor: string | null;
  readonly groupEpoch: number;
  /** The group epoch for which the target assignment was computed. */
  readonly targetAssignmentEpoch: number;
  /** Null if the broker reports no topology. */
  readonly topologyEpoch: number | null;
  /** Null if the broker does not report them, as it may while topics are missing. */
  readonly subtopologies: readonly DescribedSubtopology[] | null;
  /** The broker that coordinates the group. */
  readonly coordinator: NodeView;
  readonly members: readonly DescribedStreamsMember[];
}

type Group = Response<typeof StreamsGroupDescribe>["groups"][number];

/** A group that does not exist, or has another type, is rejected with GROUP_ID_NOT_FOUND. */
export function describeStreamsGroups(
  cluster: Connections,
  groupIds: readonly string[],
): Promise<Map<string, Outcome<StreamsGroupDescription>>> {
  return askCoordinators(cluster, { keys: groupIds }, async (coordinator) => {
    const request = { groupIds: [coordinator.key], includeAuthorizedOperations: false };
    const group = onlyGroup(await coordinator.ask(StreamsGroupDescribe, request));
    return {
      groupId: group.groupId,
      state: group.groupState,
      assignor: group.assignorName,
      groupEpoch: group.groupEpoch,
      targetAssignmentEpoch: group.assignmentEpoch,
      topologyEpoch: group.topology?.epoch ?? null,
      subtopologies: subtopologiesOf(group),
      coordinator: await nodeOf(cluster, coordinator),
      members: group.members.map(memberOf),
    };
  });
}

function subtopologiesOf({ topology }: Group): DescribedSubtopology[] | null {
  const described = topology?.subtopologies?.map((one) => ({
    subtopologyId: one.subtopologyId,
    sourceTopics: one.sourceTopics,
    repartitionSourceTopics: one.repartitionSourceTopics.map(({ name }) => name),
    repartitionSinkTopics: one.repartitionSinkTopics,
    changelogTopics: one.stateChangelogTopics.map(({ name }) => name),
  }));
  return described ?? null;
}

function memberOf(member: Group["members"][number]): DescribedStreamsMember {
  return {
    memberId: member.memberId,
    instanceId: member.instanceId,
    clientId: member.clientId,
    host: member.clientHost,
    processId: member.processId,
    endpoint: member.userEndpoint,
    memberEpoch: member.memberEpoch,
    topologyEpoch: member.topologyEpoch,
    isClassic: member.isClassic,
    assignment: member.assignment,
    targetAssignment: member.targetAssignment,
  };
}
