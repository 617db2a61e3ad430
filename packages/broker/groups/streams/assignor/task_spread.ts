// Spreads each kind of task: stateful and stateless ones, and those of each subtopology.

import { spread } from "@odradek/base/assignment/spread";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import type { SubtopologyPlan } from "../topology/plan.ts";
import type { MemberLoad, ProcessLoad } from "./loads.ts";
import { isBarredFrom, type PlacedTask, type TaskCopy } from "./task.ts";

/** A subtopology id, or whether a task is stateful. */
type TaskKind = string | boolean;

/** Higher than `RESTORE_COST`, so that no running task moves to save the restoration of another. */
const MOVE_COST = 3;
const RESTORE_COST = 1;

export function* spreadActive(copies: readonly TaskCopy[], members: readonly MemberLoad[]): Steps {
  const cost = ({ task }: TaskCopy, member: MemberLoad): number =>
    task.previousOwner === member ? 0 : MOVE_COST + restoreCost(task, member);
  const byState = yield* groupsOf(copies, "isStateful", members);
  yield* spread(byState, { cost });
  for (const { items } of byState) {
    yield* spread(yield* groupsOf(items, "subtopologyId", members), { cost });
  }
}

export function* spreadStandbys(
  copies: readonly TaskCopy[],
  members: readonly MemberLoad[],
): Steps {
  const cost = (copy: TaskCopy, member: MemberLoad): number =>
    isBarredFrom(copy, member.process) ? Infinity : restoreCost(copy.task, member);
  yield* spread(yield* groupsOf(copies, "subtopologyId", members), { cost });
}

function restoreCost({ previousOwner, holders }: PlacedTask, member: MemberLoad): number {
  const hasState = previousOwner === member || holders.some((holder) => holder.member === member);
  return hasState ? 0 : RESTORE_COST;
}

function* groupsOf(
  copies: readonly TaskCopy[],
  kind: "isStateful" | "subtopologyId",
  members: readonly MemberLoad[],
): Steps<{ items: TaskCopy[]; members: readonly MemberLoad[] }[]> {
  const groups = new Map<TaskKind, TaskCopy[]>();
  yield* forEachInSteps(copies, (copy) => {
    groups.getOrInsert(copy.task[kind], []).push(copy);
  });
  return [...groups.values()].map((items) => ({ items, members }));
}

/**
 * Each process's share of each kind of task, in proportion to its members. Members with one task
 * each look even although one process may have all stateful tasks.
 */
export class ProcessShares {
  readonly #totals = new Map<TaskKind, number>();
  readonly #taken = new Map<ProcessLoad, Map<TaskKind, number>>();
  readonly #memberCount: number;

  constructor(subtopologies: readonly SubtopologyPlan[], memberCount: number) {
    this.#memberCount = memberCount;
    for (const { id, isStateful, taskCount } of subtopologies) {
      this.#totals.set(id, taskCount);
      this.#totals.set(isStateful, (this.#totals.get(isStateful) ?? 0) + taskCount);
    }
  }

  /** Counts the task, unless the process would exceed a share by more than `excessMax`. */
  take(task: PlacedTask, process: ProcessLoad, excessMax: number): boolean {
    const taken = this.#taken.getOrInsertComputed(process, () => new Map());
    const kinds = [task.subtopologyId, task.isStateful];
    const share = (kind: TaskKind): number =>
      ((this.#totals.get(kind) ?? 0) * process.members.length) / this.#memberCount;
    if (kinds.some((kind) => (taken.get(kind) ?? 0) + 1 > share(kind) + excessMax)) return false;
    for (const kind of kinds) taken.set(kind, (taken.get(kind) ?? 0) + 1);
    return true;
  }
}
