// StreamsGroupHeartbeat at the coordinator. A heartbeat updates, in this order: the member, the
// group epoch, the target assignment, and the member's tasks. An idle one writes no record.

import { compareStrings } from "@odradek/base/steps";
import { Refusal } from "@odradek/protocol/refusal";
import type { DecisionDraft } from "../../decision_draft.ts";
import { JOIN_EPOCH, LEAVE_EPOCH } from "../../epochs/group.ts";
import { checkMemberEpoch, requireMember, startSessionTimer } from "../../epochs/members.ts";
import type { StreamsHeartbeatCommand } from "../commands.ts";
import { emptyStreamsGroup, type StreamsGroup, type StreamsMember } from "../group.ts";
import { currentTasksRecord, streamsMemberRecord } from "../records.ts";
import { withMemberFields } from "../storage.ts";
import { containsTasks, isSameTasks, parseTaskLists, type Tasks } from "../tasks.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import { streamsGroupNotFound } from "./describe.ts";
import { withNextEndpointEpoch } from "./endpoints.ts";
import { acceptTopology, updateGroupEpoch } from "./group_epoch.ts";
import {
  admitMember,
  removeStreamsMember,
  suspendMember,
  updateRevocationTimer,
} from "./members.ts";
import { reconcileTasks } from "./reconcile.ts";
import { emptyStreamsResponse, heartbeatReply } from "./response.ts";
import { startInitialDelay, updateTaskTargets } from "./targets.ts";

type Request = StreamsHeartbeatCommand["request"];
type Metadata = StreamsMember["metadata"];

export function decideStreamsHeartbeat(
  draft: DecisionDraft,
  command: StreamsHeartbeatCommand,
): void {
  const { request } = command;
  const { groupId, memberId, memberEpoch } = request;
  if (memberEpoch < JOIN_EPOCH) return leave(draft, request);
  const isNewGroup = draft.groupOf("streams", groupId) === undefined;
  const owned = ownedTasks(request);
  const before = memberEpoch === JOIN_EPOCH ? join(draft, request) : sender(draft, request, owned);

  const hasChanged = updateMember(draft, before, command);
  if (request.topology !== null)
    acceptTopology(draft, draft.latest("streams", groupId), request.topology);
  const { plan } = updateGroupEpoch(draft, draft.latest("streams", groupId), hasChanged);
  if (plan.problem === undefined) checkTasksExist(request, plan);
  const delay = updateTaskTargets(draft, draft.latest("streams", groupId));
  const member = updateTasks(draft, request, owned);
  noteShutdown(draft, request);

  const hasNewTasks = !isSameTasks(before.current.assigned, member.current.assigned);
  const { userEndpoint } = member.metadata;
  const hasNewPartitions =
    !isSameEndpoint(before.metadata.userEndpoint, userEndpoint) ||
    (hasNewTasks && userEndpoint !== null);
  // As in Kafka, the response that creates a group has the endpoints but leaves their epoch at 0.
  if (hasNewPartitions && !isNewGroup)
    draft.put(withNextEndpointEpoch(draft.latest("streams", groupId)));
  const group = draft.latest("streams", groupId);
  startSessionTimer(draft, group, memberId);
  // A member that reports other tasks than it has been assigned may have missed a response.
  const isBehind = owned !== undefined && !isSameTasks(owned, member.current.assigned);
  const contents = {
    hasTasks: memberEpoch === JOIN_EPOCH || hasNewTasks || isBehind,
    hasEndpoints: hasNewPartitions || request.endpointInformationEpoch !== group.endpointEpoch,
  };
  draft.reply(draft.call, heartbeatReply(draft, command, { group, member, delay, ...contents }));
}

function requireGroup(draft: DecisionDraft, groupId: string): StreamsGroup {
  const group = draft.group(groupId);
  if (group?.type === "streams") return group;
  throw streamsGroupNotFound(groupId, group?.type);
}

function join(draft: DecisionDraft, request: Request): StreamsMember {
  const { groupId } = request;
  const known = draft.group(groupId);
  if (known === undefined || (known.type === "classic" && known.state === "Empty")) {
    draft.releaseId(groupId);
    draft.put(emptyStreamsGroup(groupId));
  }
  const group = requireGroup(draft, groupId);
  if (group.members.size === 0) startInitialDelay(draft, group);
  return admitMember(draft, draft.latest("streams", groupId), request);
}

function sender(draft: DecisionDraft, request: Request, owned?: Tasks): StreamsMember {
  const member = requireMember(requireGroup(draft, request.groupId), request);
  const { current } = member;
  checkMemberEpoch(
    current,
    request,
    () => owned !== undefined && containsTasks(current.assigned, owned),
  );
  return member;
}

function leave(draft: DecisionDraft, request: Request): void {
  const { groupId, memberId, memberEpoch } = request;
  const group = requireGroup(draft, groupId);
  const member = requireMember(group, request);
  noteShutdown(draft, request);
  if (memberEpoch === LEAVE_EPOCH) removeStreamsMember(draft, group, member);
  else suspendMember(draft, groupId, member);
  draft.reply(draft.call, { ...emptyStreamsResponse(), memberId, memberEpoch });
}

function noteShutdown(draft: DecisionDraft, request: Request): void {
  if (!request.shutdownApplication) return;
  const group = draft.latest("streams", request.groupId);
  draft.put({ ...group, shutdownMemberId: group.shutdownMemberId ?? request.memberId });
}

function ownedTasks({ activeTasks, standbyTasks, warmupTasks }: Request): Tasks | undefined {
  if (activeTasks === null || standbyTasks === null || warmupTasks === null) return undefined;
  return parseTaskLists({ activeTasks, standbyTasks, warmupTasks });
}

function checkTasksExist(request: Request, { subtopologies }: TopologyPlan): void {
  for (const list of [request.activeTasks, request.standbyTasks, request.warmupTasks]) {
    for (const { subtopologyId, partitions } of list ?? []) {
      const count = subtopologies.get(subtopologyId)?.taskCount;
      if (count !== undefined && partitions.every((p) => p >= 0 && p < count)) continue;
      throw new Refusal(
        "INVALID_REQUEST",
        `The member reports a task that subtopology ${subtopologyId} does not have: ` +
          `it has ${count ?? 0} tasks`,
      );
    }
  }
}

/** Stores the fields that the request changes. Returns whether the change needs a new epoch. */
function updateMember(
  draft: DecisionDraft,
  member: StreamsMember,
  command: StreamsHeartbeatCommand,
): boolean {
  const { groupId, memberId, taskOffsets, taskEndOffsets } = command.request;
  const before = member.metadata;
  const after = updatedMetadata(before, command);
  const isSamePlacement =
    before.topologyEpoch === after.topologyEpoch &&
    before.rackId === after.rackId &&
    before.processId === after.processId &&
    isSameTags(before.clientTags, after.clientTags);
  const isSame =
    isSamePlacement &&
    before.instanceId === after.instanceId &&
    before.clientId === after.clientId &&
    before.clientHost === after.clientHost &&
    before.rebalanceTimeoutMs === after.rebalanceTimeoutMs &&
    isSameEndpoint(before.userEndpoint, after.userEndpoint);
  if (!isSame) draft.write(streamsMemberRecord({ groupId, memberId }, after));
  if (taskOffsets !== null || taskEndOffsets !== null) {
    const offsets = {
      taskOffsets: taskOffsets ?? member.taskOffsets,
      taskEndOffsets: taskEndOffsets ?? member.taskEndOffsets,
    };
    draft.put(withMemberFields(draft.latest("streams", groupId), memberId, offsets));
  }
  // A static member can restart with another address or client id without a rebalance.
  return after.instanceId === null ? !isSame : !isSamePlacement;
}

/** A null field is unchanged, except in a join, where an optional setting is then unset. */
function updatedMetadata(stored: Metadata, command: StreamsHeartbeatCommand): Metadata {
  const { request, clientId, clientHost } = command;
  const { rebalanceTimeoutMs, userEndpoint, clientTags } = request;
  const isJoin = request.memberEpoch === JOIN_EPOCH;
  const before = isJoin ? { ...stored, rackId: null, userEndpoint: null, clientTags: [] } : stored;
  return {
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: request.topology?.epoch ?? before.topologyEpoch,
    processId: request.processId ?? before.processId,
    userEndpoint: userEndpoint ?? before.userEndpoint,
    clientTags: clientTags?.toSorted((a, b) => compareStrings(a.key, b.key)) ?? before.clientTags,
  };
}

function isSameEndpoint(a: Metadata["userEndpoint"], b: Metadata["userEndpoint"]): boolean {
  return a?.host === b?.host && a?.port === b?.port;
}

function isSameTags(a: Metadata["clientTags"], b: Metadata["clientTags"]): boolean {
  if (a.length !== b.length) return false;
  return a.every(({ key, value }, i) => key === b[i]?.key && value === b[i].value);
}

function updateTasks(draft: DecisionDraft, request: Request, owned?: Tasks): StreamsMember {
  const { groupId, memberId } = request;
  const group = draft.latest("streams", groupId);
  const member = requireMember(group, { memberId });
  const current = reconcileTasks(group, member, owned);
  if (current === member.current) return member;
  draft.write(currentTasksRecord({ groupId, memberId }, current));
  updateRevocationTimer(draft, groupId, { ...member, current });
  return { ...member, current };
}
