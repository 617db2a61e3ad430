// How share groups take part in the operations common to all group types. They have no committed
// offsets and never expire.

import { Refusal } from "@odradek/protocol/refusal";
import { startSessionTimer } from "../epochs/members.ts";
import type { EpochGroupType } from "../group_type.ts";
import { type ShareGroup, type ShareGroupMember, shareStateOf } from "./group.ts";
import { removeShareMember } from "./members.ts";
import { resumeStateWork } from "./state/progress.ts";
import { SHARE_TARGETS } from "./targets.ts";

export const SHARE_GROUP_TYPE: EpochGroupType<ShareGroup, ShareGroupMember> = {
  targets: SHARE_TARGETS,
  removeMember: removeShareMember,
  overview: (group) => ({
    protocolType: "share",
    state: shareStateOf(group),
    memberCount: group.members.size,
    epoch: group.epoch,
  }),
  isEmpty: ({ members }) => members.size === 0,
  mayExpire: () => false,
  isSubscribed: ({ topicCounts }, topic) => topicCounts.has(topic),
  retentionStart: () => undefined,
  validateCommit: (_, group) => rejectOffsets(group),
  validateFetch: () => undefined,
  validateOffsetDelete: rejectOffsets,
  resume(draft, group) {
    for (const [memberId] of group.members) startSessionTimer(draft, group, memberId);
    resumeStateWork(draft, group);
  },
};

function rejectOffsets({ id }: ShareGroup): never {
  throw new Refusal("GROUP_ID_NOT_FOUND", `Group ${id} is not a consumer group.`);
}
