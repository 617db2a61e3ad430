// The periodic work of an instance that needs the brokers.

import { reason, sleep } from "@odradek/base";
import { mayRetry } from "@odradek/client/internal";
import type { InputQueue } from "./input_queue.ts";
import type { InstanceContext } from "./options.ts";
import type { AssignedTasks } from "./assigned_tasks.ts";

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
