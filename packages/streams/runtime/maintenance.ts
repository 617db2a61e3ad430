// The periodic work of an instance that needs the brokers.

import { reason, sleep } from "@odradek/base";
import { mayRetry } from "@odradek/client/internal";
import type { ActiveTask } from "./active_task.ts";
import type { InputQueue } from "./input_queue.ts";
import type { InstanceContext } from "./options.ts";
import { highWatermarks } from "./restore.ts";
import type { AssignedTasks } from "./assigned_tasks.ts";

const IDLE_CHECK_MS_MIN = 50;
const IDLE_CHECK_MS_MAX = 1000;
const TRIM_INTERVAL_MS = 30_000;

/** Repeats an action until the instance stops. The next repetition retries a transient failure. */
export async function periodically(
  { cluster, signal }: InstanceContext,
  intervalMs: number,
  action: () => unknown,
): Promise<never> {
  for (;;) {
    await sleep(cluster.clock, intervalMs, signal);
    try {
      await action();
    } catch (error) {
      if (!mayRetry(error)) throw error;
      cluster.noteFailure(error);
    }
  }
}

/** Deletes the processed records of repartition topics. */
export function trimRepartitions(context: InstanceContext, tasks: AssignedTasks): Promise<never> {
  const { cluster, plan, events } = context;
  const trimmed = new WeakMap<InputQueue, number>();
  return periodically(context, TRIM_INTERVAL_MS, async () => {
    for (const input of tasks.active.flatMap(({ inputs }) => inputs)) {
      const { topic, partition, committed: offset = 0 } = input;
      if (plan.externalInputs.includes(topic) || offset <= (trimmed.get(input) ?? 0)) continue;
      const [outcome] = (
        await cluster.admin.deleteRecords([{ topic, partition, offset }])
      ).values();
      if (typeof outcome === "number") trimmed.set(input, offset);
      else
        events.warn(
          "ODRADEK_REFUSED",
          `Cannot delete the processed records of ${topic}: ${reason(outcome)}`,
        );
    }
  });
}

/** Times are monotonic ms. */
interface QuietPeriod {
  readonly recordCount: number;
  readonly sinceMs: number;
  advancedToMs: number;
}

/** Implements `idleMs`. */
export async function advanceIdleTasks(
  context: InstanceContext,
  tasks: AssignedTasks,
): Promise<void> {
  const { cluster, plan } = context;
  const { idleMs } = plan.options;
  if (idleMs === undefined) return;
  const periods = new WeakMap<ActiveTask, QuietPeriod>();
  const intervalMs = Math.min(Math.max(idleMs, IDLE_CHECK_MS_MIN), IDLE_CHECK_MS_MAX);
  await periodically(context, intervalMs, async () => {
    const nowMs = Math.floor(cluster.clock.monotonic());
    const isQuiet = (task: ActiveTask): boolean => {
      const { recordCount, phase } = task;
      if (periods.get(task)?.recordCount !== recordCount) {
        periods.set(task, { recordCount, sinceMs: nowMs, advancedToMs: nowMs });
      }
      const isDue = nowMs - (periods.get(task) as QuietPeriod).sinceMs >= idleMs;
      return isDue && phase === "running" && task.isIdle && task.engine.awaitsStreamTime;
    };
    const quiet = tasks.active.filter(isQuiet);
    if (quiet.length === 0) return;
    // The fetcher's lag omits open transactions, and is outdated during an outage.
    const ends = await highWatermarks(
      context,
      quiet.flatMap(({ inputs }) => inputs),
    );
    for (const task of quiet.filter(isQuiet)) {
      if (task.inputs.some((input) => input.offset !== ends.get(input))) continue;
      const period = periods.get(task) as QuietPeriod;
      task.advanceIdle(nowMs - period.advancedToMs);
      period.advancedToMs = nowMs;
    }
    tasks.scheduler.wake();
  });
}
