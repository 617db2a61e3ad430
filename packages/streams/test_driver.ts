// Runs a topology without a broker. Every topic has one partition, and every step commits at once.

import type {
  AnyTopic,
  ConsumerRecord,
  Content,
  HandlerContext,
  Topic,
  TypedRecord,
} from "@odradek/client";
import {
  decodedRecord,
  OutputSerializer,
  type StagedOutput,
  wrongArgument,
} from "@odradek/client/internal";
import type { PlannedInput, ExecutionPlan } from "./engine/plan.ts";
import { type ScanEntry, type ScanOptions, StateQuery } from "./engine/query.ts";
import type { Operator, KeyedState } from "./engine/state.ts";
import { StreamTask } from "./engine/task.ts";
import { checkArgument, checkFields, integerFrom, optional, TOPIC } from "./operators/arguments.ts";
import type { InputTopic } from "./operators/stored_record.ts";
import { StorePartition } from "./storage/store_partition.ts";
import { StreamTopology } from "./topology.ts";

export interface TestDriverOptions {
  /** The initial wall clock in epoch ms, which is also the default timestamp. Default: 0. */
  readonly nowMs?: number;
}

interface DrivenTask {
  readonly task: StreamTask;
  readonly inputs: readonly PlannedInput[];
  lastRecordMs: number;
  /** The wall clock up to which stream time includes the idle time. */
  advancedToMs: number;
}

/** Creates a driver for unit tests. If a handler throws, the call rejects without a retry. */
export function testDriver(topology: StreamTopology, options: TestDriverOptions = {}): TestDriver {
  checkFields("testDriver()", options, { nowMs: optional(integerFrom(0)) });
  return new TestDriver(StreamTopology.plan(topology), options.nowMs ?? 0);
}

export class TestDriver {
  readonly #plan: ExecutionPlan;
  readonly #serializer = new OutputSerializer();
  readonly #attempt: HandlerContext = { signal: new AbortController().signal, failures: 0 };
  readonly #stores = new Map<Operator, StorePartition>();
  readonly #tasks: readonly DrivenTask[];
  readonly #topics = new Map<string, { endOffset: number; unread: ConsumerRecord[] }>();
  readonly #unprocessed: ConsumerRecord[] = [];
  #nowMs: number;
  #lastCall: Promise<unknown> = Promise.resolve();

  constructor(plan: ExecutionPlan, nowMs: number) {
    this.#plan = plan;
    this.#nowMs = nowMs;
    const shared = { plan, serializer: this.#serializer, clock: { now: () => this.#nowMs } };
    this.#tasks = plan.subtopologies.map((subtopology) => {
      const stores = new Map(subtopology.operators.map((one) => [one, new StorePartition()]));
      for (const [operator, store] of stores) this.#stores.set(operator, store);
      const task = new StreamTask({ ...shared, subtopology, stores });
      return { task, inputs: subtopology.inputs, lastRecordMs: nowMs, advancedToMs: nowMs };
    });
  }

  /** Processes a record, and all repartitioned records, windows and timers that follow from it. */
  send<K, V>(
    topic: Topic<unknown, unknown, K, V>,
    record: TypedRecord<NoInfer<K>, NoInfer<V>>,
  ): Promise<void> {
    return this.#inTurn(async () => {
      const name = this.#nameOf(topic);
      const inputs = [...this.#plan.inputs.keys()];
      if (!inputs.includes(name)) throw wrongArgument("topic", name, `an input: ${inputs}`);
      this.#append(await this.#serializer.serialize({ ...topic, name }, record, this.#nowMs));
      await this.#drain();
    });
  }

  /** Returns the records that were written to a topic since the last call. */
  read<K, V>(topic: InputTopic<K, V>): Promise<ConsumerRecord<K, V>[]> {
    return this.#inTurn(() => {
      const records = this.#topics.get(this.#nameOf(topic))?.unread.splice(0) ?? [];
      return Promise.all(records.map((record) => decodedRecord<K, V>(record, topic)));
    });
  }

  query<K, Result>(state: KeyedState<K, unknown, Result>, key: NoInfer<K>): Promise<Result> {
    return this.#inTurn(async () => {
      const query = new StateQuery(this.#plan, state);
      return await query.resultOf(query.rowsOf(this.#stores, await query.encodeKey(key)));
    });
  }

  /** Lists the state of all keys, in no particular order. */
  scan<K, Result>(
    state: KeyedState<K, unknown, Result>,
    options: ScanOptions = {},
  ): Promise<ScanEntry<K, Result>[]> {
    return this.#inTurn(() =>
      Array.fromAsync(new StateQuery(this.#plan, state).scan(this.#stores, options)),
    );
  }

  /** Advances the wall clock, which fires its timers and applies `idleMs`. */
  advance(ms: number): Promise<void> {
    return this.#inTurn(async () => {
      checkArgument("ms", ms, integerFrom(0));
      const { idleMs = Number.POSITIVE_INFINITY } = this.#plan.options;
      this.#nowMs += ms;
      for (const driven of this.#tasks) {
        if (this.#nowMs - driven.lastRecordMs < idleMs || !driven.task.awaitsStreamTime) continue;
        driven.task.idle(this.#nowMs - driven.advancedToMs);
        driven.advancedToMs = this.#nowMs;
        this.#commit(driven.task);
      }
      await this.#drain();
    });
  }

  /** Calls run in order, even if the test does not await each of them. */
  #inTurn<T>(call: () => Promise<T>): Promise<T> {
    const result = this.#lastCall.then(call);
    this.#lastCall = result.catch(() => undefined);
    // A new promise, so that a failure that the test does not await is an unhandled rejection.
    return result.then((value) => value);
  }

  #nameOf(topic: AnyTopic): string {
    checkArgument("topic", topic, TOPIC);
    return this.#plan.nameOf(topic);
  }

  async #drain(): Promise<void> {
    for (;;) {
      for (const { task } of this.#tasks) await this.#expire(task);
      const raw = this.#unprocessed.shift();
      if (raw === undefined) return;
      const input = this.#plan.inputs.get(raw.topic) as PlannedInput;
      const driven = this.#tasks.find(({ inputs }) => inputs.includes(input)) as DrivenTask;
      const record = await decodedRecord(raw, input.topic);
      driven.lastRecordMs = driven.advancedToMs = this.#nowMs;
      await this.#step(driven.task, () => driven.task.process(raw, record, this.#attempt));
    }
  }

  async #expire(task: StreamTask): Promise<void> {
    for (;;) {
      const due = task.nextDue();
      if (due === undefined) return;
      await this.#step(task, () => task.expire(due, this.#attempt));
    }
  }

  async #step(
    task: StreamTask,
    run: () => StagedOutput[] | Promise<StagedOutput[]>,
  ): Promise<void> {
    try {
      for (const output of await run()) this.#append(output);
      this.#commit(task);
    } finally {
      task.discard();
    }
  }

  #commit(task: StreamTask): void {
    task.keep();
    for (const store of this.#stores.values()) {
      store.beginCommit();
      store.endCommit();
    }
  }

  #append({ topic, key, value, headers, timestamp = this.#nowMs }: StagedOutput): void {
    const log = this.#topics.get(topic) ?? { endOffset: 0, unread: [] };
    this.#topics.set(topic, log);
    const record: ConsumerRecord = {
      topic,
      partition: 0,
      offset: log.endOffset++,
      timestamp,
      timestampType: "CreateTime",
      leaderEpoch: 0,
      key: bytesOf(key),
      value: bytesOf(value),
      headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value) })),
    };
    log.unread.push(record);
    if (this.#plan.inputs.has(topic)) this.#unprocessed.push(record);
  }
}

function bytesOf(content: Content): Uint8Array | null {
  return typeof content === "string" ? Buffer.from(content) : content;
}
