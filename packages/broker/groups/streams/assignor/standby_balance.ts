// Moves standby tasks from the most to the least loaded members, as far as no process gets two
// copies of a task.

import { forEachInSteps, type Steps, WorkMeter } from "@odradek/base/steps";
import { BinaryHeap } from "../../assignors/heap.ts";
import { addLoad, LoadQueue, type MemberLoad, type ProcessLoad, WEIGHTS } from "./loads.ts";
import { isBarredFrom, type TaskCopy } from "./task.ts";

/** Few rounds are needed, and the next assignment continues where this one stopped. */
const ROUNDS_MAX = 16;

interface Donor {
  readonly member: MemberLoad;
  /** The member's weight when it entered the heap. */
  readonly weight: number;
  readonly untried: TaskCopy[];
}

/** A member gives up its last `standbys` first. */
export function* balanceStandbys(
  standbys: readonly TaskCopy[],
  processes: readonly ProcessLoad[],
): Steps {
  for (let round = 0; round < ROUNDS_MAX; round++) {
    if (!(yield* moveStandbys(standbys, processes))) return;
  }
}

/** Tries each standby once. Returns whether one has moved. */
function* moveStandbys(
  standbys: readonly TaskCopy[],
  processes: readonly ProcessLoad[],
): Steps<boolean> {
  const meter = new WorkMeter();
  const receivers = yield* LoadQueue.of(processes, meter);
  const donors = yield* donorsOf(standbys);
  let hasMoved = false;
  for (let donor = donors.pop(); donor !== undefined; donor = donors.pop()) {
    const { member, untried } = donor;
    if (member.weight - receivers.weightMin <= WEIGHTS.standby) break;
    const copy = untried.pop() as TaskCopy;
    const move = (receiver: MemberLoad): void => {
      if (member.weight - receiver.weight <= WEIGHTS.standby) return;
      addLoad(member, -WEIGHTS.standby);
      addLoad(receiver, WEIGHTS.standby);
      copy.owner = receiver;
      hasMoved = true;
    };
    receivers.place((process) => isBarredFrom(copy, process), move);
    if (untried.length > 0) donors.push({ member, weight: member.weight, untried });
    if (meter.isDue(8 * copy.task.copies.length)) yield;
  }
  return hasMoved;
}

function* donorsOf(standbys: readonly TaskCopy[]): Steps<BinaryHeap<Donor>> {
  const donors = new BinaryHeap<Donor>((a, b) => b.weight - a.weight);
  const lists = new Map<MemberLoad, TaskCopy[]>();
  yield* forEachInSteps(standbys, (copy) => {
    const { owner: member } = copy;
    const untried = lists.get(member) ?? [];
    if (untried.push(copy) > 1) return;
    lists.set(member, untried);
    donors.push({ member, weight: member.weight, untried });
  });
  return donors;
}
