// The load of members and processes while the sticky assignor places tasks. The members of a
// process are the threads of one application instance, and share its state directory.

import type { Steps, WorkMeter } from "@odradek/base/steps";
import { BinaryHeap } from "../../assignors/heap.ts";

/**
 * What a task adds to the weight of its member. The numbers of active tasks differ by at most 1, so
 * equal weights balance the standby tasks first, and then the totals.
 */
export const WEIGHTS = { active: 1, standby: 2 } as const;

export function addLoad(member: MemberLoad, weight: number): void {
  member.weight += weight;
  member.process.weight += weight;
}

export class ProcessLoad {
  /** Its position among the processes, which breaks ties. */
  readonly index: number;
  readonly members: MemberLoad[] = [];
  weight = 0;

  constructor(index: number) {
    this.index = index;
  }

  /** Weight per member. */
  get load(): number {
    return this.weight / this.members.length;
  }
}

export interface MemberLoad {
  readonly id: string;
  readonly process: ProcessLoad;
  /** Partitions by subtopology id, in the order of their assignment. */
  readonly active: Map<string, number[]>;
  readonly standby: Map<string, number[]>;
  weight: number;
}

/**
 * The most active tasks that a member may keep: the tasks divided by the members, rounded up. Each
 * member that reaches it leaves the calculation, so that only the remainder gets the extra task.
 */
export class TaskQuota {
  #tasks: number;
  #members: number;

  constructor(tasks: number, members: number) {
    this.#tasks = tasks;
    this.#members = members;
  }

  get #limit(): number {
    return this.#members === 0 ? 0 : Math.ceil(this.#tasks / this.#members);
  }

  admits(member: MemberLoad): boolean {
    return member.weight < this.#limit;
  }

  /** Called after a member has received a task. */
  count({ weight }: MemberLoad): void {
    if (weight !== this.#limit) return;
    this.#tasks -= weight;
    this.#members--;
  }
}

interface QueuedProcess {
  readonly process: ProcessLoad;
  readonly members: BinaryHeap<MemberLoad>;
}

/** Finds the least loaded member; on a tie, that of the least loaded process. */
export class LoadQueue {
  readonly #processes = new BinaryHeap<QueuedProcess>(
    (a, b) =>
      (a.members.first?.weight ?? 0) - (b.members.first?.weight ?? 0) ||
      a.process.load - b.process.load ||
      a.process.index - b.process.index,
  );

  /** Loads may rise only through `place`. A member whose load drops may be missed. */
  static *of(processes: Iterable<ProcessLoad>, meter: WorkMeter): Steps<LoadQueue> {
    const queue = new LoadQueue();
    for (const process of processes) {
      const members = new BinaryHeap<MemberLoad>(
        (a, b) => a.weight - b.weight || (a.id < b.id ? -1 : 1),
      );
      for (const member of process.members) {
        members.push(member);
        if (meter.isDue(2)) yield;
      }
      queue.#processes.push({ process, members });
    }
    return queue;
  }

  get weightMin(): number {
    return this.#processes.first?.members.first?.weight ?? 0;
  }

  /** Calls `assign` with the least loaded member of the processes that are not excluded, if any. */
  place(isExcluded: (process: ProcessLoad) => boolean, assign: (member: MemberLoad) => void): void {
    const removed: QueuedProcess[] = [];
    for (let next = this.#processes.pop(); next !== undefined; next = this.#processes.pop()) {
      removed.push(next);
      if (isExcluded(next.process)) continue;
      const member = next.members.pop() as MemberLoad;
      assign(member);
      next.members.push(member);
      break;
    }
    for (const process of removed) this.#processes.push(process);
  }
}
