// Applies the group's progress to one task: which input it reads next, and how far its clock goes.
//
// Repartitions are always read, because that is how bounds take effect. External inputs wait for
// the other inputs, and for the slowest task, which limits the windows that are open downstream.

import { keyOf } from "@odradek/base";
import type { CommittedOffset } from "@odradek/client";
import type { TaskClock } from "../engine/clock.ts";
import type { StreamTask } from "../engine/task.ts";
import type { WallClock } from "../engine/wall_clock.ts";
import { timeOf } from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import type { InputQueue } from "../runtime/input_queue.ts";
import type { InstanceContext } from "../runtime/options.ts";
import { NEVER } from "../storage/row.ts";
import {
  type CommittedTime,
  LEAD_PARTS,
  type SubtopologyBounds,
  type TimeBound,
} from "./group_time.ts";

/** The result of one poll. */
export interface TimeBarrier extends SubtopologyBounds {
  /** The ends that the inputs were known to have before the poll. */
  readonly earlierEnds: ReadonlyMap<InputQueue, number>;
}

interface TimedTask {
  readonly spec: TaskSpec;
  readonly engine: StreamTask;
  readonly wall: WallClock;
  readonly inputs: readonly InputQueue[];
  readonly phase: "running" | "stopping" | "closed";
  readonly recordCount: number;
}

const BARRIERS_MAX = 64;
const UNKNOWN: TimeBound = { time: -1, heldBy: "the group's offsets" };

export class TaskTime {
  /** What keeps the task from reading or from closing windows, as of the last `review`. */
  hold: (TimeBound & { sinceMs: number }) | undefined;
  /** The rows that stream time has expired. Wall timers do not count: they fire during a stall. */
  expiredCount = 0;
  /** False until it has read the records that waited at its start, which may cancel timers. */
  firesWallTimers: boolean;
  /** Whether its external inputs can open windows after a repartition. */
  feedsRepartition: boolean;
  /** Whether it needs polls. */
  readonly isPolled: boolean;
  readonly #context: InstanceContext;
  readonly #task: TimedTask;
  readonly #clock: TaskClock;
  readonly #isAligned: boolean;
  /** Whether an input without records counts as read only after a poll has confirmed it. */
  readonly #confirmsEnds: boolean;
  readonly #startMs: number;
  readonly #ahead = new Map<InputQueue, { end: number; barrier: TimeBarrier }[]>();
  readonly #passed = new Map<InputQueue, TimeBarrier>();
  /** The timestamps of sampled records that the slowest task has not reached. */
  #lead: number[] = [];
  #unsampledCount = 0;
  #committedTime = -1;
  #latest: TimeBarrier | undefined;
  #blocker: TimeBound | undefined;
  #quiet = { mark: "", sinceMs: 0, advancedToMs: 0 };

  constructor(task: TimedTask, context: InstanceContext) {
    const { plan, cluster } = context;
    const { definition } = task.spec;
    const { idleMs } = plan.options;
    this.#context = context;
    this.#task = task;
    this.#clock = task.engine.clock;
    this.#startMs = cluster.clock.now();
    this.#isAligned = plan.aligned.includes(definition);
    this.#confirmsEnds = task.inputs.length > 1 && (definition.isTimed || definition.isDownstream);
    this.feedsRepartition = definition.isDownstream;
    this.firesWallTimers = !task.engine.hasWallTimers;
    this.isPolled =
      this.#isAligned || this.#confirmsEnds || (definition.isTimed && idleMs !== undefined);
  }

  /** For reports, or -1. After a restart, the clock itself has no time until a barrier passes. */
  get streamTime(): number {
    const { isTimed } = this.#task.spec.definition;
    return isTimed ? Math.max(this.#clock.time, this.#committedTime) : -1;
  }

  resume(offsets: readonly CommittedOffset[]): void {
    const { wall, inputs, spec } = this.#task;
    for (const { name } of this.#clock.rewind(wall.horizon, wall.now())) {
      const what = `The stream time of "${name}" in task ${spec.id} was beyond maxFutureMs`;
      this.#context.events.warn("ODRADEK_STREAM_TIME", `${what}: it is set back`);
    }
    let last: CommittedTime | undefined;
    for (const input of inputs) {
      const offset = offsets.find(({ topic }) => topic === input.topic);
      const committed = offset && (timeOf(offset) as CommittedTime | undefined);
      if (committed === undefined || wall.isFuture(committed.target)) continue;
      input.time = wall.timeOf(committed.input);
      last = committed;
    }
    this.#clock.resume(last);
    // Without a commit, the target is the time of the stores.
    this.#committedTime = last === undefined ? this.#clock.target : (last.stream ?? -1);
    if (this.#isAligned) {
      this.#lead = [...(last?.lead ?? [])];
      this.#unsampledCount = last?.unsampled ?? 0;
    }
    this.#limitClock();
  }

  /** What to commit with each input. */
  report(): CommittedTime[] {
    const clock = this.#clock;
    const { seen, target, completedTime: completed } = clock;
    let results: Record<string, number> | undefined;
    for (const operator of this.#context.plan.aligned.flatMap(({ awaited }) => awaited)) {
      const time = clock.earliestResult(operator);
      if (time < NEVER) results = { ...results, [operator.name]: time };
    }
    return this.#task.inputs.map(({ time: input, waitingTime: head }) => ({
      input,
      head,
      seen,
      target,
      completed,
      results,
      stream: this.streamTime >= 0 ? this.streamTime : undefined,
      expired: this.expiredCount || undefined,
      lead: this.#lead.length > 0 ? this.#lead.slice(-LEAD_PARTS) : undefined,
      unsampled: this.#unsampledCount || undefined,
    }));
  }

  /** The input whose head is next: the earliest, unless that one has to wait. */
  select(): InputQueue | undefined {
    let first: InputQueue | undefined;
    let unread: InputQueue | undefined;
    for (const input of this.#task.inputs) {
      if (input.head === undefined) {
        // Its next record may be the earliest (KIP-695).
        if (!input.isDrained) unread = input;
        continue;
      }
      if (first === undefined || input.headTime < first.headTime) first = input;
    }
    if (unread !== undefined) {
      this.#blocker = first && heldBy(unread);
      return undefined;
    }
    this.#blocker = this.isPolled && first?.isExternal ? this.#blockerOf(first) : undefined;
    return this.#blocker === undefined ? first : this.#despiteBlocker();
  }

  /** Called after each record. `time` is what it has contributed to the clock. */
  processed(input: InputQueue, time: number): void {
    if (this.#ahead.size > 0) this.passBarriers(input);
    if (!this.#isAligned || !this.feedsRepartition || !input.isExternal) return;
    if (time <= (this.#latest?.slowest.time ?? -1)) return;
    if (++this.#unsampledCount < this.#context.settings.maxLeadRecords / LEAD_PARTS) return;
    this.#unsampledCount = 0;
    this.#lead.push(time);
  }

  /** The barrier takes effect for each input that is processed up to its end in `ends`. */
  accept(barrier: TimeBarrier, ends: ReadonlyMap<string, number>): void {
    this.#latest = barrier;
    this.#lead = this.#lead.filter((time) => time > barrier.slowest.time);
    for (const input of this.#task.inputs) {
      const end = ends.get(keyOf(input));
      if (end === undefined) continue;
      const earlier = this.#ahead.get(input)?.filter((one) => one.end < end) ?? [];
      this.#ahead.set(input, [...earlier.slice(0, BARRIERS_MAX), { end, barrier }]);
      input.polledEnd = end;
      this.passBarriers(input);
    }
    if (!this.#task.spec.definition.isDownstream) this.#clock.observe(barrier.seen);
    this.#addIdleTime(barrier);
  }

  passBarriers(input: InputQueue): void {
    if (this.#task.phase !== "running") return;
    const ahead = this.#ahead.get(input) ?? [];
    while (ahead[0] !== undefined && ahead[0].end <= (input.offset ?? -1)) {
      this.#passed.set(input, ahead[0].barrier);
      ahead.shift();
      this.#limitClock();
      this.firesWallTimers ||= this.#task.inputs.every(
        (one) => (this.#passed.get(one)?.upstream.time ?? -1) >= this.#startMs,
      );
    }
  }

  /** Updates `hold`, whose time counts from the last progress. `nowMs` is monotonic. */
  review(nowMs: number): void {
    const { time, target, isAwaited } = this.#clock;
    const isBehind = time < target && isAwaited;
    const bound = (isBehind ? this.#latest?.limit : this.#latest?.upstream) ?? UNKNOWN;
    let cause = this.#blocker;
    if (isBehind || !this.firesWallTimers)
      cause = this.#unreadInput(isBehind) ?? (bound.heldBy ? bound : UNKNOWN);
    // Idle time and wall timers wait for the upstream tasks.
    const mayIdle = isAwaited && this.#context.plan.options.idleMs !== undefined;
    if (mayIdle && bound.heldBy) cause ??= bound;
    // Records of other writers do not show that the cause of a late clock makes progress.
    const position = isBehind ? time : this.#task.recordCount + (cause === bound ? bound.time : 0);
    const progress = position + this.expiredCount;
    const { hold } = this;
    const sinceMs =
      hold?.time === progress && hold.isWindow === cause?.isWindow ? hold.sinceMs : nowMs;
    this.hold = cause && { ...cause, time: progress, sinceMs };
  }

  /** The input that keeps the latest barrier from advancing the clock, or starting wall timers. */
  #unreadInput(isBehind: boolean): TimeBound | undefined {
    const releases = (barrier: TimeBarrier | undefined): boolean =>
      barrier !== undefined &&
      (isBehind ? barrier.limit.time > this.#clock.time : barrier.upstream.time >= this.#startMs);
    if (!releases(this.#latest)) return undefined;
    const unread = this.#task.inputs.find(
      (one) => !(isBehind && one.isExternal) && !releases(this.#passed.get(one)),
    );
    return unread && heldBy(unread);
  }

  /** A repartition's record never waits, so the earlier records that it may look up cannot. */
  #despiteBlocker(): InputQueue | undefined {
    const { inputs } = this.#task;
    const heads = inputs.filter(({ head }) => head).sort((a, b) => a.headTime - b.headTime);
    if (heads.every(({ isExternal }) => isExternal)) return undefined;
    const streamsWait =
      this.#lead.length >= LEAD_PARTS ||
      inputs.some((one) => !one.isExternal && one.planned.isTable);
    return heads.find((one) => !(streamsWait && one.isExternal && one.planned.advancesTime));
  }

  #blockerOf(input: InputQueue): TimeBound | undefined {
    const { headTime, planned, fetchedAtMs } = input;
    const slowest = this.#latest?.slowest ?? UNKNOWN;
    if (this.#lead.length >= LEAD_PARTS && planned.advancesTime && headTime > slowest.time) {
      return slowest;
    }
    if (!this.#confirmsEnds) return undefined;
    for (const other of this.#task.inputs) {
      if (!planned.advancesTime && !other.planned.advancesTime) continue;
      // The head of a repartitioned table may be followed by earlier rows of other writers.
      const isHeadLater = other.head !== undefined && (other.isExternal || !other.planned.isTable);
      if (isHeadLater || (other.isExternal && headTime < other.time)) continue;
      // The fetcher's lag omits open transactions, and is outdated during an outage.
      const barrier = this.#passed.get(other);
      if (!barrier || (input.head?.offset ?? 0) >= (barrier.earlierEnds.get(input) ?? 0)) {
        return heldBy(other);
      }
      const { upstream } = barrier;
      if (!other.isExternal && Math.min(headTime, fetchedAtMs) > upstream.time) {
        return upstream.heldBy ? upstream : heldBy(other);
      }
    }
    return undefined;
  }

  #limitClock(): void {
    const { plan, layout } = this.#context;
    const { inputs, spec } = this.#task;
    if (!this.#isAligned || !spec.definition.isDownstream) return this.#clock.limitTo(NEVER);
    const barriers = inputs.flatMap((one) => (one.isExternal ? [] : [this.#passed.get(one)]));
    const limit = Math.min(...barriers.map((barrier) => barrier?.limit.time ?? -1));
    const hasOneWriter =
      plan.aligned[1] === spec.definition &&
      layout.topics.get(plan.aligned[0]?.inputs[0]?.name ?? "")?.partitions === 1;
    this.#clock.limitTo(hasOneWriter && spec.definition.keepsWriterOrder ? NEVER : limit);
    this.#clock.observe(Math.min(limit, this.#latest?.seen ?? -1));
  }

  /** Implements `idleMs`. Time passes only while the inputs provably have no records. */
  #addIdleTime(barrier: TimeBarrier): void {
    const { idleMs = NEVER } = this.#context.plan.options;
    const { inputs, wall } = this.#task;
    const nowMs = wall.now();
    const counts = inputs.map((one) => one.planned.advancesTime && one.recordCount);
    const mark = `${this.#clock.seen} ${counts}`;
    if (mark !== this.#quiet.mark) this.#quiet = { mark, sinceMs: nowMs, advancedToMs: nowMs };
    const readToMs = Math.min(...inputs.map((one) => this.#passed.get(one)?.upstream.time ?? -1));
    const elapsedMs = readToMs - this.#quiet.advancedToMs;
    if (readToMs - this.#quiet.sinceMs < idleMs || elapsedMs <= 0 || !this.#clock.isAwaited) return;
    if (inputs.some((one) => one.planned.advancesTime && this.#passed.get(one) !== barrier)) return;
    this.#quiet.advancedToMs = readToMs;
    this.#clock.idle(elapsedMs, nowMs);
  }
}

function heldBy({ topic, partition }: InputQueue): TimeBound {
  return { time: -1, heldBy: `${topic}-${partition}` };
}
