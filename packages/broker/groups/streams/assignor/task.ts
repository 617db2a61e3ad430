// A task while the sticky assignor places it.

import type { MemberLoad, ProcessLoad } from "./loads.ts";

/** A member that has the state of a task. */
export interface StateHolder {
  readonly member: MemberLoad;
  readonly isStandby: boolean;
  offset: bigint;
}

export interface PlacedTask {
  readonly subtopologyId: string;
  readonly partition: number;
  readonly isStateful: boolean;
  previousOwner: MemberLoad | undefined;
  readonly holders: StateHolder[];
  /** The first is active, and the others are standbys. */
  readonly copies: TaskCopy[];
}

export interface TaskCopy {
  readonly task: PlacedTask;
  owner: MemberLoad;
}

export function isInProcess({ copies }: PlacedTask, process: ProcessLoad): boolean {
  return copies.some(({ owner }) => owner.process === process);
}

/** Whether the process has another copy of the same task. */
export function isBarredFrom({ task, owner }: TaskCopy, process: ProcessLoad): boolean {
  return process !== owner.process && isInProcess(task, process);
}
