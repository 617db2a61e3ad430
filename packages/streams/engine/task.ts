// The logic of one partition of a subtopology. It knows no brokers, so the runtime and the test
// driver share it. It runs one step at a time, and each step ends with `keep` or `discard`.

import { type ConsumerRecord, type HandlerContext, text } from "@odradek/client";
import type { StagedOutput } from "@odradek/client/internal";
import { type Binary, isAscii, NEVER, type StateRow, toBinary } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import type { PlannedInput } from "./plan.ts";
import type { InputHandler, Operator } from "./state.ts";
import { type DroppedRecord, type StepScope, type StepSubject, TaskStep } from "./step.ts";

export interface DueRow {
  readonly operator: Operator;
  readonly row: StateRow;
}

export interface StreamTaskOptions extends StepScope {
  readonly dropped?: (drop: DroppedRecord) => void;
}

type StepOutput = StagedOutput[] | Promise<StagedOutput[]>;

export class StreamTask {
  readonly #scope: StreamTaskOptions;
  readonly #stores: readonly StorePartition[];
  readonly #timed: readonly { readonly operator: Operator; readonly store: StorePartition }[];
  #step: TaskStep | undefined;

  constructor(options: StreamTaskOptions) {
    this.#scope = options;
    this.#stores = [...options.stores.values()];
    this.#timed = [...options.stores]
      .map(([operator, store]) => ({ operator, store }))
      .filter(({ operator }) => operator.clock !== "none");
  }

  /** Whether any row waits for stream time. */
  get awaitsStreamTime(): boolean {
    return this.#timed.some(
      ({ operator, store }) => operator.clock !== "wall" && store.firstDue(NEVER) !== undefined,
    );
  }

  /** The earliest due row. All of them must be expired before the next record is processed. */
  nextDue(): DueRow | undefined {
    let first: DueRow | undefined;
    for (const { operator, store } of this.#timed) {
      const row = store.firstDue(
        operator.clock === "wall" ? this.#scope.clock.now() : store.streamTime,
      );
      if (row && row.entry.due < (first?.row.entry.due ?? NEVER)) first = { operator, row };
    }
    return first;
  }

  process(
    raw: ConsumerRecord,
    record: ConsumerRecord<unknown, unknown>,
    attempt: HandlerContext,
  ): StepOutput {
    const input = this.#scope.plan.inputs.get(raw.topic) as PlannedInput;
    const { handlers } = input;
    const { timestamp } = raw;
    const start = (step: TaskStep): unknown => {
      for (const { operator } of this.#timed) {
        if (operator.clock === "task") step.advance(operator, timestamp);
      }
      if (handlers.length === 1) return (handlers[0] as InputHandler).handle(step, record, raw);
      for (const handler of handlers) step.enqueue(() => handler.handle(step, record, raw));
      return undefined;
    };
    return this.#run({ key: storedKeyOf(input, raw, record.key), timestamp, start }, attempt);
  }

  expire({ operator, row }: DueRow, attempt: HandlerContext): StepOutput {
    const start = (step: TaskStep): void => {
      step.storeOf(operator).write(row, undefined);
      operator.expired?.(step, row);
    };
    return this.#run({ key: row.key, timestamp: row.entry.timestamp, start }, attempt);
  }

  /** A step that deletes a due row whose callback has failed permanently. */
  skip({ operator, row }: DueRow): void {
    this.#scope.stores.get(operator)?.write(row, undefined);
  }

  /** A step that advances stream time without a record. */
  idle(elapsedMs: number): void {
    for (const { store } of this.#timed) {
      if (store.streamTime >= 0) store.advance(store.streamTime + elapsedMs);
    }
  }

  /** Returns by how many bytes the step's writes enlarge the next transaction. */
  keep(): number {
    const drops = this.#step?.drops;
    this.#step = undefined;
    let bytes = 0;
    for (const store of this.#stores) bytes += store.keep();
    if (drops !== undefined) for (const drop of drops) this.#scope.dropped?.(drop);
    return bytes;
  }

  discard(): void {
    this.#step?.cancel();
    this.#step = undefined;
  }

  #run(subject: StepSubject, attempt: HandlerContext): StepOutput {
    this.#step = new TaskStep(this.#scope, subject, attempt);
    return this.#step.run();
  }
}

function storedKeyOf(
  { topic }: PlannedInput,
  { key }: ConsumerRecord,
  decoded: unknown,
): Binary | null {
  if (key === null) return null;
  return topic.key === text && isAscii(decoded as string) ? (decoded as string) : toBinary(key);
}
