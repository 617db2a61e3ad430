// Implements `idleMs`: advances the stream time of tasks that provably have no input.

import { keyOf, type TopicPartition } from "@odradek/base";
import type { ActiveTask } from "./active_task.ts";
import type { AssignedTasks } from "./assigned_tasks.ts";
import { periodically } from "./maintenance.ts";
import type { InstanceContext } from "./options.ts";
import { highWatermarks } from "./log_reads.ts";

const INTERVAL_MS_MIN = 50;
const INTERVAL_MS_MAX = 1000;

/** All times in this file are monotonic ms. */
interface QuietPeriod {
  readonly recordCount: number;
  readonly sinceMs: number;
  advancedToMs: number;
}

export class IdleTime {
  readonly #context: InstanceContext;
  readonly #tasks: AssignedTasks;
  readonly #periods = new WeakMap<ActiveTask, QuietPeriod>();
  /** The ends of all inputs at one time. It is replaced once the group has committed them. */
  #barrier: { readonly atMs: number; readonly ends: Map<TopicPartition, number> } | undefined;

  constructor(context: InstanceContext, tasks: AssignedTasks) {
    this.#context = context;
    this.#tasks = tasks;
  }

  async run(): Promise<void> {
    const { idleMs } = this.#context.plan.options;
    if (idleMs === undefined) return;
    const intervalMs = Math.min(Math.max(idleMs, INTERVAL_MS_MIN), INTERVAL_MS_MAX);
    await periodically(this.#context, intervalMs, () => this.#advance(idleMs));
  }

  async #advance(idleMs: number): Promise<void> {
    const { cluster, plan } = this.#context;
    const nowMs = Math.floor(cluster.clock.monotonic());
    const isQuiet = (task: ActiveTask): boolean =>
      nowMs - this.#periodOf(task, nowMs).sinceMs >= idleMs &&
      task.phase === "running" &&
      task.isIdle &&
      task.engine.awaitsStreamTime;
    // A repartition topic is also quiet while the tasks that write to it are down.
    const isDownstream = ({ inputs }: ActiveTask): boolean =>
      inputs.some(({ topic }) => !plan.externalInputs.includes(topic));
    const quiet = this.#tasks.active.filter(isQuiet);
    if (quiet.length === 0) return;
    const upstreamMs = quiet.some(isDownstream) ? await this.#groupProgressMs(nowMs) : nowMs;
    // The fetcher's lag omits open transactions, and is outdated during an outage.
    const ends = await highWatermarks(
      this.#context,
      quiet.flatMap(({ inputs }) => inputs),
    );
    for (const task of quiet.filter(isQuiet)) {
      const period = this.#periodOf(task, nowMs);
      const elapsedMs = (isDownstream(task) ? upstreamMs : nowMs) - period.advancedToMs;
      if (elapsedMs <= 0 || task.inputs.some((input) => input.offset !== ends.get(input))) continue;
      task.advanceIdle(elapsedMs);
      period.advancedToMs += elapsedMs;
    }
    this.#tasks.scheduler.wake();
  }

  #periodOf(task: ActiveTask, nowMs: number): QuietPeriod {
    const { recordCount } = task;
    if (this.#periods.get(task)?.recordCount !== recordCount) {
      this.#periods.set(task, { recordCount, sinceMs: nowMs, advancedToMs: nowMs });
    }
    return this.#periods.get(task) as QuietPeriod;
  }

  /** A time whose records all instances have processed, or 0. */
  async #groupProgressMs(nowMs: number): Promise<number> {
    const { cluster, layout, plan } = this.#context;
    const inputs = layout.tasks.flatMap((task) => task.inputs);
    this.#barrier ??= { atMs: nowMs, ends: await highWatermarks(this.#context, inputs) };
    const { atMs, ends } = this.#barrier;
    const offsets = await cluster.admin.listGroupOffsets(plan.id);
    const committed = new Map(offsets.map((one) => [keyOf(one), one.offset]));
    if (ends.entries().some(([input, end]) => (committed.get(keyOf(input)) ?? 0) < end)) return 0;
    this.#barrier = undefined;
    return atMs;
  }
}
