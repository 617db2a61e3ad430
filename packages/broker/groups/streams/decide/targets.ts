// The assignor, limits and records of the target assignment of a streams group, and the delay
// before its first one.

import { type Steps, WorkMeter } from "@odradek/base/steps";
import type { DecisionDraft } from "../../decision_draft.ts";
import type { AssignmentJob, TargetChange } from "../../epochs/commands.ts";
import { assignEmptyGroup, type TargetRules, updateTargets } from "../../epochs/targets.ts";
import { groupSetting } from "../../settings.ts";
import { assignTasks, type TaskAssignorMember } from "../assignor/sticky.ts";
import type { StreamsGroup } from "../group.ts";
import { targetTasksRecord } from "../records.ts";
import { type MemberStatus, status } from "../status.ts";
import { countTasks, isSameTasks, NO_TASKS, type Tasks } from "../tasks.ts";
import { withNextEndpointEpoch } from "./endpoints.ts";
import { standbyReplicasOf } from "./group_epoch.ts";

const INLINE_MEMBERS_MAX = 200;
const INLINE_TASKS_MAX = 600;
/** The work of writing a task, in partitions. */
const TASK_WORK = 2;

export const STREAMS_TARGETS: TargetRules<StreamsGroup, Tasks> = {
  groupEpoch: ({ metadata }) => metadata.epoch,
  isSmall({ group }) {
    const plans = [...(group.checked?.plan.subtopologies.values() ?? [])];
    const taskCount = plans.reduce((sum, plan) => sum + plan.taskCount, 0);
    return group.members.size <= INLINE_MEMBERS_MAX && taskCount <= INLINE_TASKS_MAX;
  },
  assign: computeTaskTargets,
  record: (groupId, memberId, target) => targetTasksRecord({ groupId, memberId }, target),
  writeWork: (target) => TASK_WORK * countTasks(target),
  currentId(group, job, memberId) {
    const instanceId = job.group.members.get(memberId)?.metadata.instanceId ?? null;
    return instanceId === null ? group.members.get(memberId)?.id : group.instances.get(instanceId);
  },
  onAssigned: (draft, job) => updateEndpointEpoch(draft, job.group),
};

const delayKey = (groupId: string): string => `initial delay ${groupId}`;
const delayed = (cause: string): MemberStatus =>
  status("ASSIGNMENT_DELAYED", `The next assignment waits for ${cause}`);

/** Lets the members that start together with the first one join before tasks are assigned. */
export function startInitialDelay(draft: DecisionDraft, group: StreamsGroup): void {
  const delayMs = groupSetting(draft.image, group.id, draft.settings.streams.initialRebalanceDelay);
  if (delayMs === 0) return;
  draft.put({ ...group, isInitialDelay: true });
  draft.schedule(delayKey(group.id), delayMs, { type: "initialDelayDue", groupId: group.id });
}

export function decideInitialDelayDue(draft: DecisionDraft, groupId: string): void {
  const group = draft.groupOf("streams", groupId);
  if (group?.isInitialDelay !== true) return;
  draft.put({ ...group, isInitialDelay: false });
  updateTaskTargets(draft, draft.latest("streams", groupId));
}

/** After the last member has left, nothing remains to be assigned or waited for. */
export function resetTargets(draft: DecisionDraft, group: StreamsGroup): void {
  draft.put({ ...group, isInitialDelay: false });
  draft.cancel(delayKey(group.id));
  assignEmptyGroup(draft, group, group.metadata.epoch);
}

/** Computes or starts an assignment if one is needed and due. Returns why it is outstanding. */
export function updateTaskTargets(
  draft: DecisionDraft,
  group: StreamsGroup,
): MemberStatus | undefined {
  if (group.isInitialDelay) return delayed("streams.initial.rebalance.delay.ms");
  const cause = updateTargets(draft, group, STREAMS_TARGETS);
  return cause && delayed(cause === "assignor" ? "the assignor" : "streams.assignment.interval.ms");
}

/** In a group that is not ready, the plan has no tasks, so all targets become empty. */
function* computeTaskTargets({ group }: AssignmentJob<StreamsGroup>): Steps<TargetChange<Tasks>[]> {
  const meter = new WorkMeter();
  const members: TaskAssignorMember[] = [];
  for (const { id, metadata, taskOffsets } of group.members.values()) {
    const target = group.targets.get(id) ?? NO_TASKS;
    members.push({ id, processId: metadata.processId, target, taskOffsets });
    if (meter.isDue(4)) yield;
  }
  const subtopologies = [...(group.checked?.plan.subtopologies.values() ?? [])];
  const standbyReplicas = standbyReplicasOf(group);
  const targets = yield* assignTasks({ members, subtopologies, standbyReplicas });
  const changes: TargetChange<Tasks>[] = [];
  for (const [memberId, target] of targets) {
    const before = group.targets.get(memberId);
    if (before === undefined || !isSameTasks(before, target)) changes.push({ memberId, target });
    for (let isDue = meter.isDue(2 + countTasks(target)); isDue; isDue = meter.isDue(0)) yield;
  }
  return changes;
}

function updateEndpointEpoch(draft: DecisionDraft, { id, metadata }: StreamsGroup): void {
  const group = draft.latest("streams", id);
  // Tasks without an owner are listed under the endpoint of their target, which has just changed.
  const hasTasksInTransit = group.members
    .values()
    .some(({ current, metadata }) => metadata.userEndpoint && current.state === "unreleased");
  const hasMoved = group.hasLostEndpoint || hasTasksInTransit;
  const listed = hasMoved ? withNextEndpointEpoch(group) : group;
  // A member that has left during a background assignment needs the next one.
  const hasLostEndpoint = group.hasLostEndpoint && group.metadata.epoch > metadata.epoch;
  draft.put({ ...listed, hasLostEndpoint });
}
