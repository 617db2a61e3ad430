// The assignor, limits and records of the target assignment of a consumer group.

import { assert } from "@odradek/base";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { type AssignorMember, NO_TARGET, type TopicAssignment } from "../assignors/assignor.ts";
import { ASSIGNORS } from "../assignors/mod.ts";
import type { AssignmentJob, TargetChange } from "../epochs/commands.ts";
import { staticMember } from "../epochs/group.ts";
import type { TargetRules } from "../epochs/targets.ts";
import type { ConsumerGroup } from "./group.ts";
import { targetRecord } from "./records.ts";
import { preferredAssignor, subscribedTopics } from "./subscriptions.ts";

const INLINE_MEMBERS_MAX = 200;
const INLINE_PARTITIONS_MAX = 2000;

export const CONSUMER_TARGETS: TargetRules<ConsumerGroup, TopicAssignment> = {
  groupEpoch: ({ epoch }) => epoch,
  isSmall: ({ group, image }) =>
    group.members.size <= INLINE_MEMBERS_MAX && hasFewPartitions(group, image),
  assign: assignPartitions,
  record: targetRecord,
  writeWork: (target) => target.values().reduce((sum, { length }) => sum + length, 0),
  currentId(group, job, memberId) {
    const instanceId = job.group.members.get(memberId)?.instanceId ?? null;
    return (group.members.get(memberId) ?? staticMember(group, instanceId))?.id;
  },
};

function hasFewPartitions(group: ConsumerGroup, image: ClusterImage): boolean {
  let count = 0;
  return subscribedTopics(group)
    .values()
    .every((name) => {
      count += topicNamed(image, name)?.partitions.length ?? 0;
      return count <= INLINE_PARTITIONS_MAX;
    });
}

function* assignPartitions(
  job: AssignmentJob<ConsumerGroup>,
): Steps<TargetChange<TopicAssignment>[]> {
  const { group, image, settings } = job;
  const assignor = preferredAssignor(group, settings.consumer.assignors);
  const assign = ASSIGNORS.get(assignor);
  assert(assign !== undefined, "Only known assignors are enabled", { assignor });
  const targets = yield* assign({ members: yield* assignorMembers(group), image });
  const meter = new WorkMeter();
  const changes: TargetChange<TopicAssignment>[] = [];
  for (const [memberId, target] of targets) {
    if (target !== group.targets.get(memberId)) changes.push({ memberId, target });
    if (meter.isDue(2)) yield;
  }
  return changes;
}

/** Members with the same subscription share one set of topics, which saves the assignor work. */
function* assignorMembers(group: ConsumerGroup): Steps<AssignorMember[]> {
  const meter = new WorkMeter();
  const shared = new Map<string, ReadonlySet<string>>();
  const members: AssignorMember[] = [];
  for (const { id, instanceId, rackId, topics: names, pattern } of group.members.values()) {
    const key = JSON.stringify([pattern, ...names]);
    let work = 4 + names.size;
    let topics = shared.get(key);
    if (topics === undefined) {
      const matched = group.resolved.get(pattern)?.topics;
      topics = matched === undefined ? names : matched.union(names);
      shared.set(key, topics);
      work += topics.size;
    }
    members.push({ id, instanceId, rackId, topics, target: group.targets.get(id) ?? NO_TARGET });
    for (let isDue = meter.isDue(work); isDue; isDue = meter.isDue(0)) yield;
  }
  return members;
}
