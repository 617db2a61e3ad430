// How consumer groups take part in the operations common to all group types.

import { Refusal } from "@odradek/protocol/refusal";
import type { CommitOffsetsCommand } from "../commands.ts";
import { retentionStart } from "../epochs/group.ts";
import { mayCommitAnonymously, requireMember } from "../epochs/members.ts";
import type { EpochGroupType } from "../group_type.ts";
import {
  assignmentEpochOf,
  type ConsumerGroup,
  type ConsumerGroupMember,
  stateOf,
} from "./group.ts";
import { renewMemberSession } from "./members.ts";
import { updateRebalanceTimer } from "./reconcile.ts";
import { removeMembers } from "./removal.ts";
import { isGroupSubscribed } from "./subscriptions.ts";
import { CONSUMER_TARGETS } from "./targets.ts";

export const CONSUMER_GROUPS: EpochGroupType<ConsumerGroup, ConsumerGroupMember> = {
  targets: CONSUMER_TARGETS,
  removeMember: (draft, group, member) => removeMembers(draft, group, new Set([member])),
  overview: (group) => ({
    protocolType: "consumer",
    state: stateOf(group),
    memberCount: group.members.size,
    epoch: group.epoch,
  }),
  isEmpty: ({ members }) => members.size === 0,
  mayExpire: ({ members }) => members.size === 0,
  isSubscribed: isGroupSubscribed,
  retentionStart,
  validateCommit: (_, group, command) => validateCommit(group, command),
  validateFetch(group, { member: caller }) {
    if (caller === undefined) return;
    const member = requireMember(group, { memberId: caller.id ?? "" });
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
  if (mayCommitAnonymously(group, command)) return;
  const { memberId, generation: epoch, offsets } = command;
  const member = requireMember(group, { memberId });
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
