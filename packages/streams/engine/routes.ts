// Finds output that a downstream window or join would not wait for, so that a backlog would make it
// late. Handlers choose their destinations at run time, so this is known only at the first send.

import { Fault } from "@odradek/client";
import { NEVER } from "../storage/row.ts";
import {
  type ExecutionPlan,
  isRepartition,
  type PlannedInput,
  type PlannedSubtopology,
} from "./plan.ts";
import type { Operator } from "./state.ts";

/** The record or due row of the step that sends. */
export interface RouteOrigin {
  readonly timestamp: number;
  readonly input?: PlannedInput;
  /** The owner of a due row, and the row's due time. */
  readonly operator?: Operator;
  readonly due?: number;
}

export interface RoutedOutput {
  readonly topic: string;
  readonly timestamp: number;
  /** False if `send` was given a timestamp before that of the handler's event. */
  readonly isInherited: boolean;
}

interface Route {
  readonly input: PlannedInput;
  readonly reader: PlannedSubtopology;
  /** How many subtopologies the reader comes after the writer. */
  readonly distance: number;
}

/** The routes from one subtopology to the inputs that have windows or joins. */
export class Routes {
  readonly #plan: ExecutionPlan;
  readonly #writer: PlannedSubtopology;
  readonly #routes = new Map<string, Route>();

  constructor(plan: ExecutionPlan, writer: PlannedSubtopology) {
    this.#plan = plan;
    this.#writer = writer;
    for (const [index, reader] of plan.subtopologies.entries()) {
      if (!reader.operators.some(({ clock }) => clock === "window" || clock === "join")) continue;
      const distance = index - plan.subtopologies.indexOf(writer);
      for (const input of reader.inputs) this.#routes.set(input.name, { input, reader, distance });
    }
  }

  /** Returns the error that must stop the application, if the output can be late. */
  check(origin: RouteOrigin, output: RoutedOutput): Fault | undefined {
    const route = this.#routes.get(output.topic);
    const remedy = route && this.#remedyFor(route, origin, output);
    if (remedy === undefined) return undefined;
    const source =
      origin.operator?.delay?.name ?? origin.operator?.name ?? origin.input?.topic.name;
    const what = `its windows or joins would drop records of "${source}" as late`;
    const message = `Topology "${this.#plan.id}" cannot send to "${route?.input.topic.name}"`;
    return new Fault("configuration", `${message}: ${what}. ${remedy}`);
  }

  #remedyFor(route: Route, origin: RouteOrigin, output: RoutedOutput): string | undefined {
    const { topic } = route.input;
    const { input, operator, due = 0 } = origin;
    if (!isRepartition(topic)) return "Use repartition() instead of an ordinary topic";
    const isExternal = input !== undefined && !isRepartition(input.topic);
    if (route.distance < 0 || (route.distance === 0 && !isExternal)) {
      return "Declare its readers after its writers, without shared state or a cycle";
    }
    // The readers wait for the time of a record, or for the earliest result of a row.
    const awaitedTime = Math.min(
      origin.timestamp,
      operator?.delay ? due - operator.delay.ms : NEVER,
    );
    let delayed = this.#writer.awaited;
    if (operator?.delay) delayed = [operator, ...delayed];
    if (output.timestamp < awaitedTime) {
      const retracting = this.#writer.operators.filter(({ delay }) => delay?.retracts);
      if (!output.isInherited || retracting.length === 0) {
        return input === undefined
          ? "Do not pass send() a timestamp before that of the event, or the start of its window"
          : "Set their time with the topology's timestamps(), not in send() or add()";
      }
      delayed = [...retracting, ...delayed];
    }
    const missing = delayed.find((one) => one.delay && !route.reader.awaited.includes(one));
    if (missing === undefined) return undefined;
    if (route.distance === 0) return "Declare its readers after its writers, without shared state";
    const names = [...topic.repartition.from, missing.delay?.name].map((name) => `"${name}"`);
    return `Pass { from: [${names.join(", ")}] } to repartition("${topic.name}")`;
  }
}
