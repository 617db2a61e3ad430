// Counts and reports what the steps of a task drop, and routes along which time cannot follow.

import type { StagedOutput } from "@odradek/client/internal";
import { isRepartition } from "../engine/plan.ts";
import type { DroppedRecord } from "../engine/step.ts";
import type { TaskSpec } from "../group/topics.ts";
import { InputQueue } from "./input_queue.ts";
import type { InstanceContext } from "./options.ts";
import type { QueuedStep } from "./step_queue.ts";

type TaskWork = QueuedStep<{ readonly spec: TaskSpec }>;

const DROP_CAUSES = {
  late: "is late. Raise graceMs, or handle it with onLate",
  null_key: "has no key",
  null_value: "has no value",
} as const;

export class StepWarnings {
  readonly #context: InstanceContext;
  /** The checked destinations of each input and operator. */
  readonly #routes = new Map<object, Set<string>>();

  constructor(context: InstanceContext) {
    this.#context = context;
  }

  dropped({ record }: TaskWork, { operator: { name }, reason, isHandled }: DroppedRecord): void {
    const { plan, meter, events } = this.#context;
    const labels = { group: plan.id, store: name, reason };
    const place = `${record.topic}-${record.partition} at offset ${record.offset}`;
    if (reason === "future_timestamp" || reason === "missed_intervals") {
      const message =
        reason === "missed_intervals"
          ? `Timer "${name}" skips the intervals since ${record.timestamp}: over 1,000 are overdue`
          : `The time of ${place} is over an hour ahead, so it does not advance stream time. ` +
            "Check its producer, or set maxFutureMs";
      meter.count("time_anomalies_total", labels);
      return events.warn("ODRADEK_STREAM_TIME", message);
    }
    meter.count("dropped_records_total", labels);
    if (!isHandled)
      events.warn("ODRADEK_DROPPED", `"${name}" dropped ${place}: it ${DROP_CAUSES[reason]}`);
  }

  /** Warns once if a step sends to an input whose readers do not wait for that step. */
  checkRoute(work: TaskWork, { topic, timestamp = work.time }: StagedOutput): void {
    const isBackdated = timestamp < work.time;
    const route = isBackdated ? `${topic} backdated` : topic;
    const origin = work.source instanceof InputQueue ? work.source : work.source.operator;
    const checked = this.#routes.get(origin) ?? new Set();
    if (checked.has(route)) return;
    this.#routes.set(origin, checked.add(route));
    const remedy = this.#remedyFor(work, topic, isBackdated);
    if (remedy === undefined) return;
    const what = `Records that task ${work.task.spec.id} sends to "${topic}" can be late there`;
    this.#context.events.warn("ODRADEK_STREAM_TIME", `${what}. ${remedy}`);
  }

  #remedyFor({ task, source }: TaskWork, topic: string, isBackdated: boolean): string | undefined {
    const { subtopologies, inputs } = this.#context.plan;
    const input = inputs.get(topic);
    const reader = subtopologies.find((one) => input && one.inputs.includes(input));
    const hasGrace = reader?.operators.some(({ clock }) => clock === "window" || clock === "join");
    if (!input || !reader || !hasGrace) return undefined;
    if (!isRepartition(input.topic)) return "Use repartition() instead of an ordinary topic";
    const distance = subtopologies.indexOf(reader) - subtopologies.indexOf(task.spec.definition);
    const isRecord = source instanceof InputQueue;
    if (distance < 0 || (distance === 0 && !(isRecord && source.isExternal))) {
      return "Declare its readers after its writers, without shared state";
    }
    if (isBackdated) return "Set their time with the topology's timestamps(), not in send()";
    const delayed = [...(isRecord ? [] : [source.operator]), ...task.spec.definition.awaited];
    const missing = delayed.find((one) => one.delay && !reader.awaited.includes(one));
    return missing && `Pass { from: ["${missing.delay?.name}"] } to repartition()`;
  }
}
