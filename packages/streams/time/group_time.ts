// Computes how far the tasks before a repartition are in event time, from the group's committed
// offsets and the ends of its inputs. It does no I/O, and every instance runs it for itself.
//
// Handlers choose their destinations at run time, so all earlier subtopologies count as upstream.
// The ends are read after the offsets, so they include the output of every commit that is seen.

import { keyOf } from "@odradek/base";
import type { GroupPositions } from "@odradek/client/internal";
import type { ExecutionPlan, PlannedSubtopology } from "../engine/plan.ts";
import { timeOf } from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import { NEVER } from "../storage/row.ts";

/** The lead over the slowest task is measured in this many parts. */
export const LEAD_PARTS = 8;

/** What a task commits with the offset of each input. `TaskClock` describes the times. */
export interface CommittedTime {
  /** `InputQueue.time`. */
  readonly input: number;
  /** `InputQueue.waitingTime`. That record may still fail, so it must not close windows. */
  readonly head: number;
  readonly seen: number;
  readonly target: number;
  readonly completed?: number | undefined;
  /** `TaskTime.streamTime`. */
  readonly stream?: number | undefined;
  /** `TaskTime.expiredCount`, which shows progress while the offsets do not move. */
  readonly expired?: number | undefined;
  /** A timestamp for each part of the lead, and the number of records since the last one. */
  readonly lead?: readonly number[] | undefined;
  readonly unsampled?: number | undefined;
  /** The earliest results of the operators that a repartition names in `from`. */
  readonly results?: Readonly<Record<string, number>> | undefined;
}

/** A time, and what keeps it from being higher. */
export interface TimeBound {
  readonly time: number;
  readonly heldBy?: string | undefined;
  /** An open window holds it, which is normal for any length of time. */
  readonly isWindow?: boolean;
}

export interface SubtopologyBounds {
  /** The highest stream time. It holds once a task has read its repartitions to their ends. */
  readonly limit: TimeBound;
  /** Likewise, how far it may read its other inputs. The wall clock, if no upstream task lags. */
  readonly upstream: TimeBound;
  /** The progress of the slowest task, upstream or downstream. */
  readonly slowest: TimeBound;
  /** The highest timestamp in any partition, if the tasks share it, otherwise -1. */
  readonly seen: number;
}

/** Work of one task: an input to read, or callbacks to run. */
interface WorkCursor {
  readonly name: string;
  readonly position: number;
  /** Infinite if it is unknown. */
  readonly goal: number;
  /** The remaining work is not older than this, apart from the disorder that a grace covers. */
  readonly time: number;
  /** The time of the waiting record. Pacing must use it, or tasks would wait for each other. */
  readonly head?: number;
}

/** Unfinished work that has not moved for this long is named instead of an open window. */
const STALL_MS = 5000;

/**
 * The lowest time of any unfinished work. A busy cursor never reaches its current goal, but once it
 * passes an earlier one, it has done all that preceded the bound of that moment.
 */
class TimeFrontier {
  readonly #samples = new Map<string, { passed: number; goal: number; bound: number }>();

  /** Each stage can create work for the later ones. */
  advance(
    ceiling: TimeBound,
    stages: readonly (readonly WorkCursor[])[],
    isPacing = false,
  ): TimeBound {
    let lowest = ceiling;
    for (const stage of stages) {
      const bound = lowest.time;
      for (const cursor of stage) {
        const time = Math.max(
          cursor.time,
          isPacing ? (cursor.head ?? -1) : -1,
          this.#passed(cursor, bound),
        );
        if (time < lowest.time) lowest = { time, heldBy: cursor.name };
      }
    }
    return lowest;
  }

  #passed({ name, position, goal }: WorkCursor, bound: number): number {
    let sample = this.#samples.get(name) ?? { passed: -1, goal, bound };
    if (position >= goal) sample = { passed: bound, goal, bound };
    else if (position >= sample.goal) sample = { passed: sample.bound, goal, bound };
    else if (goal <= sample.goal) sample = { passed: sample.passed, goal, bound };
    this.#samples.set(name, sample);
    return sample.passed;
  }
}

interface InputCursor extends WorkCursor {
  readonly isExternal: boolean;
  /** Whether a fetched record waits for its turn. */
  readonly hasHead: boolean;
}

interface TaskReport {
  readonly id: string;
  readonly time: CommittedTime | undefined;
  /** Whether its external inputs may be waiting for other tasks. */
  readonly mayWait: boolean;
  readonly inputs: readonly InputCursor[];
}

export class GroupTime {
  /** The values of `heldBy` that have made progress between the last two updates. */
  progressing: ReadonlySet<string> = new Set();
  #counts = new Map<string, number>();
  readonly #plan: ExecutionPlan;
  readonly #frontiers = new Map<string, TimeFrontier>();
  readonly #moves = new Map<string, { position: number; atMs: number }>();

  constructor(plan: ExecutionPlan) {
    this.#plan = plan;
  }

  /** `nowMs` is the wall clock before the positions were requested. */
  update(
    tasks: readonly TaskSpec[],
    positions: GroupPositions,
    nowMs: number,
  ): Map<PlannedSubtopology, SubtopologyBounds> {
    const all = this.#plan.aligned.map((subtopology) => {
      const own = tasks.filter(({ definition }) => definition === subtopology);
      const reports = own.map((spec) => this.#reportOf(spec, positions));
      return { subtopology, reports, inputs: reports.flatMap((one) => one.inputs) };
    });
    const [allReports, allInputs] = [
      all.flatMap((one) => one.reports),
      all.map((one) => one.inputs),
    ];
    const bounds = new Map<PlannedSubtopology, SubtopologyBounds>();
    const awaited = this.#plan.aligned.flatMap((one) => one.awaited);
    const earlier: WorkCursor[][] = [];
    for (const [i, { subtopology, reports, inputs }] of all.entries()) {
      const highest = (name: "seen" | "target"): number =>
        Math.max(-1, ...reports.map(({ time }) => time?.[name] ?? -1));
      const slowest = this.#frontier(`slowest ${i}`).advance(
        { time: highest("seen") },
        allInputs,
        true,
      );
      let own = { ...unbounded(nowMs), slowest };
      if (subtopology.isDownstream) {
        const ceiling = beforeResults({ time: highest("target") }, subtopology, allReports);
        // Its external inputs may lead to its own repartitions.
        const stages = [...earlier, inputs.filter(({ isExternal }) => isExternal)];
        const limit = this.#frontier(`limit ${i}`).advance(ceiling, stages);
        const stalled = this.#stalled(earlier.flat(), nowMs);
        own = {
          limit: limit.isWindow && stalled ? { time: limit.time, heldBy: stalled.name } : limit,
          upstream: this.#frontier(`upstream ${i}`).advance({ time: nowMs }, earlier, true),
          slowest,
          seen: Math.min(highest("seen"), nowMs),
        };
      } else if (subtopology.operators.some((operator) => awaited.includes(operator))) {
        // The open window of a quiet partition would hold back all downstream tasks.
        const ceiling = { time: Math.min(highest("seen"), nowMs) };
        own.seen = this.#frontier(`seen ${i}`).advance(ceiling, [inputs]).time;
      }
      bounds.set(subtopology, own);
      earlier.push(
        inputs,
        reports.map((report) => callbacksOf(report, own)),
      );
    }
    this.progressing = this.#findProgress(allReports);
    return bounds;
  }

  /**
   * Work also progresses if the work before it does. For a task that waits for others, any
   * progress in the group counts, because that task itself reports a stall of its exact cause.
   */
  #findProgress(reports: readonly TaskReport[]): Set<string> {
    const before = this.#counts;
    const counts = (this.#counts = new Map<string, number>());
    for (const { id, time, inputs } of reports) {
      counts.set(callbacksName(id), time?.expired ?? 0);
      for (const { name, position } of inputs) counts.set(name, position);
    }
    const moved = (name: string): boolean => (counts.get(name) ?? 0) > (before.get(name) ?? NEVER);
    const groupMoved = counts.keys().some(moved);
    const names = new Set<string>();
    for (const { id, mayWait, inputs } of reports) {
      const taskMoved = moved(callbacksName(id)) || inputs.some(({ name }) => moved(name));
      if (taskMoved) names.add(callbacksName(id));
      for (const { name, goal, hasHead, isExternal } of inputs) {
        const queueMoved = hasHead && (mayWait && isExternal ? groupMoved : taskMoved);
        if (goal < NEVER && (moved(name) || queueMoved)) names.add(name);
      }
    }
    return names;
  }

  #stalled(cursors: readonly WorkCursor[], nowMs: number): WorkCursor | undefined {
    const stalled = cursors.filter(({ name, position, goal }) => {
      const last = this.#moves.get(name);
      if (position < goal && position === last?.position) return nowMs - last.atMs >= STALL_MS;
      this.#moves.set(name, { position, atMs: nowMs });
      return false;
    });
    return stalled.sort((a, b) => a.time - b.time)[0];
  }

  #frontier(name: string): TimeFrontier {
    return this.#frontiers.getOrInsertComputed(name, () => new TimeFrontier());
  }

  #reportOf(spec: TaskSpec, { committed, ends }: GroupPositions): TaskReport {
    let time: CommittedTime | undefined;
    const inputs = spec.inputs.map((input) => {
      const offset = committed.get(keyOf(input));
      const own = offset && (timeOf(offset) as CommittedTime | undefined);
      const isExternal = this.#plan.externalInputs.includes(input.topic);
      time ??= own;
      // A repartition has many writers, so its records say nothing about the next ones.
      const { input: processed = -1, head = -1, seen = -1 } = (isExternal && own) || {};
      return {
        name: `${input.topic}-${input.partition}`,
        position: offset?.offset ?? 0,
        goal: ends.get(keyOf(input)) ?? NEVER,
        // An input that waits for its turn in the merge is as far as its task.
        time: Math.max(processed, Math.min(head, seen)),
        head,
        isExternal,
        hasHead: (own?.head ?? -1) >= 0,
      };
    });
    const mayWait = spec.definition.isDownstream || (time?.lead?.length ?? 0) >= LEAD_PARTS;
    return { id: spec.id, time, mayWait, inputs };
  }
}

/** The bounds of a subtopology that depends on no other. */
export function unbounded(nowMs: number): SubtopologyBounds {
  return { limit: { time: NEVER }, upstream: { time: nowMs }, slowest: { time: NEVER }, seen: -1 };
}

function beforeResults(
  ceiling: TimeBound,
  { awaited }: PlannedSubtopology,
  reports: readonly TaskReport[],
): TimeBound {
  let lowest = ceiling;
  for (const { name } of awaited) {
    for (const report of reports) {
      const time = report.time?.results?.[name] ?? NEVER;
      if (time < lowest.time) lowest = { time, heldBy: `${name} of ${report.id}`, isWindow: true };
    }
  }
  return lowest;
}

/** A task without lag still has work if its bounds let it close windows. */
function callbacksOf({ id, time }: TaskReport, { limit, seen }: SubtopologyBounds): WorkCursor {
  const goal = Math.min(Math.max(time?.target ?? -1, seen), limit.time);
  const position = time?.completed ?? goal;
  return { name: callbacksName(id), position, goal, time: position };
}

function callbacksName(taskId: string): string {
  return `callbacks of ${taskId}`;
}
