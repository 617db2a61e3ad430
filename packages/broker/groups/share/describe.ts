// The queries of share groups: their members, and the partitions that have state.

import { compareStrings } from "@odradek/base/steps";
import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { listAssignment } from "../epochs/records.ts";
import { groupOf, type GroupsState } from "../state.ts";
import type { DescribedShareGroup, ShareReplies } from "./commands.ts";
import { type ShareGroup, shareStateOf } from "./group.ts";

/** The only assignor of share groups. */
const ASSIGNOR_NAME = "simple";

/** Throws Refusal with GROUP_ID_NOT_FOUND. Kafka's tools print its message. */
export function requireShareGroup(state: GroupsState, groupId: string): ShareGroup {
  const group = groupOf(state, "share", groupId);
  if (group !== undefined) return group;
  const problem = state.groups.has(groupId) ? "is not a share group" : "not found";
  throw new Refusal("GROUP_ID_NOT_FOUND", `Group ${groupId} ${problem}.`);
}

/** Throws Refusal with GROUP_ID_NOT_FOUND. */
export function describeShareGroup(state: GroupsState, groupId: string): DescribedShareGroup {
  const group = requireShareGroup(state, groupId);
  const members = [...group.members.values()].sort((a, b) => compareStrings(a.id, b.id));
  return {
    errorCode: errors.NONE.code,
    groupId,
    groupState: shareStateOf(group),
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: ASSIGNOR_NAME,
    members: members.map(({ id, rackId, epoch, clientId, clientHost, topics, assigned }) => ({
      memberId: id,
      rackId,
      memberEpoch: epoch,
      clientId,
      clientHost,
      subscribedTopicNames: [...topics],
      assignment: {
        topicPartitions: listAssignment(assigned).map((one) => ({ ...one, topicName: "" })),
      },
    })),
  };
}

export function initializedSharePartitions(
  state: GroupsState,
  groupId: string,
): ShareReplies["initializedSharePartitions"] {
  const initialized = groupOf(state, "share", groupId)?.statePartitions.initialized ?? [];
  return { topics: [...initialized].map(([topicId, { partitions }]) => ({ topicId, partitions })) };
}
