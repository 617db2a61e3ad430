// JoinGroup to a consumer group. The coordinator assigns the partitions, so no member is the
// leader, the response does not wait for others, and the generation is the member's epoch.

import { errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { joinRefused } from "../classic/answers.ts";
import type { JoinGroupCommand } from "../classic/commands.ts";
import { NO_BYTES } from "../classic/group.ts";
import { type ConsumerGroup, type ConsumerGroupMember, newMember } from "../consumer/group.ts";
import { renewMemberSession, replaceStaticMember, updateMember } from "../consumer/members.ts";
import { parseOwned, reconcile } from "../consumer/reconcile.ts";
import { CONSUMER_TARGETS } from "../consumer/targets.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { staticMember } from "../epochs/group.ts";
import { checkCapacity, requireMember } from "../epochs/members.ts";
import { updateTargets } from "../epochs/targets.ts";
import { cancelMemberTimer, startMemberTimer } from "../epochs/timers.ts";
import { downgrade } from "./downgrade.ts";
import { byTopicId, CONSUMER_PROTOCOL_TYPE, readSubscription } from "./embedded_protocol.ts";

/** From this version on, a new dynamic member first gets its id, and joins with it (KIP-394). */
const ID_FIRST_SINCE = 4;

/** Throws Refusal with the errors of JoinGroup. */
export function joinConsumerGroup(
  draft: DecisionDraft,
  found: ConsumerGroup,
  command: JoinGroupCommand,
): void {
  const { request, version } = command;
  const { groupId, groupInstanceId: instanceId, protocols } = request;
  const memberId = request.memberId || command.uuid;
  checkCapacity(draft, found, { memberId, instanceId });
  checkProtocols(draft, found, command);
  if (request.memberId === "" && instanceId === null && version >= ID_FIRST_SINCE) {
    return draft.reply(draft.call, joinRefused("MEMBER_ID_REQUIRED", memberId));
  }
  const subscription = readSubscription(protocols[0]?.metadata ?? NO_BYTES);
  if (subscription === undefined) throw new Refusal("INCONSISTENT_GROUP_PROTOCOL");
  const before = joiningMember(draft, found, command);
  const after: ConsumerGroupMember = {
    ...before,
    instanceId: instanceId ?? before.instanceId,
    rackId: subscription.rackId || null,
    clientId: command.clientId,
    clientHost: command.clientHost,
    topics: new Set(subscription.topics),
    pattern: "",
    assignor: null,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    classic: { sessionTimeoutMs: request.sessionTimeoutMs, protocols },
  };
  const hasSubscriptionChanged = updateMember(draft, draft.latest("consumer", groupId), {
    before,
    after,
  });
  updateTargets(draft, draft.latest("consumer", groupId), CONSUMER_TARGETS);
  const owned = parseOwned(byTopicId(subscription.ownedPartitions, draft.image));
  const report = { member: after, owned, hasSubscriptionChanged };
  const member = reconcile(draft, draft.latest("consumer", groupId), report);
  draft.reply(draft.call, {
    errorCode: errors.NONE.code,
    generationId: member.epoch,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocolName: protocols[0]?.name ?? "",
    leader: "",
    memberId,
    members: [],
  });
  const hasSwitched = staticMember(found, instanceId)?.classic === null;
  if (hasSwitched && downgrade(draft, draft.latest("consumer", groupId), new Set())) return;
  awaitSync(draft, draft.latest("consumer", groupId), member);
}

/** All classic members need a common assignor for a later downgrade. */
function checkProtocols(
  { settings: { consumer } }: DecisionDraft,
  { members }: ConsumerGroup,
  { request: { protocolType, protocols } }: JoinGroupCommand,
): void {
  const isCommon = (name: string): boolean =>
    members.values().every(({ classic }) => classic?.protocols.some(isNamed(name)) ?? true);
  const isAccepted =
    (consumer.mayUpgrade || consumer.mayDowngrade) &&
    protocolType === CONSUMER_PROTOCOL_TYPE &&
    protocols.some(({ name }) => isCommon(name));
  if (!isAccepted) throw new Refusal("INCONSISTENT_GROUP_PROTOCOL");
}

function isNamed(wanted: string): (protocol: { readonly name: string }) => boolean {
  return ({ name }) => name === wanted;
}

function joiningMember(
  draft: DecisionDraft,
  group: ConsumerGroup,
  { request: { memberId, groupInstanceId: instanceId }, uuid }: JoinGroupCommand,
): ConsumerGroupMember {
  if (instanceId === null) return group.members.get(memberId) ?? newMember(memberId || uuid);
  if (memberId !== "") return requireMember(group, { memberId, instanceId });
  const old = staticMember(group, instanceId);
  if (old === undefined) return newMember(uuid);
  return replaceStaticMember(draft, group, { old, memberId: uuid });
}

function awaitSync(draft: DecisionDraft, group: ConsumerGroup, member: ConsumerGroupMember): void {
  const ids = { groupId: group.id, memberId: member.id };
  const members = group.members.with(member.id, { ...member, isJoinAwaited: false });
  draft.put({ ...group, members });
  cancelMemberTimer(draft, { kind: "join", ...ids });
  cancelMemberTimer(draft, { kind: "rebalance", ...ids });
  startMemberTimer(draft, { kind: "sync", ...ids }, member.rebalanceTimeoutMs);
  renewMemberSession(draft, group.id, member);
}
