// Sets of tasks. A task is one partition of a subtopology, and a member holds it in one role.

import { compareStrings } from "../assignors/steps.ts";

/**
 * Partitions by subtopology id; no entry is empty. The value of a partition is its assignment epoch
 * if it is an active task of a current assignment, and has no meaning otherwise.
 */
export type TaskSet = ReadonlyMap<string, ReadonlyMap<number, number>>;

export const TASK_ROLES = ["active", "standby", "warmup"] as const;
export type TaskRole = (typeof TASK_ROLES)[number];
export type Tasks = { readonly [Role in TaskRole]: TaskSet };

/** The tasks of one subtopology in a message or record. */
export interface TaskIds {
  readonly subtopologyId: string;
  readonly partitions: number[];
  readonly assignmentEpochs?: number[] | null;
}

/** The three task lists of a message or record. */
export type TaskLists = { readonly [Role in TaskRole as `${Role}Tasks`]: TaskIds[] };

export const NO_TASKS: Tasks = byRole(() => new Map());

export function byRole<T>(compute: (role: TaskRole) => T): { readonly [Role in TaskRole]: T } {
  return { active: compute("active"), standby: compute("standby"), warmup: compute("warmup") };
}

export function hasTask(set: TaskSet, subtopologyId: string, partition: number): boolean {
  return set.get(subtopologyId)?.has(partition) === true;
}

export function addTask(
  set: Map<string, Map<number, number>>,
  { subtopologyId, partition }: { readonly subtopologyId: string; readonly partition: number },
  epoch = 0,
): void {
  const partitions = set.get(subtopologyId);
  if (partitions === undefined) set.set(subtopologyId, new Map([[partition, epoch]]));
  else partitions.set(partition, epoch);
}

export function filterTasks(
  set: TaskSet,
  isKept: (subtopologyId: string, partition: number) => boolean,
): TaskSet {
  const kept = new Map<string, Map<number, number>>();
  for (const [subtopologyId, partitions] of set) {
    for (const [partition, epoch] of partitions) {
      if (isKept(subtopologyId, partition)) addTask(kept, { subtopologyId, partition }, epoch);
    }
  }
  return kept;
}

/** `set` with the tasks of `added`, which get an assignment epoch. */
export function withTasks(set: TaskSet, added: TaskSet, epoch: number): TaskSet {
  const all = new Map(set);
  for (const [subtopologyId, partitions] of added) {
    const merged = new Map(set.get(subtopologyId));
    for (const partition of partitions.keys()) merged.set(partition, epoch);
    all.set(subtopologyId, merged);
  }
  return all;
}

export function hasNoTasks(tasks: Tasks): boolean {
  return TASK_ROLES.every((role) => tasks[role].size === 0);
}

/** Whether `outer` has each task of `inner` in the same role. */
export function containsTasks(outer: Tasks, inner: Tasks): boolean {
  return !someTask(inner, (role, id, partition) => !hasTask(outer[role], id, partition));
}

/** Whether both have a task in the same role. */
export function shareTasks(a: Tasks, b: Tasks): boolean {
  return someTask(a, (role, id, partition) => hasTask(b[role], id, partition));
}

/** Ignores assignment epochs. */
export function isSameTasks(a: Tasks, b: Tasks): boolean {
  return a === b || (containsTasks(a, b) && containsTasks(b, a));
}

function someTask(
  tasks: Tasks,
  isMatch: (role: TaskRole, subtopologyId: string, partition: number) => boolean,
): boolean {
  for (const role of TASK_ROLES) {
    for (const [subtopologyId, partitions] of tasks[role]) {
      for (const partition of partitions.keys()) {
        if (isMatch(role, subtopologyId, partition)) return true;
      }
    }
  }
  return false;
}

/** `epoch` is the assignment epoch of tasks whose entry has none, as in records of Kafka 4.1. */
export function parseTaskLists(lists: TaskLists, epoch = 0): Tasks {
  return byRole((role) => {
    const set = new Map<string, Map<number, number>>();
    for (const { subtopologyId, partitions, assignmentEpochs } of lists[`${role}Tasks`]) {
      const epochs = assignmentEpochs?.length === partitions.length ? assignmentEpochs : [];
      for (const [i, partition] of partitions.entries()) {
        addTask(set, { subtopologyId, partition }, epochs[i] ?? epoch);
      }
    }
    return set;
  });
}

/** Sorted by subtopology id and partition. */
export function taskIdsOf(set: TaskSet): TaskIds[] {
  return [...set]
    .sort(([a], [b]) => compareStrings(a, b))
    .map(([subtopologyId, partitions]) => ({
      subtopologyId,
      partitions: [...partitions.keys()].sort((a, b) => a - b),
    }));
}

export function taskListsOf({ active, standby, warmup }: Tasks): TaskLists {
  return {
    activeTasks: taskIdsOf(active),
    standbyTasks: taskIdsOf(standby),
    warmupTasks: taskIdsOf(warmup),
  };
}

export function countTasks(tasks: Tasks): number {
  let count = 0;
  for (const role of TASK_ROLES) for (const { size } of tasks[role].values()) count += size;
  return count;
}
