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
import { decodeInput } from "./engine/input.ts";
import type { PlannedInput, PlannedSubtopology, ExecutionPlan } from "./engine/plan.ts";
import { type ScanEntry, type KeyScanOptions, StateQuery } from "./engine/query.ts";
import type { Operator, KeyedState } from "./engine/state.ts";
import { KeyFormats } from "./engine/key_formats.ts";
import type { TaskStep } from "./engine/step.ts";
import { StreamTask } from "./engine/task.ts";
import { WallClock } from "./engine/wall_clock.ts";
import { checkArgument, checkFields, integerFrom, optional, TOPIC } from "./operators/arguments.ts";
import type { InputTopic } from "./operators/stored_record.ts";
import { NEVER } from "./storage/row.ts";
import { StorePartition } from "./storage/store_partition.ts";
import { StreamTopology } from "./topology.ts";

export interface TestDriverOptions {
  /**
   * The initial wall clock in epoch ms, which is also the default timestamp. Default: 0, and then
   * only `maxFutureMs` compares timestamps with it.
   */
  readonly nowMs?: number;
}

interface DrivenTask {
  readonly task: StreamTask;
  readonly subtopology: PlannedSubtopology;
  readonly keys: KeyFormats;
  readonly unprocessed: ConsumerRecord[];
  lastRecordMs: number;
  /** The wall clock up to which stream time includes the idle time. */
  advancedToMs: number;
}

/** Creates a driver for unit tests. If a handler throws, the call rejects without a retry. */
export function testDriver(topology: StreamTopology, options: TestDriverOptions = {}): TestDriver {
  checkFields("testDriver()", options, { nowMs: optional(integerFrom(0)) });
  return new TestDriver(StreamTopology.plan(topology), options.nowMs);
}

export class TestDriver {
  readonly #plan: ExecutionPlan;
  readonly #serializer = new OutputSerializer();
  readonly #attempt: HandlerContext = { signal: new AbortController().signal, failures: 0 };
  readonly #stores = new Map<Operator, StorePartition>();
  readonly #tasks: readonly DrivenTask[];
  readonly #topics = new Map<string, { endOffset: number; unread: ConsumerRecord[] }>();
  readonly #wall: WallClock;
  /** Whether the wall clock limits stream time. */
  readonly #isDated: boolean;
  #nowMs: number;
  #lastCall: Promise<unknown> = Promise.resolve();

  constructor(plan: ExecutionPlan, startMs: number | undefined) {
    const nowMs = startMs ?? 0;
    const { maxFutureMs } = plan.options;
    this.#plan = plan;
    this.#nowMs = nowMs;
    this.#isDated = startMs !== undefined;
    this.#wall = new WallClock(
      () => this.#nowMs,
      maxFutureMs ?? (this.#isDated ? undefined : NEVER),
    );
    const shared = { plan, serializer: this.#serializer, wall: this.#wall };
    this.#tasks = plan.subtopologies.map((subtopology) => {
      const stores = new Map(subtopology.operators.map((one) => [one, new StorePartition()]));
      for (const [operator, store] of stores) this.#stores.set(operator, store);
      const task = new StreamTask({ ...shared, subtopology, stores });
      const keys = new KeyFormats();
      return { task, subtopology, keys, unprocessed: [], lastRecordMs: nowMs, advancedToMs: nowMs };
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
    options: KeyScanOptions = {},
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
        if (this.#nowMs - driven.lastRecordMs < idleMs || !driven.task.clock.isAwaited) continue;
        driven.task.clock.idle(
          this.#nowMs - driven.advancedToMs,
          this.#isDated ? this.#nowMs : NEVER,
        );
        driven.advancedToMs = this.#nowMs;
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
    do {
      for (const driven of this.#tasks) await this.#run(driven);
    } while (this.#tasks.some(({ unprocessed }) => unprocessed.length > 0));
  }

  /** As in an instance, time after a repartition advances once the upstream tasks are done. */
  async #run(driven: DrivenTask): Promise<void> {
    const { task, subtopology, unprocessed } = driven;
    const { isDownstream, keepsWriterOrder, awaited } = subtopology;
    const isHeld = isDownstream && !keepsWriterOrder;
    if (!isHeld) task.clock.limitTo(NEVER);
    await this.#expire(task);
    for (let raw = unprocessed.shift(); raw !== undefined; raw = unprocessed.shift()) {
      const input = this.#plan.inputs.get(raw.topic) as PlannedInput;
      const record = await decodeInput(input, raw);
      const isStateful = subtopology.operators.length > 0;
      const conflict = isStateful && driven.keys.observe(input, raw, record.key);
      if (conflict) throw conflict;
      const time = input.advancesTime ? this.#wall.timeOf(record.timestamp) : -1;
      if (input.advancesTime) driven.lastRecordMs = driven.advancedToMs = this.#nowMs;
      await this.#step(task, task.recordStep(raw, record, this.#attempt), time);
      await this.#expire(task);
    }
    if (!isHeld) return;
    const results = this.#tasks.flatMap((other) =>
      awaited.map((one) => other.task.clock.earliestResult(one)),
    );
    task.clock.limitTo(Math.min(task.clock.target, ...results));
    await this.#expire(task);
  }

  async #expire(task: StreamTask): Promise<void> {
    for (let due = task.nextDue(); due !== undefined; due = task.nextDue()) {
      await this.#step(task, task.dueStep(due, this.#attempt), -1);
    }
  }

  async #step(task: StreamTask, step: TaskStep, time: number): Promise<void> {
    try {
      const outputs = await step.run();
      if (step.routeError !== undefined) throw step.routeError;
      for (const output of outputs) this.#append(output);
    } catch (error) {
      step.cancel();
      throw error;
    }
    task.keep(step, time);
    for (const store of this.#stores.values()) {
      store.beginCommit();
      store.endCommit();
    }
  }

  #append({ topic, key, value, headers, timestamp = this.#nowMs }: StagedOutput): void {
    const log = this.#topics.getOrInsert(topic, { endOffset: 0, unread: [] });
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
    const reader = this.#tasks.find(({ subtopology }) =>
      subtopology.inputs.some(({ name }) => name === topic),
    );
    reader?.unprocessed.push(record);
  }
}

function bytesOf(content: Content): Uint8Array | null {
  return typeof content === "string" ? Buffer.from(content) : content;
}
