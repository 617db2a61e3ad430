// Moves one member toward its target. It first releases the tasks that it has lost, and only then
// gets the target's epoch and new tasks. A new task is withheld while another member runs it, or
// while another member of the same process holds it in any role, since they share one directory.
//
// A member's own change of role needs no revocation of its standby: the standby stays until the
// task becomes active, and an active task that becomes a standby is listed as one at once.

import {
  type CurrentTasks,
  hasReachedTarget,
  type StreamsGroup,
  type StreamsMember,
} from "../group.ts";
import {
  byRole,
  filterTasks,
  hasNoTasks,
  hasTask,
  isSameTasks,
  NO_TASKS,
  shareTasks,
  TASK_ROLES,
  type TaskRole,
  type Tasks,
  withTasks,
} from "../tasks.ts";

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
  const isWanted = (role: TaskRole, id: string, partition: number): boolean =>
    hasTask(target[role], id, partition) ||
    (role !== "active" && hasTask(target.active, id, partition));
  const kept = select(current.assigned, isWanted);
  const revoking = select(current.assigned, (...task) => !isWanted(...task));
  const missing = select(target, (role, id, partition) => !hasTask(kept[role], id, partition));
  const free = freeTasks(group, member, missing);
  const previousEpoch = current.epoch;

  if (mayHold(revoking)) {
    const demoted = filterTasks(free.standby, (id, p) => hasTask(revoking.active, id, p));
    const assigned = { ...kept, standby: withTasks(kept.standby, demoted, 0) };
    // A new epoch for each round keeps a delayed heartbeat from acknowledging the next revocation.
    const next = current.state === "unrevoked" ? current.epoch + 1 : current.epoch;
    const epoch = Math.max(current.epoch, Math.min(next, group.assignmentEpoch));
    return { epoch, previousEpoch, state: "unrevoked", assigned, revoking };
  }
  const epoch = group.assignmentEpoch;
  const all = byRole((role) => withTasks(kept[role], free[role], epoch));
  const assigned = select(all, (role, id, p) => role === "active" || !hasTask(all.active, id, p));
  const state = isSameTasks(free, missing) ? "stable" : "unreleased";
  const isUnchanged =
    epoch === current.epoch &&
    previousEpoch === current.previousEpoch &&
    state === current.state &&
    isSameTasks(assigned, current.assigned);
  return isUnchanged ? current : { epoch, previousEpoch, state, assigned, revoking: NO_TASKS };
}

function select(
  tasks: Tasks,
  isSelected: (role: TaskRole, subtopologyId: string, partition: number) => boolean,
): Tasks {
  return byRole((role) => filterTasks(tasks[role], (id, p) => isSelected(role, id, p)));
}

/**
 * The tasks among `wanted` that no other member blocks. It reads the members themselves and not an
 * index, which a compacted log could leave inconsistent.
 */
function freeTasks(group: StreamsGroup, member: StreamsMember, wanted: Tasks): Tasks {
  if (hasNoTasks(wanted)) return wanted;
  const free = byRole((role) => new Map([...wanted[role]].map(([id, set]) => [id, new Map(set)])));
  for (const other of group.members.values()) {
    if (other.id === member.id) continue;
    const isSameProcess = other.metadata.processId === member.metadata.processId;
    const roles = isSameProcess ? TASK_ROLES : (["active"] as const);
    for (const held of [other.current.assigned, other.current.revoking]) {
      for (const [id, partitions] of roles.flatMap((role) => [...held[role]])) {
        for (const role of roles) deleteAll(free[role].get(id), partitions);
      }
    }
  }
  return select(free, () => true);
}

function deleteAll(from: Map<number, number> | undefined, held: ReadonlyMap<number, number>): void {
  if (from === undefined) return;
  for (const partition of from.size < held.size ? from.keys() : held.keys()) {
    if (held.has(partition)) from.delete(partition);
  }
}
