// Describes classic groups and consumer groups (KIP-848). Each type has its own API, which reports
// a group of another type as not found.

import type { TopicPartition } from "@odradek/base";
import { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import { DescribeGroups } from "@odradek/protocol/messages/describe_groups";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { Connections } from "../../cluster/connections.ts";
import type { Coordinator } from "../../cluster/coordinator.ts";
import type { NodeView } from "../../cluster/view.ts";
import { decodeAssignment, PROTOCOL_TYPE } from "../../groups/consumer_protocol.ts";
import { BrokerRefused, noAnswer, throwIfRefused } from "../../refused.ts";
import { askCoordinators } from "../ask_coordinators.ts";
import type { Outcome } from "../outcome.ts";

export interface DescribedMember {
  readonly memberId: string;
  /** The `group.instance.id` of a static member (KIP-345); null: the member is dynamic. */
  readonly instanceId: string | null;
  readonly clientId: string;
  /** `/` and the IP address, as brokers report it. */
  readonly host: string;
  readonly assignment: readonly TopicPartition[];
  /** The group epoch that the member has reached. Absent in classic groups. */
  readonly memberEpoch?: number;
  /** The assignment after the rebalance in progress. Absent in classic groups. */
  readonly targetAssignment?: readonly TopicPartition[];
  /** False for a classic member of a consumer group. Absent if the broker does not report it. */
  readonly isUpgraded?: boolean;
}

export interface DescribedGroup {
  readonly groupId: string;
  readonly state: string;
  readonly protocolType: string;
  /** The partition assignor that the group uses. */
  readonly protocol: string;
  /** The broker that coordinates the group. */
  readonly coordinator: NodeView;
  readonly members: readonly DescribedMember[];
  /** Absent in classic groups. */
  readonly groupEpoch?: number;
  /** The group epoch for which the target assignment was computed. Absent in classic groups. */
  readonly targetAssignmentEpoch?: number;
}

type Description = Omit<DescribedGroup, "coordinator">;

const MEMBER_TYPES = { unknown: -1, consumer: 1 } as const;

/** A group that does not exist, or is a streams group, is rejected with GROUP_ID_NOT_FOUND. */
export function describeGroups(
  cluster: Connections,
  groupIds: readonly string[],
): Promise<Map<string, Outcome<DescribedGroup>>> {
  return askCoordinators(cluster, { keys: groupIds }, async (coordinator) => ({
    ...(await describeEitherType(coordinator)),
    coordinator: await nodeOf(cluster, coordinator),
  }));
}

export async function nodeOf(cluster: Connections, coordinator: Coordinator): Promise<NodeView> {
  const node = cluster.view.nodes.get(await coordinator.node());
  if (node === undefined) throw new BrokerRefused("COORDINATOR_NOT_AVAILABLE");
  return node;
}

async function describeEitherType(coordinator: Coordinator): Promise<Description> {
  try {
    return await describeConsumerGroup(coordinator);
  } catch (error) {
    if (hasCode(error, "UNSUPPORTED_VERSION")) return await describeClassicGroup(coordinator);
    if (!hasCode(error, "GROUP_ID_NOT_FOUND")) throw error;
  }
  try {
    return await describeClassicGroup(coordinator);
  } catch (error) {
    if (!hasCode(error, "GROUP_ID_NOT_FOUND")) throw error;
  }
  // The group may have been upgraded between the two requests.
  return await describeConsumerGroup(coordinator);
}

function hasCode(error: unknown, name: BrokerRefused["error"]): boolean {
  return error instanceof BrokerRefused && error.error === name;
}

export interface ErrorFields {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** Returns the group of a response to a request for one group, or throws its error. */
export function onlyGroup<G extends ErrorFields>(response: { readonly groups: readonly G[] }): G {
  const [group] = response.groups;
  if (group === undefined) throw noAnswer();
  throwIfRefused(group.errorCode, group.errorMessage);
  return group;
}

async function describeConsumerGroup(coordinator: Coordinator): Promise<Description> {
  const request = { groupIds: [coordinator.key], includeAuthorizedOperations: false };
  const group = onlyGroup(await coordinator.ask(ConsumerGroupDescribe, request));
  return {
    groupId: group.groupId,
    state: group.groupState,
    protocolType: PROTOCOL_TYPE,
    protocol: group.assignorName,
    groupEpoch: group.groupEpoch,
    targetAssignmentEpoch: group.assignmentEpoch,
    members: group.members.toSorted(byMemberId).map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: partitionsOf(member.assignment.topicPartitions),
      memberEpoch: member.memberEpoch,
      targetAssignment: partitionsOf(member.targetAssignment.topicPartitions),
      ...(member.memberType === MEMBER_TYPES.unknown
        ? {}
        : { isUpgraded: member.memberType === MEMBER_TYPES.consumer }),
    })),
  };
}

export function partitionsOf(
  topics: readonly { readonly topicName: string; readonly partitions: readonly number[] }[],
): TopicPartition[] {
  return topics.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

function byMemberId(a: { readonly memberId: string }, b: { readonly memberId: string }): number {
  return a.memberId < b.memberId ? -1 : 1;
}

async function describeClassicGroup(coordinator: Coordinator): Promise<Description> {
  const { key: groupId } = coordinator;
  const group = onlyGroup(await coordinator.ask(DescribeGroups, { groups: [groupId] }));
  const { groupState: state, protocolType, protocolData: protocol } = group;
  // Before version 6, a missing group has this state instead of an error.
  if (state === "Dead") {
    throw new BrokerRefused("GROUP_ID_NOT_FOUND", `Group ${groupId} not found.`);
  }
  const members = group.members.map((member) => ({
    memberId: member.memberId,
    instanceId: member.groupInstanceId,
    clientId: member.clientId,
    host: member.clientHost,
    assignment: protocolType === PROTOCOL_TYPE ? readableAssignment(member.memberAssignment) : [],
  }));
  return { groupId, state, protocolType, protocol, members };
}

/** Brokers do not check an assignment, so it may be unreadable: then it counts as empty. */
function readableAssignment(bytes: Uint8Array): TopicPartition[] {
  try {
    return decodeAssignment(bytes);
  } catch (error) {
    if (error instanceof Malformed) return [];
    throw error;
  }
}
