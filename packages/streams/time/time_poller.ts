// Polls the group's offsets and the ends of its inputs, passes the resulting bounds to the tasks
// of this instance, and reports those that wait for long.

import { type Coordinator, readGroupPositions } from "@odradek/client/internal";
import type { ActiveTask } from "../runtime/active_task.ts";
import { periodically } from "../runtime/maintenance.ts";
import type { StreamsSample } from "../runtime/meter.ts";
import type { InstanceContext } from "../runtime/options.ts";
import type { StepScheduler } from "../runtime/scheduler.ts";
import { GroupTime, unbounded } from "./group_time.ts";

const INTERVAL_MS_MIN = 20;
/** Polls slow down to this interval once nothing has changed for as long. */
const QUIET_MS = 1000;
/** Longer than the default session timeout, after which the tasks of a crashed instance move. */
const LONG_HOLD_MS = 60_000;

export class TimePoller {
  readonly #context: InstanceContext;
  readonly #scheduler: StepScheduler;
  readonly #coordinator: Coordinator;
  readonly #group: GroupTime;
  /** Sums of offsets, which change with any progress. */
  readonly #sums = { local: 0, group: 0 };
  #changedAtMs = 0;
  #polledAtMs = 0;
  #warnedAtMs = -Infinity;

  constructor(context: InstanceContext, scheduler: StepScheduler, coordinator: Coordinator) {
    this.#context = context;
    this.#scheduler = scheduler;
    this.#coordinator = coordinator;
    this.#group = new GroupTime(context.plan);
  }

  /** A task that is held by an input or another task that has made no progress for long. */
  get waitingTask(): ActiveTask | undefined {
    return this.#scheduler.tasks.find(
      (task) => !task.time.hold?.isWindow && this.#heldMs(task) >= LONG_HOLD_MS,
    );
  }

  readonly samples = (): StreamsSample[] =>
    this.#scheduler.tasks.flatMap((task) => {
      const labels = { group: this.#context.plan.id, task: task.spec.id };
      const { streamTime, heldBy: by } = task.timeStatus;
      const samples: StreamsSample[] = [];
      if (streamTime !== undefined) {
        samples.push({ name: "stream_time_seconds", labels, value: streamTime / 1000 });
      }
      if (by !== undefined) {
        const value = this.#heldMs(task) / 1000;
        samples.push({ name: "time_held_seconds", labels: { ...labels, by }, value });
      }
      return samples;
    });

  run(): Promise<never> {
    const context = this.#context;
    const { commitIntervalMs } = context.settings.commits;
    const intervalMs = Math.min(Math.max(commitIntervalMs, INTERVAL_MS_MIN), QUIET_MS);
    return Promise.race([
      periodically(context, intervalMs, () => this.#poll()),
      periodically(context, QUIET_MS, () => this.#review()),
    ]);
  }

  async #poll(): Promise<void> {
    const { cluster, plan, layout } = this.#context;
    const tasks = this.#scheduler.tasks.filter(
      ({ time }) => time.isPolled || !time.firesWallTimers,
    );
    const inputs = tasks.flatMap((task) => task.inputs);
    this.#noteProgress(
      "local",
      inputs.map(({ offset = 0, knownEnd }) => offset + knownEnd),
    );
    const tickMs = cluster.clock.monotonic();
    const isQuiet = tickMs - this.#changedAtMs > QUIET_MS;
    if (tasks.length === 0 || (isQuiet && tickMs - this.#polledAtMs < QUIET_MS)) return;
    this.#polledAtMs = tickMs;
    const earlierEnds = new Map(inputs.map((input) => [input, input.knownEnd]));
    const nowMs = cluster.clock.now();
    const aligned = layout.tasks.filter(({ definition }) => plan.aligned.includes(definition));
    const specs = new Set([...aligned, ...tasks.map(({ spec }) => spec)]);
    const positions = await readGroupPositions(cluster, this.#coordinator, {
      committed: aligned.flatMap((spec) => spec.inputs),
      ends: [...specs].flatMap((spec) => spec.inputs),
    });
    this.#noteProgress(
      "group",
      Array.from(positions.committed.values(), ({ offset }) => offset),
    );
    const bounds = this.#group.update(aligned, positions, nowMs);
    const { progressing } = this.#group;
    for (const { time, spec, phase } of tasks) {
      const own = bounds.get(spec.definition) ?? unbounded(nowMs);
      if (phase === "running") time.accept({ ...own, earlierEnds }, positions.ends);
      if (time.hold?.heldBy && progressing.has(time.hold.heldBy)) time.hold.sinceMs = tickMs;
    }
    this.#scheduler.wake();
  }

  #noteProgress(scope: "local" | "group", offsets: readonly number[]): void {
    const sum = offsets.reduce((a, b) => a + b, offsets.length);
    if (sum !== this.#sums[scope]) this.#changedAtMs = this.#context.cluster.clock.monotonic();
    this.#sums[scope] = sum;
  }

  #review(): void {
    const nowMs = this.#context.cluster.clock.monotonic();
    for (const { time } of this.#scheduler.tasks) time.review(nowMs);
    const task = this.waitingTask;
    if (task === undefined || nowMs - this.#warnedAtMs < LONG_HOLD_MS) return;
    this.#warnedAtMs = nowMs;
    const message =
      `Task ${task.spec.id} has waited ${Math.round(this.#heldMs(task) / 1000)} s for ` +
      `${task.time.hold?.heldBy ?? "a commit"}. Check its lag, leader and open transactions, ` +
      "and the instance that reads it";
    this.#context.events.warn("ODRADEK_STREAM_TIME", message);
  }

  #heldMs({ time: { hold } }: ActiveTask): number {
    return hold === undefined ? 0 : this.#context.cluster.clock.monotonic() - hold.sinceMs;
  }
}
