// The logic of one partition of a subtopology. It knows no brokers, so the runtime and the test
// driver share it. Steps of different keys may overlap. Each is cancelled, or kept in its turn.

import { type ConsumerRecord, type HandlerContext, text } from "@odradek/client";
import { type Binary, isAscii, NEVER, toBinary } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import { type DueRow, TaskClock } from "./clock.ts";
import type { PlannedInput } from "./plan.ts";
import { Routes } from "./routes.ts";
import type { InputHandler, InputRecord, Operator } from "./state.ts";
import { type StepScope, type StepSubject, TaskStep } from "./step.ts";

export class StreamTask {
  readonly clock: TaskClock;
  readonly #scope: StepScope;
  readonly #timed: readonly { readonly operator: Operator; readonly store: StorePartition }[];
  /** A timer or TTL, which depends on the timestamp of every record. */
  readonly #strict: Operator | undefined;

  constructor(scope: Omit<StepScope, "clock" | "routes">) {
    this.clock = new TaskClock(scope.stores);
    this.#scope = {
      ...scope,
      clock: this.clock,
      routes: new Routes(scope.plan, scope.subtopology),
    };
    this.#timed = [...scope.stores]
      .map(([operator, store]) => ({ operator, store }))
      .filter(({ operator }) => operator.clock !== "none");
    this.#strict = scope.subtopology.operators.find(({ clock }) => clock === "task");
  }

  get hasWallTimers(): boolean {
    return this.#timed.some(
      ({ operator, store }) => operator.clock === "wall" && store.firstDue(NEVER),
    );
  }

  /** The earliest due row. All of them must be expired before the next record is processed. */
  nextDue(firesWallTimers = true): DueRow | undefined {
    let first: DueRow | undefined;
    for (const { operator, store } of this.#timed) {
      const isWall = operator.clock === "wall";
      if (isWall && !firesWallTimers) continue;
      const row = store.firstDue(isWall ? this.#scope.wall.now() : store.streamTime);
      if (row && row.entry.due < (first?.row.entry.due ?? NEVER)) first = { operator, row };
    }
    return first;
  }

  /** `record` is the result of `decodeInput`. */
  recordStep(raw: ConsumerRecord, record: InputRecord, attempt: HandlerContext): TaskStep {
    const input = this.#scope.plan.inputs.get(raw.topic) as PlannedInput;
    const key = storedKeyOf(input, raw, record.key);
    const subject = { key, timestamp: record.timestamp, input, raw, record, start: this.#handle };
    return new TaskStep(this.#scope, subject, attempt);
  }

  /** Without an attempt, it only deletes the row, whose callback has failed permanently. */
  dueStep({ operator, row }: DueRow, attempt?: HandlerContext): TaskStep {
    const start = (step: TaskStep): void => {
      step.storeOf(operator).write(row, undefined);
      if (attempt !== undefined) operator.expired?.(step, row);
    };
    const { timestamp, due } = row.entry;
    const subject = { key: row.key, timestamp, operator, due, start };
    return new TaskStep(this.#scope, subject, attempt as HandlerContext);
  }

  /** `time` advances the clock. Returns by how many bytes the next transaction has grown. */
  keep({ writes, additions }: TaskStep, time: number): number {
    let bytes = 0;
    for (const write of writes) bytes += write.store.keep(write);
    if (additions !== undefined) {
      for (const { operator, timestamp } of additions) this.clock.added(operator, timestamp);
    }
    this.clock.observe(time);
    return bytes;
  }

  readonly #handle = (step: TaskStep, subject: StepSubject): unknown => {
    const { input, raw, timestamp } = subject as Required<StepSubject>;
    const { handlers } = input;
    if (this.#strict !== undefined) step.checkTime(this.#strict, timestamp);
    if (handlers.length === 1) return (handlers[0] as InputHandler).handle(step, raw);
    for (const handler of handlers) step.enqueue(() => handler.handle(step, raw));
    return undefined;
  };
}

function storedKeyOf(
  { topic }: PlannedInput,
  { key }: ConsumerRecord,
  decoded: unknown,
): Binary | null {
  if (key === null) return null;
  return topic.key === text && isAscii(decoded as string) ? (decoded as string) : toBinary(key);
}
