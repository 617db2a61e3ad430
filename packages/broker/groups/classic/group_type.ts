// How classic groups take part in the operations common to all group types.

import { Refusal } from "@odradek/protocol/refusal";
import type { CommitOffsetsCommand } from "../commands.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import type { GroupType, RetentionStart } from "../group_type.ts";
import type { ClassicGroup } from "./group.ts";
import { memberOfGeneration } from "./membership.ts";
import { isOfConsumers, isSubscribed } from "./protocols.ts";
import { prepareRebalance } from "./rebalance.ts";
import { renewSession } from "./sessions.ts";

export const CLASSIC_GROUPS: GroupType<ClassicGroup> = {
  overview: ({ protocolType = "", state, members, generation }) => ({
    protocolType,
    state,
    memberCount: members.size,
    epoch: generation,
  }),
  isEmpty: ({ state }) => state === "Empty",
  mayExpire: ({ state, promised }) => state === "Empty" && promised.size === 0,
  isSubscribed,
  retentionStart,
  validateCommit(draft, group, command) {
    if (command.transaction === undefined) validateMemberCommit(draft, group, command);
    else validateTransactionalCommit(group, command);
  },
  validateFetch: () => undefined,
  validateOffsetDelete(group) {
    // The subscriptions of other protocol types are opaque.
    if (group.state !== "Empty" && !isOfConsumers(group)) throw new Refusal("NON_EMPTY_GROUP");
  },
  resume(draft, group) {
    // The last heartbeat times are unknown, so each member gets a full session timeout.
    for (const member of group.members.values()) renewSession(draft, group.id, member);
    // `group.max.size` may have been lowered. A downgrade that needs a rebalance stores no leader.
    const isTooLarge = group.members.size > draft.settings.membersMax;
    if (isTooLarge || group.leader === null) prepareRebalance(draft, group);
  },
};

/**
 * Retention counts from the commit in a group that never had members, and in a stable group of
 * consumers. In an empty group it counts from when the last member left (KIP-211).
 */
function retentionStart(group: ClassicGroup): RetentionStart | undefined {
  const byCommit: RetentionStart = ({ committedMs }) => committedMs;
  const { protocolType, state, stateSinceMs } = group;
  if (protocolType === undefined) return byCommit;
  if (state === "Empty") return stateSinceMs < 0 ? byCommit : () => stateSinceMs;
  const isKnown = state === "Stable" && isOfConsumers(group) && group.subscribed !== undefined;
  return isKnown ? byCommit : undefined;
}

/** The client must be a member of the current generation, unless the group is empty. */
function validateMemberCommit(
  draft: DecisionDraft,
  group: ClassicGroup,
  { memberId, instanceId, generation }: CommitOffsetsCommand,
): void {
  if (generation < 0 && group.state === "Empty") return;
  if (generation < 0 && memberId === "" && instanceId === null) {
    throw new Refusal("UNKNOWN_MEMBER_ID");
  }
  const named = { memberId, groupInstanceId: instanceId, generationId: generation };
  const member = memberOfGeneration(group, named);
  if (group.state === "CompletingRebalance") throw new Refusal("REBALANCE_IN_PROGRESS");
  renewSession(draft, group.id, member);
}

/**
 * A producer commits for a member (KIP-447), or names none: then the group may have members. Its
 * commit does not renew the member's session.
 */
function validateTransactionalCommit(
  group: ClassicGroup,
  { memberId, instanceId, generation }: CommitOffsetsCommand,
): void {
  if (generation < 0 && (group.state === "Empty" || (memberId === "" && instanceId === null))) {
    return;
  }
  memberOfGeneration(group, { memberId, groupInstanceId: instanceId, generationId: generation });
}
