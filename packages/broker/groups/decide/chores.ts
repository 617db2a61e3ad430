// Decisions that no client requests: timers start after loading, and expired offsets, empty groups
// and the offsets of deleted topics are deleted.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import type { DeletedTopic, GroupChore } from "../commands.ts";
import { epochRecord } from "../consumer/records.ts";
import type { DecisionDraft } from "../decision_draft.ts";
import { INITIAL_EPOCH, RESTART_EPOCH } from "../epochs/group.ts";
import { cancelMemberTimers } from "../epochs/timers.ts";
import { typeOf } from "../group_types.ts";
import { expiryOf } from "../offsets/expiry.ts";
import { allOffsets } from "../offsets/group_offsets.ts";
import { offsetTombstone } from "../records.ts";
import type { ShareGroup } from "../share/group.ts";
import { restartShareEpochs } from "../share/members.ts";
import { forgetShareTopics } from "../share/state/progress.ts";
import { type GroupOfType, offsetsOf } from "../state.ts";
import { emptyStreamsGroup } from "../streams/group.ts";
import { streamsGroupRecord } from "../streams/records.ts";

type Chore<Type> = Extract<GroupChore, { readonly type: Type }>;

export function decideResume(draft: DecisionDraft, { groupId }: Chore<"resume">): void {
  const group = draft.group(groupId);
  if (group !== undefined) typeOf(group).resume(draft, group);
}

export function decideExpire(draft: DecisionDraft, { groupId, logStarts }: Chore<"expire">): void {
  const group = draft.group(groupId);
  if (group === undefined) return;
  if (group.type === "share") return maintainShareGroup(draft, group);
  const { retentionMs, retentionMsMax } = draft.settings;
  const { now, clockHistory, image } = draft;
  const retention = { now, clockHistory, retentionMs, retentionMsMax, image, logStarts };
  const { expired, undecidedTopics } = expiryOf(group, offsetsOf(draft.state, groupId), retention);
  for (const one of expired) draft.write(offsetTombstone(groupId, one));
  if (expired.length > 0) {
    draft.effects.push({ type: "offsetsExpired", groupId, retentionMs, offsets: expired });
  }
  if (undecidedTopics.size > 0 && logStarts === undefined) {
    draft.effects.push({ type: "findLogStarts", groupId, topics: [...undecidedTopics] });
  }
  if (!draft.state.offsets.has(groupId) && typeOf(group).mayExpire(group)) draft.releaseId(groupId);
  else if (group.type !== "classic") restartEpochs(draft, group);
}

/** A topic may have been deleted while no coordinator had the group loaded. */
function maintainShareGroup(draft: DecisionDraft, group: ShareGroup): void {
  forgetShareTopics(draft, group, (topicId) => !draft.image.topics.has(topicId));
  if (group.epoch >= RESTART_EPOCH) restartShareEpochs(draft, group);
}

/** Replaces a group whose epoch would soon overflow with an empty one, which its members rejoin. */
function restartEpochs(draft: DecisionDraft, group: GroupOfType<"consumer" | "streams">): void {
  if (typeOf(group).overview(group).epoch < RESTART_EPOCH) return;
  const { id: groupId } = group;
  for (const [memberId] of group.members) cancelMemberTimers(draft, groupId, memberId);
  draft.releaseId(groupId);
  draft.write(
    group.type === "consumer"
      ? epochRecord(groupId, INITIAL_EPOCH, 0n)
      : streamsGroupRecord(groupId, emptyStreamsGroup(groupId).metadata),
  );
}

export function decideForgetTopics(
  draft: DecisionDraft,
  { groupId, topics }: Chore<"forgetTopics">,
): void {
  const { idsByName, ids } = indexOf(topics);
  const shareGroup = draft.groupOf("share", groupId);
  if (shareGroup !== undefined) forgetShareTopics(draft, shareGroup, (id) => ids.has(id));
  for (const one of allOffsets(offsetsOf(draft.state, groupId), idsByName)) {
    // There may be another topic of that name by now.
    if (one.topicId !== ZERO_UUID && one.topicId !== idsByName.get(one.topic)) continue;
    draft.write(offsetTombstone(groupId, one));
  }
}

interface TopicIndex {
  readonly idsByName: ReadonlyMap<string, Uuid>;
  readonly ids: ReadonlySet<Uuid>;
}

/** The commands for all groups share one list, which may have thousands of topics. */
const indexes = new WeakMap<readonly DeletedTopic[], TopicIndex>();

function indexOf(topics: readonly DeletedTopic[]): TopicIndex {
  return indexes.getOrInsertComputed(topics, () => ({
    idsByName: new Map(topics.map(({ name, id }) => [name, id])),
    ids: new Set(topics.map(({ id }) => id)),
  }));
}
