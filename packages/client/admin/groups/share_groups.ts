// Describes share groups (KIP-932), and reads and changes their start offsets.

import { safeInteger, type TopicPartition } from "@odradek/base";
import { AlterShareGroupOffsets } from "@odradek/protocol/messages/alter_share_group_offsets";
import { DeleteShareGroupOffsets } from "@odradek/protocol/messages/delete_share_group_offsets";
import { DescribeShareGroupOffsets } from "@odradek/protocol/messages/describe_share_group_offsets";
import { ShareGroupDescribe } from "@odradek/protocol/messages/share_group_describe";
import type { Connections } from "../../cluster/connections.ts";
import { Coordinator } from "../../cluster/coordinator.ts";
import type { NodeView } from "../../cluster/view.ts";
import { type BrokerRefused, noAnswer, refusalOf, throwIfRefused } from "../../refused.ts";
import { askCoordinators } from "../ask_coordinators.ts";
import type { Outcome } from "../outcome.ts";
import { type ErrorFields, nodeOf, onlyGroup, partitionsOf } from "./descriptions.ts";

export interface DescribedShareMember {
  readonly memberId: string;
  readonly rackId: string | null;
  readonly clientId: string;
  /** `/` and the IP address, as brokers report it. */
  readonly host: string;
  readonly memberEpoch: number;
  /** The subscribed topics. */
  readonly topics: readonly string[];
  /** Several members can have the same partition. */
  readonly assignment: readonly TopicPartition[];
}

export interface ShareGroupDescription {
  readonly groupId: string;
  /** `Empty` or `Stable`. */
  readonly state: string;
  readonly assignor: string;
  readonly groupEpoch: number;
  /** The group epoch for which the assignment was computed. */
  readonly targetAssignmentEpoch: number;
  readonly coordinator: NodeView;
  readonly members: readonly DescribedShareMember[];
}

/** The progress of a share group in a partition. Numbers that are not known are null. */
export interface SharePartitionOffset extends TopicPartition {
  /** All records before it are done. It can trail the latest acknowledgements. */
  readonly startOffset: number | null;
  readonly leaderEpoch: number | null;
  /** The number of records that are neither acknowledged nor archived. */
  readonly lag: number | null;
  /** The reason why the partition could not be described; null: it was. */
  readonly error: BrokerRefused | null;
}

export interface ShareStartOffset extends TopicPartition {
  readonly offset: number;
}

export function describeShareGroups(
  cluster: Connections,
  groupIds: readonly string[],
): Promise<Map<string, Outcome<ShareGroupDescription>>> {
  return askCoordinators(cluster, { keys: groupIds }, async (coordinator) => {
    const request = { groupIds: [coordinator.key], includeAuthorizedOperations: false };
    const group = onlyGroup(await coordinator.ask(ShareGroupDescribe, request));
    return {
      groupId: group.groupId,
      state: group.groupState,
      assignor: group.assignorName,
      groupEpoch: group.groupEpoch,
      targetAssignmentEpoch: group.assignmentEpoch,
      coordinator: await nodeOf(cluster, coordinator),
      members: group.members.map((member) => ({
        memberId: member.memberId,
        rackId: member.rackId,
        clientId: member.clientId,
        host: member.clientHost,
        memberEpoch: member.memberEpoch,
        topics: member.subscribedTopicNames,
        assignment: partitionsOf(member.assignment.topicPartitions),
      })),
    };
  });
}

export function listShareGroupOffsets(
  cluster: Connections,
  groupId: string,
): Promise<SharePartitionOffset[]> {
  // The broker waits for unavailable share coordinators, which must not delay other requests.
  const coordinator = new Coordinator(cluster, groupId, { lane: "share state" });
  return coordinator.persist(async () => {
    const request = { groups: [{ groupId, topics: null }] };
    const group = onlyGroup(await coordinator.ask(DescribeShareGroupOffsets, request));
    return group.topics.flatMap(({ topicName: topic, partitions }) =>
      partitions.map((one): SharePartitionOffset => {
        const error = refusalOf(one.errorCode, one.errorMessage) ?? null;
        const isKnown = error === null && one.startOffset >= 0n;
        return {
          topic,
          partition: one.partitionIndex,
          startOffset: isKnown ? safeInteger(one.startOffset) : null,
          leaderEpoch: isKnown && one.leaderEpoch >= 0 ? one.leaderEpoch : null,
          lag: isKnown && one.lag >= 0n ? safeInteger(one.lag) : null,
          error,
        };
      }),
    );
  });
}

export async function alterShareGroupOffsets<O extends ShareStartOffset>(
  cluster: Connections,
  groupId: string,
  offsets: readonly O[],
): Promise<Map<O, Outcome<true>>> {
  const topics = [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topicName, some]) => ({
    topicName,
    partitions: some.map(({ partition, offset }) => ({
      partitionIndex: partition,
      startOffset: BigInt(offset),
    })),
  }));
  const coordinator = new Coordinator(cluster, groupId);
  return await coordinator.persist(async () => {
    const response = await coordinator.ask(AlterShareGroupOffsets, { groupId, topics });
    throwIfRefused(response.errorCode, response.errorMessage);
    const results = new Map(
      response.responses.flatMap(({ topicName, partitions }) =>
        partitions.map((one) => [`${topicName}-${one.partitionIndex}`, one] as const),
      ),
    );
    return new Map(
      offsets.map((one) => [one, outcomeOf(results.get(`${one.topic}-${one.partition}`))]),
    );
  });
}

export function deleteShareGroupOffsets(
  cluster: Connections,
  groupId: string,
  topicNames: readonly string[],
): Promise<Map<string, Outcome<true>>> {
  const topics = [...new Set(topicNames)].map((topicName) => ({ topicName }));
  const coordinator = new Coordinator(cluster, groupId);
  return coordinator.persist(async () => {
    const response = await coordinator.ask(DeleteShareGroupOffsets, { groupId, topics });
    throwIfRefused(response.errorCode, response.errorMessage);
    const results = new Map(response.responses.map((one) => [one.topicName, one]));
    return new Map(topicNames.map((name) => [name, outcomeOf(results.get(name))]));
  });
}

function outcomeOf(result: ErrorFields | undefined): Outcome<true> {
  if (result === undefined) return noAnswer();
  return refusalOf(result.errorCode, result.errorMessage) ?? true;
}
