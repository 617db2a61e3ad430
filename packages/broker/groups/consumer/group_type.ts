// How consumer groups take part in the operations common to all group types.

import { Refusal } from "@odradek/protocol/refusal";
import type { CommitOffsetsCommand } from "../commands.ts";
import type { GroupType } from "../group_type.ts";
import {
  assignmentEpochOf,
  type ConsumerGroup,
  type ConsumerGroupMember,
  stateOf,
} from "./group.ts";
import { renewMemberSession, requireMember } from "./members.ts";
import { updateRebalanceTimer } from "./reconcile.ts";
import { isGroupSubscribed } from "./subscriptions.ts";

export const CONSUMER_GROUPS: GroupType<ConsumerGroup> = {
  overview: (group) => ({
    protocolType: "consumer",
    state: stateOf(group),
    memberCount: group.members.size,
    epoch: group.epoch,
  }),
  isEmpty: ({ members }) => members.size === 0,
  mayExpire: ({ members }) => members.size === 0,
  isSubscribed: isGroupSubscribed,
  retentionStart: () => (offset) => offset.committedMs,
  validateCommit: (_, group, command) => validateCommit(group, command),
  validateFetch(group, { member: caller }) {
    if (caller === undefined) return;
    const member = requireMember(group, { memberId: caller.id ?? "", instanceId: null });
    if (caller.epoch !== member.epoch) throw staleEpoch(member);
  },
  validateOffsetDelete: () => undefined,
  resume(draft, group) {
    for (const member of group.members.values()) {
      renewMemberSession(draft, group.id, member);
      updateRebalanceTimer(draft, group.id, member);
    }
  },
};

/**
 * A member may commit any partition at its current epoch. At an older one, it may commit those that
 * it has held since then (KIP-1251), so a commit that races with a heartbeat does not fail.
 */
function validateCommit(group: ConsumerGroup, command: CommitOffsetsCommand): void {
  const { memberId, instanceId, generation: epoch, transaction, offsets } = command;
  if (epoch < 0 && group.members.size === 0) return;
  // A transactional producer need not name a member.
  if (transaction !== undefined && epoch === -1 && memberId === "" && instanceId === null) return;
  const member = requireMember(group, { memberId, instanceId: null });
  if (member.classic === null && command.isClassicOnly === true) {
    throw new Refusal("UNSUPPORTED_VERSION");
  }
  if (epoch === member.epoch) return;
  const isHeldSince =
    epoch < member.epoch &&
    offsets.every(
      ({ topicId, partition }) =>
        (assignmentEpochOf(member, topicId, partition) ?? Infinity) <= epoch,
    );
  if (!isHeldSince) throw staleEpoch(member);
}

function staleEpoch({ classic }: ConsumerGroupMember): Refusal {
  return new Refusal(classic === null ? "STALE_MEMBER_EPOCH" : "ILLEGAL_GENERATION");
}
