// ShareGroupHeartbeat: a member joins, gets its assignment, or leaves.

import { errors } from "@odradek/protocol/errors";
import { isSameSet } from "../assignments/counts.ts";
import { NO_TARGET, type TopicAssignment } from "../assignors/assignor.ts";
import { metadataHash } from "../assignors/metadata_hash.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { JOIN_EPOCH } from "../epochs/group.ts";
import {
  checkCapacity,
  checkMemberEpoch,
  nextHeartbeatMs,
  requireMember,
  startSessionTimer,
} from "../epochs/members.ts";
import { listAssignment } from "../epochs/records.ts";
import { updateTargets } from "../epochs/targets.ts";
import { topicsVersion } from "../topics_version.ts";
import { isSameTarget } from "./assignor.ts";
import type { ShareHeartbeatCommand } from "./commands.ts";
import { requireShareGroup } from "./describe.ts";
import {
  emptyShareGroup,
  newShareMember,
  type ShareGroup,
  type ShareGroupMember,
  subscribedNames,
} from "./group.ts";
import { removeShareMember } from "./members.ts";
import { shareAssignmentRecord, shareEpochRecord, shareMemberRecord } from "./records.ts";
import { startDueOperationSoon } from "./state/progress.ts";
import { areTargetsComplete, SHARE_TARGETS } from "./targets.ts";

type MemberRequest = ShareHeartbeatCommand["request"];

/** Throws Refusal with the errors of ShareGroupHeartbeat. */
export function decideShareHeartbeat(draft: DecisionDraft, command: ShareHeartbeatCommand): void {
  const { request } = command;
  const { groupId, memberId, memberEpoch } = request;
  if (memberEpoch === JOIN_EPOCH) createShareGroup(draft, groupId);
  const found = requireShareGroup(draft.state, groupId);
  if (memberEpoch < JOIN_EPOCH) return leave(draft, found, request);
  const before = admit(draft, found, request);
  const hasNewTopics = updateMember(draft, before, command);
  const mayLackState = hasNewTopics || found.checkedTopics !== topicsVersion(draft.image);
  updateEpoch(draft, draft.latest("share", groupId), hasNewTopics);
  if (mayLackState) startDueOperationSoon(draft, groupId);
  updateTargets(draft, draft.latest("share", groupId), SHARE_TARGETS);
  const group = draft.latest("share", groupId);
  const member = reconcile(draft, group, { memberId, isForced: group.epoch !== found.epoch });
  startSessionTimer(draft, group, memberId);
  const isSettled = member.epoch === group.epoch && group.work.operation === undefined;
  const isSent =
    request.subscribedTopicNames !== null || !isSameTarget(before.assigned, member.assigned);
  draft.reply(draft.call, {
    errorCode: errors.NONE.code,
    memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: nextHeartbeatMs(draft, group, isSettled),
    assignment: isSent ? { topicPartitions: listAssignment(member.assigned) } : null,
  });
}

/**
 * Creates the group unless its id is in use. A share group never takes over the id of another, even
 * an empty one. The caller's first record creates it in the log.
 */
export function createShareGroup(draft: DecisionDraft, groupId: string): void {
  if (draft.group(groupId) !== undefined) return;
  draft.releaseId(groupId);
  draft.put(emptyShareGroup(groupId));
}

function admit(draft: DecisionDraft, group: ShareGroup, request: MemberRequest): ShareGroupMember {
  const { memberId, memberEpoch } = request;
  checkCapacity(draft, group, request);
  if (memberEpoch === JOIN_EPOCH) return group.members.get(memberId) ?? newShareMember(memberId);
  const member = requireMember(group, request);
  // Partitions are shared, so an outdated assignment is harmless.
  checkMemberEpoch(member, request, () => true);
  return member;
}

/** Null fields have not changed. Returns whether the member's subscription has. */
function updateMember(
  draft: DecisionDraft,
  before: ShareGroupMember,
  { request, clientId, clientHost }: ShareHeartbeatCommand,
): boolean {
  const names = request.subscribedTopicNames;
  const topics = names === null ? before.topics : new Set(names);
  const rackId = request.rackId ?? before.rackId;
  const hasNewTopics = !isSameSet(before.topics, topics);
  const isSameClient =
    rackId === before.rackId && clientId === before.clientId && clientHost === before.clientHost;
  if (isSameClient && !hasNewTopics) return false;
  const after = { ...before, rackId, clientId, clientHost, topics };
  draft.write(shareMemberRecord(request.groupId, after));
  return hasNewTopics;
}

/** Raises the group epoch after a change of subscriptions, topics or initialized partitions. */
function updateEpoch(draft: DecisionDraft, group: ShareGroup, hasNewTopics: boolean): void {
  const checkedTopics = topicsVersion(draft.image);
  // While an assignment is due or in progress, the old targets say nothing about its result.
  const isChecking =
    group.assignmentEpoch >= group.epoch && group.checkedPartitions !== group.statePartitions;
  if (!hasNewTopics && !isChecking && group.checkedTopics === checkedTopics) return;
  const hash = metadataHash(subscribedNames(group), draft.image);
  const isOutdated =
    hasNewTopics ||
    hash !== group.metadataHash ||
    (isChecking && !areTargetsComplete(group, draft.image));
  if (isOutdated) draft.write(shareEpochRecord(group.id, group.epoch + 1, hash));
  const checkedPartitions = isChecking ? group.statePartitions : group.checkedPartitions;
  draft.put({ ...draft.latest("share", group.id), checkedTopics, checkedPartitions });
}

/**
 * Gives the member its target, without the topics that it has dropped or that are deleted.
 * `isForced`: that may have happened although there is no new target yet.
 */
function reconcile(
  draft: DecisionDraft,
  group: ShareGroup,
  { memberId, isForced }: { readonly memberId: string; readonly isForced: boolean },
): ShareGroupMember {
  const member = requireMember(group, { memberId });
  const { assignmentEpoch: epoch } = group;
  if (member.epoch === epoch && !isForced) return member;
  const target = [...(group.targets.get(memberId) ?? NO_TARGET)];
  const assigned: TopicAssignment = new Map(
    target.filter(([topicId]) => member.topics.has(draft.image.topics.get(topicId)?.name ?? "")),
  );
  if (member.epoch === epoch && isSameTarget(assigned, member.assigned)) return member;
  const previousEpoch = member.epoch === epoch ? member.previousEpoch : member.epoch;
  const reconciled = { ...member, epoch, previousEpoch, assigned };
  draft.write(shareAssignmentRecord(group.id, reconciled));
  return reconciled;
}

function leave(draft: DecisionDraft, group: ShareGroup, request: MemberRequest): void {
  const { memberId, memberEpoch } = request;
  removeShareMember(draft, group, requireMember(group, request));
  const response = { errorCode: errors.NONE.code, memberId, memberEpoch, heartbeatIntervalMs: 0 };
  draft.reply(draft.call, response);
}
