// Sets of tasks. A task is one partition of a subtopology, and a member holds it in one role.

import {
  type KeyedPartitions,
  isPartOf,
  isSameAssignment,
  overlaps,
  parseAssignment,
  partitionCount,
} from "../assignments/assignment.ts";

/**
 * Partitions by subtopology id. Assignment epochs have a meaning only for the active tasks of a
 * current assignment.
 */
export type TaskSet = KeyedPartitions<string>;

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

export function hasNoTasks(tasks: Tasks): boolean {
  return TASK_ROLES.every((role) => tasks[role].size === 0);
}

/** Whether `outer` has each task of `inner` in the same role. */
export function containsTasks(outer: Tasks, inner: Tasks): boolean {
  return TASK_ROLES.every((role) => isPartOf(inner[role], outer[role]));
}

/** Whether both have a task in the same role. */
export function shareTasks(a: Tasks, b: Tasks): boolean {
  return TASK_ROLES.some((role) => overlaps(a[role], b[role]));
}

/** Ignores assignment epochs. */
export function isSameTasks(a: Tasks, b: Tasks): boolean {
  return a === b || TASK_ROLES.every((role) => isSameAssignment(a[role], b[role]));
}

/** `epoch` is the assignment epoch of tasks whose entry has none, as in records of Kafka 4.1. */
export function parseTaskLists(lists: TaskLists, epoch = 0): Tasks {
  return byRole((role) => {
    const list = lists[`${role}Tasks`];
    return list.length === 0 ? NO_TASKS[role] : parseAssignment(list, subtopologyOf, epoch);
  });
}

function subtopologyOf({ subtopologyId }: TaskIds): string {
  return subtopologyId;
}

/** Sorted by subtopology id and partition. */
export function taskIdsOf(set: TaskSet): TaskIds[] {
  return [...set.keys()].sort().map((subtopologyId) => ({
    subtopologyId,
    partitions: set.get(subtopologyId)?.partitions as number[],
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
  return TASK_ROLES.reduce((sum, role) => sum + partitionCount(tasks[role]), 0);
}
