// The `sticky` task assignor. It balances the number of tasks per member, and within that keeps
// each task where its state is, because restoring a store takes long.
//
// An active task goes to the member that runs it, else to one that has its state, else to the least
// loaded member. Standby tasks follow in the same way, never in a process that has the task.
// After each of the two, members swap tasks so that every kind is spread (`task_spread.ts`).

import { compareStrings, type Steps, sortSteps, WorkMeter } from "@odradek/base/steps";
import { SortedPartitions } from "../../assignments/sorted_partitions.ts";
import { NO_TASKS, type Tasks, type TaskSet } from "../tasks.ts";
import type { SubtopologyPlan } from "../topology/plan.ts";
import { addLoad, LoadQueue, type MemberLoad, ProcessLoad, TaskQuota, WEIGHTS } from "./loads.ts";
import { balanceStandbys } from "./standby_balance.ts";
import { isInProcess, type PlacedTask, type StateHolder, type TaskCopy } from "./task.ts";
import { ProcessShares, spreadActive, spreadStandbys } from "./task_spread.ts";

export const TASK_ASSIGNOR_NAME = "sticky";

/** A process first keeps the tasks within its shares, then those that round them up, then any. */
const SHARE_EXCESSES = [0, 0.999, Infinity];

export interface TaskOffset {
  readonly subtopologyId: string;
  readonly partition: number;
  readonly offset: bigint;
}

export interface TaskAssignorMember {
  readonly id: string;
  readonly processId: string;
  /** The current target. It may contain tasks that no longer exist. */
  readonly target: Tasks;
  /** How far the local state of tasks reaches. */
  readonly taskOffsets: readonly TaskOffset[];
}

export interface TaskAssignorInput {
  readonly members: readonly TaskAssignorMember[];
  /** In ascending order of id. */
  readonly subtopologies: readonly SubtopologyPlan[];
  readonly standbyReplicas: number;
}

/** The target of every member, by member id. It does not depend on the order of the members. */
export function* assignTasks(input: TaskAssignorInput): Steps<Map<string, Tasks>> {
  if (input.members.length === 0) return new Map();
  const placement = new TaskPlacement(input);
  yield* placement.addTasks(input.subtopologies);
  yield* placement.addMembers(input.members);
  yield* placement.assignActive();
  if (input.standbyReplicas > 0) yield* placement.assignStandbys(input.standbyReplicas);
  return yield* placement.targets();
}

class TaskPlacement {
  readonly #meter = new WorkMeter();
  readonly #bySubtopology = new Map<string, PlacedTask[]>();
  /** By partition, then subtopology, so that a member keeps a share of each subtopology. */
  readonly #byPartition: PlacedTask[] = [];
  readonly #members: MemberLoad[] = [];
  readonly #previousTasks = new Map<MemberLoad, PlacedTask[]>();
  readonly #processes = new Map<string, ProcessLoad>();
  readonly #copies = { active: [] as TaskCopy[], standby: [] as TaskCopy[] };
  readonly #shares: ProcessShares;
  readonly #activeQuota: TaskQuota;

  constructor({ members, subtopologies }: TaskAssignorInput) {
    const active = subtopologies.reduce((sum, { taskCount }) => sum + taskCount, 0);
    this.#shares = new ProcessShares(subtopologies, members.length);
    this.#activeQuota = new TaskQuota(active, members.length);
  }

  *addTasks(subtopologies: readonly SubtopologyPlan[]): Steps<void> {
    for (const { id } of subtopologies) this.#bySubtopology.set(id, []);
    for (let rest = subtopologies, partition = 0; rest.length > 0; partition++) {
      rest = rest.filter(({ taskCount }) => partition < taskCount);
      for (const { id: subtopologyId, isStateful } of rest) {
        const task: PlacedTask = {
          subtopologyId,
          partition,
          isStateful,
          previousOwner: undefined,
          holders: [],
          copies: [],
        };
        this.#bySubtopology.get(subtopologyId)?.push(task);
        this.#byPartition.push(task);
        if (this.#meter.isDue(3)) yield;
      }
    }
  }

  *addMembers(members: readonly TaskAssignorMember[]): Steps<void> {
    const sorted = yield* sortSteps(members, (a, b) => compareStrings(a.id, b.id));
    for (const { id, processId, target, taskOffsets } of sorted) {
      const process = this.#processes.get(processId) ?? new ProcessLoad(this.#processes.size);
      this.#processes.set(processId, process);
      const member = { id, process, active: new Map(), standby: new Map(), weight: 0 };
      process.members.push(member);
      this.#members.push(member);
      const previous: PlacedTask[] = [];
      this.#previousTasks.set(member, previous);
      yield* this.#forEach(target.active, (task) => {
        task.previousOwner ??= member;
        if (task.previousOwner === member) previous.push(task);
      });
      yield* this.#forEach(target.standby, ({ holders }) => {
        holders.push({ member, isStandby: true, offset: -1n });
      });
      for (const { subtopologyId, partition, offset } of taskOffsets) {
        const holders = this.#bySubtopology.get(subtopologyId)?.[partition]?.holders;
        const last = holders?.at(-1);
        if (last?.member === member) last.offset = offset;
        else holders?.push({ member, isStandby: false, offset });
        if (this.#meter.isDue(2)) yield;
      }
      if (this.#meter.isDue(8)) yield;
    }
  }

  *assignActive(): Steps<void> {
    const quota = this.#activeQuota;
    // Members without a choice come first, so that the others can even out their process.
    const countMin = Math.floor(this.#byPartition.length / this.#members.length);
    for (const [member, tasks] of this.#previousTasks) {
      for (const task of tasks.length <= countMin ? tasks : []) {
        this.#shares.take(task, member.process, Infinity);
        this.#assign(task, member);
        if (this.#meter.isDue(6)) yield;
      }
    }
    for (const excessMax of SHARE_EXCESSES) {
      for (const task of this.#byPartition) {
        const member = task.copies.length === 0 ? task.previousOwner : undefined;
        if (this.#meter.isDue(member === undefined ? 1 : 6)) yield;
        if (member === undefined || !quota.admits(member)) continue;
        if (this.#shares.take(task, member.process, excessMax)) this.#assign(task, member);
      }
    }
    for (const task of this.#byPartition) {
      const member =
        task.copies.length === 0
          ? bestHolder(task, (holder) => quota.admits(holder.member))
          : undefined;
      if (member !== undefined) this.#assign(task, member);
      if (this.#meter.isDue(1 + task.holders.length)) yield;
    }
    const queue = yield* LoadQueue.of(this.#processes.values(), this.#meter);
    for (const tasks of this.#bySubtopology.values()) {
      for (const task of tasks) {
        if (task.copies.length === 0)
          queue.place(
            () => false,
            (member) => this.#assign(task, member),
          );
        if (this.#meter.isDue(8)) yield;
      }
    }
    yield* spreadActive(this.#copies.active, this.#members);
  }

  /** Goes in reverse, so that members first keep the state of the tasks that they have lost. */
  *assignStandbys(replicas: number): Steps<void> {
    const copies = Math.min(1 + replicas, this.#processes.size);
    const needsStandby = (task: PlacedTask): boolean =>
      task.isStateful && task.copies.length < copies;
    for (const task of this.#byPartition.toReversed()) {
      while (needsStandby(task)) {
        const member = formerHolder(task);
        if (member === undefined) break;
        this.#assign(task, member);
      }
      if (this.#meter.isDue(copies * (3 + task.holders.length))) yield;
    }
    const queue = yield* LoadQueue.of(this.#processes.values(), this.#meter);
    for (const tasks of [...this.#bySubtopology.values()].reverse()) {
      for (const task of tasks.toReversed()) {
        while (needsStandby(task))
          queue.place(
            (process) => isInProcess(task, process),
            (one) => this.#assign(task, one),
          );
        if (this.#meter.isDue(8 * copies)) yield;
      }
    }
    yield* balanceStandbys(this.#copies.standby, [...this.#processes.values()]);
    yield* spreadStandbys(this.#copies.standby, this.#members);
  }

  *targets(): Steps<Map<string, Tasks>> {
    for (const role of ["active", "standby"] as const) {
      for (const { task, owner } of this.#copies[role]) {
        const partitions = owner[role].get(task.subtopologyId);
        if (partitions === undefined) owner[role].set(task.subtopologyId, [task.partition]);
        else partitions.push(task.partition);
        if (this.#meter.isDue()) yield;
      }
    }
    const targets = new Map<string, Tasks>();
    for (const member of this.#members) {
      const active = yield* this.#sorted(member.active);
      const standby = yield* this.#sorted(member.standby);
      targets.set(member.id, { ...NO_TASKS, active, standby });
      if (this.#meter.isDue(2)) yield;
    }
    return targets;
  }

  *#sorted(tasks: ReadonlyMap<string, readonly number[]>): Steps<TaskSet> {
    const sorted = new Map<string, SortedPartitions>();
    for (const [subtopologyId, partitions] of tasks) {
      sorted.set(subtopologyId, SortedPartitions.of(partitions));
      if (this.#meter.isDue(partitions.length)) yield;
    }
    return sorted;
  }

  /** The first member that receives a task runs it, and later ones are its standbys. */
  #assign(task: PlacedTask, member: MemberLoad): void {
    const role = task.copies.length === 0 ? "active" : "standby";
    const copy = { task, owner: member };
    task.copies.push(copy);
    this.#copies[role].push(copy);
    addLoad(member, WEIGHTS[role]);
    if (role === "active") this.#activeQuota.count(member);
  }

  *#forEach(set: TaskSet, visit: (task: PlacedTask) => void): Steps<void> {
    for (const [subtopologyId, partitions] of set) {
      const tasks = this.#bySubtopology.get(subtopologyId) ?? [];
      for (const partition of partitions.keys()) {
        const task = tasks[partition];
        if (task !== undefined) visit(task);
        if (this.#meter.isDue()) yield;
      }
    }
  }
}

/** The next standby among the members that ran the task, were its standby, or have its state. */
function formerHolder(task: PlacedTask): MemberLoad | undefined {
  const owner = task.previousOwner;
  if (owner !== undefined && !isInProcess(task, owner.process)) return owner;
  return bestHolder(task, ({ isStandby }) => isStandby) ?? bestHolder(task, () => true);
}

/** The least loaded eligible holder; on a tie a standby, then the one with more state. */
function bestHolder(
  task: PlacedTask,
  isEligible: (holder: StateHolder) => boolean,
): MemberLoad | undefined {
  let best: StateHolder | undefined;
  for (const holder of task.holders) {
    if (!isEligible(holder) || isInProcess(task, holder.member.process)) continue;
    if (best === undefined || compareHolders(holder, best) < 0) best = holder;
  }
  return best?.member;
}

function compareHolders(a: StateHolder, b: StateHolder): number {
  return (
    a.member.process.load - b.member.process.load ||
    a.member.weight - b.member.weight ||
    Number(b.isStandby) - Number(a.isStandby) ||
    Number(b.offset - a.offset)
  );
}
