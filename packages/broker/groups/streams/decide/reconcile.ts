// Moves one member toward its target. It first releases the tasks that it has lost, and only then
// gets the target's epoch and new tasks. A new task is withheld while another member runs it, or
// while another member of the same process holds it in any role, since they share one directory.
//
// A member's own change of role needs no revocation of its standby: the standby stays until the
// task becomes active, and an active task that becomes a standby is listed as one at once.

import { differenceOf, intersectionOf, unionOf, withEpoch } from "../../assignments/assignment.ts";
import {
  type CurrentTasks,
  hasReachedTarget,
  type StreamsGroup,
  type StreamsMember,
} from "../group.ts";
import {
  byRole,
  hasNoTasks,
  isSameTasks,
  NO_TASKS,
  shareTasks,
  TASK_ROLES,
  type Tasks,
} from "../tasks.ts";

const ONLY_ACTIVE = ["active"] as const;

/**
 * The member's next state; `member.current` itself if nothing changes. `owned` are the tasks that
 * it reports, if it reports them.
 */
export function reconcileTasks(
  group: StreamsGroup,
  member: StreamsMember,
  owned: Tasks | undefined,
): CurrentTasks {
  const { current } = member;
  if (hasReachedTarget(group, member)) return current;
  const mayHold = (tasks: Tasks): boolean =>
    !hasNoTasks(tasks) && (owned === undefined || shareTasks(tasks, owned));
  if (mayHold(current.revoking)) return current;

  const target = group.targets.get(member.id) ?? NO_TASKS;
  const wanted = byRole((role) =>
    role === "active" || current.assigned[role].size === 0
      ? target[role]
      : unionOf(target[role], target.active),
  );
  const kept = byRole((role) => intersectionOf(current.assigned[role], wanted[role]));
  const revoking = byRole((role) => differenceOf(current.assigned[role], wanted[role]));
  const missing = byRole((role) => differenceOf(target[role], kept[role]));
  const free = freeTasks(group, member, missing);
  const previousEpoch = current.epoch;

  if (mayHold(revoking)) {
    const demoted = intersectionOf(free.standby, revoking.active);
    const assigned = { ...kept, standby: unionOf(kept.standby, demoted) };
    // A new epoch for each round keeps a delayed heartbeat from acknowledging the next revocation.
    const next = current.state === "unrevoked" ? current.epoch + 1 : current.epoch;
    const epoch = Math.max(current.epoch, Math.min(next, group.assignmentEpoch));
    return { epoch, previousEpoch, state: "unrevoked", assigned, revoking };
  }
  const epoch = group.assignmentEpoch;
  const active = unionOf(kept.active, withEpoch(free.active, epoch));
  const assigned = byRole((role) =>
    role === "active" ? active : differenceOf(unionOf(kept[role], free[role]), active),
  );
  const state = isSameTasks(free, missing) ? "stable" : "unreleased";
  const isUnchanged =
    epoch === current.epoch &&
    previousEpoch === current.previousEpoch &&
    state === current.state &&
    isSameTasks(assigned, current.assigned);
  return isUnchanged ? current : { epoch, previousEpoch, state, assigned, revoking: NO_TASKS };
}

/**
 * The tasks among `wanted` that no other member blocks. It reads the members themselves and not an
 * index, which a compacted log could leave inconsistent.
 */
function freeTasks(group: StreamsGroup, member: StreamsMember, wanted: Tasks): Tasks {
  if (hasNoTasks(wanted)) return wanted;
  const free = { ...wanted };
  for (const { id, metadata, current } of group.members.values()) {
    if (id === member.id) continue;
    const roles = metadata.processId === member.metadata.processId ? TASK_ROLES : ONLY_ACTIVE;
    for (const held of roles) {
      for (const role of roles) {
        free[role] = differenceOf(free[role], current.assigned[held]);
        free[role] = differenceOf(free[role], current.revoking[held]);
      }
    }
  }
  return free;
}
