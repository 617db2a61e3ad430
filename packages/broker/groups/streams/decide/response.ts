// The response to a StreamsGroupHeartbeat.

import type { StreamsGroupHeartbeatResponse } from "@odradek/protocol/messages/streams_group_heartbeat";
import type { DecisionDraft } from "../../decision_draft.ts";
import { nextHeartbeatMs } from "../../epochs/members.ts";
import { groupSetting } from "../../settings.ts";
import type { StreamsHeartbeatCommand, StreamsHeartbeatReply } from "../commands.ts";
import type { StreamsGroup, StreamsMember } from "../group.ts";
import { type MemberStatus, status } from "../status.ts";
import { taskListsOf } from "../tasks.ts";
import { endpointsOf } from "./endpoints.ts";
import { requiredTagsOf } from "./group_epoch.ts";

/** Older clients do not know MISSING_CLIENT_TAGS. */
const TAG_STATUS_SINCE = 1;

export interface ResponseContents {
  readonly group: StreamsGroup;
  readonly member: StreamsMember;
  /** Why the assignment for the group epoch is outstanding. */
  readonly delay: MemberStatus | undefined;
  /** Whether the response lists the member's tasks. */
  readonly hasTasks: boolean;
  /** Whether the response lists the partitions of all endpoints. */
  readonly hasEndpoints: boolean;
}

/** The fields of a response to a leave or with an error. */
export function emptyStreamsResponse(): StreamsGroupHeartbeatResponse {
  return {
    errorCode: 0,
    memberId: "",
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
    acceptableRecoveryLagLegacy: 0,
    taskOffsetIntervalMs: 0,
    status: [],
    endpointInformationEpoch: 0,
  };
}

export function heartbeatReply(
  draft: DecisionDraft,
  { version }: StreamsHeartbeatCommand,
  contents: ResponseContents,
): StreamsHeartbeatReply {
  const { group, member, hasTasks, hasEndpoints } = contents;
  const { image } = draft;
  const { streams } = draft.settings;
  const recoveryLag = groupSetting(image, group.id, streams.acceptableRecoveryLag);
  const isSettled =
    member.current.state === "stable" && member.current.epoch === group.metadata.epoch;
  return {
    errorCode: 0,
    memberId: member.id,
    memberEpoch: member.current.epoch,
    heartbeatIntervalMs: nextHeartbeatMs(draft, group, isSettled),
    acceptableRecoveryLagLegacy: 0,
    taskOffsetIntervalMs: groupSetting(image, group.id, streams.taskOffsetInterval),
    acceptableRecoveryLag: BigInt(Math.min(recoveryLag, Number.MAX_SAFE_INTEGER)),
    status: statusesOf(contents, version),
    ...(hasTasks ? taskListsOf(member.current.assigned) : undefined),
    endpointInformationEpoch: group.endpointEpoch,
    partitionsByUserEndpoint: hasEndpoints ? endpointsOf(group, member.id, image) : null,
    missingTopics: group.checked?.plan.missingTopics,
  };
}

/** In Kafka's order. */
function statusesOf({ group, member, delay }: ResponseContents, version: number): MemberStatus[] {
  const { topologyEpoch, clientTags } = member.metadata;
  const statuses: (MemberStatus | undefined)[] = [];
  if (group.topology !== undefined && topologyEpoch < group.topology.epoch) {
    const epochs = `topology epoch ${topologyEpoch}, but the group has ${group.topology.epoch}`;
    statuses.push(status("STALE_TOPOLOGY", `The member has ${epochs}; upgrade the application`));
  }
  statuses.push(delay, group.checked?.plan.problem);
  if (group.shutdownMemberId !== undefined) {
    const detail = `Member ${group.shutdownMemberId} has requested a shutdown; see its log`;
    statuses.push(status("SHUTDOWN_APPLICATION", detail));
  }
  const missing = requiredTagsOf(group).filter((tag) => !clientTags.some(({ key }) => key === tag));
  if (missing.length > 0 && version >= TAG_STATUS_SINCE) {
    const keys = missing.map((tag) => `client.tag.${tag}`).join(", ");
    statuses.push(status("MISSING_CLIENT_TAGS", `The group expects the member to set ${keys}`));
  }
  return statuses.filter((one) => one !== undefined);
}
