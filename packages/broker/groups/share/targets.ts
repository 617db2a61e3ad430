// The assignor, limits and records of the target assignment of a share group.

import type { Uuid } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import { partitionCount } from "../assignments/assignment.ts";
import type { TopicAssignment } from "../assignors/assignor.ts";
import type { AssignmentJob, TargetChange } from "../epochs/commands.ts";
import type { TargetRules } from "../epochs/targets.ts";
import { assignSimple } from "./assignor.ts";
import { assignablePartitions, type ShareGroup } from "./group.ts";
import { shareTargetRecord } from "./records.ts";

const INLINE_MEMBERS_MAX = 50;
const INLINE_PARTITIONS_MAX = 2000;
/** The work of writing a topic of a target, apart from its partitions. */
const TOPIC_WORK = 10;

export const SHARE_TARGETS: TargetRules<ShareGroup, TopicAssignment> = {
  groupEpoch: ({ epoch }) => epoch,
  isSmall: ({ group }) =>
    group.members.size <= INLINE_MEMBERS_MAX &&
    partitionCount(group.statePartitions.initialized) <= INLINE_PARTITIONS_MAX,
  assign: assignPartitions,
  record: shareTargetRecord,
  writeWork: (target) => target.values().reduce((sum, { length }) => sum + length + TOPIC_WORK, 0),
  currentId: (group, _, memberId) => group.members.get(memberId)?.id,
};

function* assignPartitions(job: AssignmentJob<ShareGroup>): Steps<TargetChange<TopicAssignment>[]> {
  const { group, image } = job;
  const members = Array.from(group.members, ([id, { topics }]) => ({
    id,
    topics,
    target: group.targets.get(id),
  }));
  yield;
  const targets = yield* assignSimple({ members, image, partitions: assignablePartitions(group) });
  return [...targets]
    .filter(([memberId, target]) => target !== group.targets.get(memberId))
    .map(([memberId, target]) => ({ memberId, target }));
}

/** Whether every assignable partition of a subscribed topic is in the target of a member. */
export function areTargetsComplete(group: ShareGroup, image: ClusterImage): boolean {
  const assignable = assignablePartitions(group);
  const isTargeted = new Map<Uuid, Uint8Array>();
  for (const topicId of assignable.keys()) {
    const topic = image.topics.get(topicId);
    if (topic === undefined || !group.topicCounts.has(topic.name)) continue;
    isTargeted.set(topicId, new Uint8Array(topic.partitions.length));
  }
  for (const target of group.targets.values()) {
    for (const [topicId, partitions] of target) {
      const marks = isTargeted.get(topicId);
      if (marks !== undefined) for (const partition of partitions) marks[partition] = 1;
    }
  }
  // A partition that this broker's metadata lacks is beyond the marks, and cannot be assigned yet.
  return isTargeted
    .entries()
    .every(([topicId, marks]) => assignable.get(topicId)?.partitions.every((p) => marks[p] !== 0));
}
