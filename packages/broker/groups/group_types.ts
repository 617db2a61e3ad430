// The group types that this broker serves.

import type { Steps } from "@odradek/base/steps";
import { CLASSIC_GROUPS } from "./classic/group_type.ts";
import { CONSUMER_GROUPS } from "./consumer/group_type.ts";
import type { AssignmentJob, TargetsComputedCommand } from "./epochs/commands.ts";
import type { EpochGroup } from "./epochs/group.ts";
import type { EpochGroupType, GroupType } from "./group_type.ts";
import { SHARE_GROUP_TYPE } from "./share/group_type.ts";
import type { Group, GroupOfType } from "./state.ts";
import { STREAMS_GROUPS } from "./streams/group_type.ts";

const GROUP_TYPES = {
  classic: CLASSIC_GROUPS,
  consumer: CONSUMER_GROUPS,
  share: SHARE_GROUP_TYPE,
  streams: STREAMS_GROUPS,
} satisfies { readonly [Type in Group["type"]]: GroupType<GroupOfType<Type>> };

/** The type of a group. Its methods must be called with that group. */
export function typeOf(group: Group): GroupType<Group> {
  return GROUP_TYPES[group.type];
}

export function epochTypeOf(group: EpochGroup): EpochGroupType<EpochGroup, unknown> {
  return GROUP_TYPES[group.type];
}

/** Runs the assignor of the job's group type. Returns the command that stores the result. */
export function* computeTargets(job: AssignmentJob): Steps<TargetsComputedCommand> {
  const changes = yield* epochTypeOf(job.group).targets.assign(job);
  return { type: "targetsComputed", groupId: job.group.id, job, changes, written: 0 };
}
