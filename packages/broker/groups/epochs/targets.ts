// Computes and stores the target assignment of a consumer, share or streams group.
//
// A small one is part of the heartbeat's decision. A large one is computed in the background and
// written by several decisions, with the assignment epoch last. Members may see a mix of old and
// new targets meanwhile, or after a crash. That is safe, since reconciliation checks the holders of
// whatever is owned exclusively, and the epoch shows that the assignment is incomplete.

import { runInline, type Steps } from "@odradek/base/steps";
import type { GroupRecord } from "@odradek/protocol/schemas/group/mod";
import type { DecisionDraft } from "../decision_draft.ts";
import { groupSetting } from "../settings.ts";
import type { AssignmentJob, TargetChange, TargetsComputedCommand } from "./commands.ts";
import type { EpochGroup, EpochGroupRef } from "./group.ts";
import { assignmentEpochRecord } from "./records.ts";

/** The work of one decision, in partitions: about a millisecond. */
const WRITE_WORK_MAX = 5000;
/** The work of one record, apart from its target. */
const RECORD_WORK = 50;

/** A group type's assignor, limits and target record. */
export interface TargetRules<G extends EpochGroup = EpochGroup, Target = unknown> {
  groupEpoch(group: G): number;
  /** Whether the assignor is likely to finish within a decision, and its records fit one batch. */
  isSmall(job: AssignmentJob<G>): boolean;
  assign(job: AssignmentJob<G>): Steps<TargetChange<Target>[]>;
  record(groupId: string, memberId: string, target: Target): GroupRecord;
  /** The work of writing a target, in partitions. */
  writeWork(target: Target): number;
  /** The current id of a member of the job's group; undefined if it left with no successor. */
  currentId(group: G, job: AssignmentJob<G>, memberId: string): string | undefined;
  /** Called after the assignment epoch is written. */
  onAssigned?(draft: DecisionDraft, job: AssignmentJob<G>): void;
}

/** Computes or starts an assignment if one is needed and due. Returns what it waits for. */
export function updateTargets<G extends EpochGroup>(
  draft: DecisionDraft,
  group: G,
  rules: TargetRules<G>,
): "assignor" | "interval" | undefined {
  if (group.assignmentEpoch >= rules.groupEpoch(group)) return undefined;
  if (group.pendingAssignment !== undefined) return "assignor";
  const { image, now, settings } = draft;
  const intervalMs = groupSetting(image, group.id, settings[group.type].assignmentInterval);
  // A clock that was set back must not delay the assignment.
  const isRecent = now >= group.assignedMs && now < group.assignedMs + intervalMs;
  if (isRecent && group.targets.size > 0) return "interval";
  const job = { group, image, settings };
  const changes = rules.isSmall(job) ? runInline(rules.assign(job)) : undefined;
  if (changes === undefined) {
    setPending(draft, group, job);
    draft.effects.push({ type: "computeTargets", job });
    return "assignor";
  }
  for (const { memberId, target } of changes) draft.write(rules.record(group.id, memberId, target));
  finish(draft, job, rules);
  return undefined;
}

/** Writes the next part of a background assignment. Members may have changed since it began. */
export function decideTargetsComputed(
  draft: DecisionDraft,
  command: TargetsComputedCommand,
  rules: TargetRules,
): void {
  const { groupId, job, changes } = command;
  const group = draft.groupOf(job.group.type, groupId);
  if (group?.pendingAssignment !== job) return;
  let { written } = command;
  for (let work = 0; written < changes.length && work < WRITE_WORK_MAX; written++) {
    const { memberId, target } = changes[written] as TargetChange;
    const currentId = rules.currentId(group, job, memberId);
    if (currentId !== undefined) draft.write(rules.record(groupId, currentId, target));
    work += RECORD_WORK + rules.writeWork(target);
  }
  if (written === changes.length) finish(draft, job, rules);
  else draft.effects.push({ type: "decideLater", command: { ...command, written } });
}

/**
 * An empty group has no heartbeat that could compute an assignment, so it gets one at once. Its
 * timestamp starts the retention of the group's offsets.
 */
export function assignEmptyGroup(draft: DecisionDraft, group: EpochGroupRef, epoch: number): void {
  draft.write(assignmentEpochRecord(group, epoch, draft.now));
  setPending(draft, group, undefined);
}

function finish(draft: DecisionDraft, job: AssignmentJob, rules: TargetRules): void {
  draft.write(assignmentEpochRecord(job.group, rules.groupEpoch(job.group), draft.now));
  setPending(draft, job.group, undefined);
  rules.onAssigned?.(draft, job);
}

function setPending(draft: DecisionDraft, group: EpochGroupRef, job: object | undefined): void {
  draft.put({ ...draft.latest(group.type, group.id), pendingAssignment: job });
}
