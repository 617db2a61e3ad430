// Runs the handlers and callbacks of one record or due row, one after the other, and collects their
// effects until the caller keeps or discards them.

import {
  type AnyTopic,
  type ConsumerRecord,
  Fault,
  type HandlerContext,
  type ProducerRecord,
  Rejected,
} from "@odradek/client";
import {
  type AnyRecord,
  isPromise,
  isTopic,
  type OutputSerializer,
  type StagedOutput,
  topicOf,
} from "@odradek/client/internal";
import { type Binary, NEVER } from "../storage/row.ts";
import type { StorePartition, StoreWrite } from "../storage/store_partition.ts";
import type { TaskClock } from "./clock.ts";
import { checkTimestamp, decodeInput } from "./input.ts";
import { isRepartition, keyInputOf, type PlannedSubtopology, type ExecutionPlan } from "./plan.ts";
import type { RouteOrigin, Routes } from "./routes.ts";
import {
  type DropReason,
  type InputRecord,
  OPERATOR,
  type Operator,
  type KeyedState,
  type StateCodec,
  type States,
  type OperatorStep,
  type StreamContext,
  type StreamHandler,
} from "./state.ts";
import { StateSerdes, valueContext } from "./state_serdes.ts";
import type { WallClock } from "./wall_clock.ts";

export interface DroppedRecord {
  readonly operator: Operator;
  readonly reason: DropReason;
  readonly isHandled: boolean;
}

/** What all steps of a task share. */
export interface StepScope {
  readonly plan: ExecutionPlan;
  readonly stores: ReadonlyMap<Operator, StorePartition>;
  readonly subtopology: PlannedSubtopology;
  readonly serializer: OutputSerializer;
  readonly clock: TaskClock;
  readonly wall: WallClock;
  readonly routes: Routes;
}

export interface StepSubject extends RouteOrigin {
  readonly key: Binary | null;
  readonly raw?: ConsumerRecord;
  /** The decoded record, until a handler gets it. */
  record?: InputRecord | undefined;
  /** Called again if the step is repeated after a suspension. */
  start(step: TaskStep, subject: StepSubject): unknown;
}

export class TaskStep implements OperatorStep {
  readonly key: Binary | null;
  timestamp = 0;
  readonly attempt: HandlerContext;
  readonly writes: StoreWrite[] = [];
  /** The timestamps for aggregates that have their own time. */
  additions: { readonly operator: Operator; readonly timestamp: number }[] | undefined;
  drops: DroppedRecord[] | undefined;
  /** Set if it must not be kept. `send` does not throw it, or it would become a dead letter. */
  routeError: Fault | undefined;
  readonly #scope: StepScope;
  readonly #subject: StepSubject;
  readonly #serdes = new StateSerdes();
  #outputs: (StagedOutput | Promise<StagedOutput>)[] = [];
  #calls: (() => unknown)[] = [];
  #phase: "running" | "returned" | "cancelled" = "running";

  constructor(scope: StepScope, subject: StepSubject, attempt: HandlerContext) {
    this.#scope = scope;
    this.#subject = subject;
    this.key = subject.key;
    this.attempt = attempt;
  }

  /** Returns the output. The result is a promise only if the step has to wait. */
  run(): StagedOutput[] | Promise<StagedOutput[]> {
    this.timestamp = this.#subject.timestamp;
    try {
      const running = this.#continue(this.#subject.start(this, this.#subject), 0);
      if (running === undefined) return this.#finish();
      return running.then(
        () => this.#finish(),
        (error: unknown) => this.#repeatOrThrow(error),
      );
    } catch (error) {
      return this.#repeatOrThrow(error);
    }
  }

  /** Reverts the writes. A handler that is still running can no longer access state. */
  cancel(): void {
    this.#phase = "cancelled";
    this.#undo();
  }

  enqueue(call: () => unknown): void {
    this.#calls.push(call);
  }

  emit<Event extends { readonly timestamp: number }, S extends States>(
    callback: StreamHandler<Event, S>,
    event: Event,
    states: S | undefined,
  ): void {
    this.enqueue(() => {
      this.timestamp = event.timestamp;
      return callback(event, this.contextOf(states));
    });
  }

  emitFromRecord<Event extends { readonly timestamp: number }, S extends States>(
    callback: StreamHandler<Event, S>,
    eventOf: (record: InputRecord) => Event,
    states: S | undefined,
  ): void {
    const call = (record: InputRecord): unknown => {
      const event = eventOf(record);
      this.timestamp = event.timestamp;
      return callback(event, this.contextOf(states));
    };
    this.enqueue(() => this.withRecord(call));
  }

  withRecord(use: (record: InputRecord, step: OperatorStep) => unknown): unknown {
    const subject = this.#subject as Required<StepSubject>;
    const record = subject.record ?? decodeInput(subject.input, subject.raw);
    subject.record = undefined;
    if (!isPromise(record)) return use(record, this);
    return record.then((decoded) => {
      this.#checkRunning();
      return use(decoded, this);
    });
  }

  contextOf<S extends States>(states: S | undefined): StreamContext<S> {
    return new StepContext(this, states) as StreamContext<S>;
  }

  requireKey({ name }: Operator): Binary {
    if (this.key !== null) return this.key;
    throw new Rejected(`Cannot write to "${name}": the record has no key. Skip or repartition it`);
  }

  storeOf(operator: Operator): StorePartition {
    this.#checkRunning();
    const store = this.#scope.stores.get(operator) as StorePartition;
    store.journal = this.writes;
    return store;
  }

  timeOf(operator: Operator): number {
    const { wall } = this.#scope;
    const { raw, timestamp } = this.#subject;
    if (operator.clock === "wall") return wall.now();
    return Math.max(this.storeOf(operator).streamTime, raw ? wall.timeOf(timestamp) : -1);
  }

  dueAfter(operator: Operator, ttlMs = NEVER): number {
    if (ttlMs === NEVER) return NEVER;
    const time = this.timeOf(operator);
    // A wall timer can write before any record has given the store a time.
    return (time < 0 ? this.#scope.wall.now() : time) + ttlMs;
  }

  checkTime(operator: Operator, timestamp: number): boolean {
    const { plan, wall } = this.#scope;
    checkTimestamp(timestamp);
    if (!wall.isFuture(timestamp)) return true;
    const { maxFutureMs } = plan.options;
    if (maxFutureMs !== undefined) {
      const what = `Timestamp ${timestamp} is more than maxFutureMs (${maxFutureMs} ms) ahead`;
      throw new Rejected(`${what}: check the clock of its producer`);
    }
    this.drop(operator, "future_timestamp");
    return false;
  }

  noteAddition(operator: Operator, given: number | undefined): void {
    if (!this.checkTime(operator, given ?? this.timestamp)) return;
    // The time of a wall timer is unrelated to that of the task.
    if (given === undefined && this.#subject.operator?.clock !== "wall") {
      return this.#scope.clock.attach(operator);
    }
    (this.additions ??= []).push({ operator, timestamp: given ?? this.timestamp });
  }

  encode<T>(codec: StateCodec<T>, value: T): Binary {
    return this.#serdes.encode(codec.serde, value, valueContext(this.#scope.plan, codec));
  }

  decode<T>(codec: StateCodec<T>, stored: Binary): T {
    return this.#serdes.decode(codec.serde, stored, valueContext(this.#scope.plan, codec));
  }

  decodeKey(): unknown {
    const { name, topic } = keyInputOf(this.#scope.subtopology);
    const context = { topic: name, isKey: true, headers: [] };
    return this.#serdes.decode(topic.key, this.key as Binary, context);
  }

  drop(operator: Operator, reason: DropReason, isHandled = false): void {
    (this.drops ??= []).push({ operator, reason, isHandled });
  }

  send(topic: AnyTopic, record: AnyRecord): void {
    this.#checkRunning();
    const output = isRepartition(topic)
      ? this.#repartition(topic, record)
      : this.#scope.serializer.serialize(topic, record, this.timestamp);
    // `run` reports the rejection, unless the handler fails first.
    if (isPromise(output)) output.catch(() => undefined);
    this.#outputs.push(output);
    const { plan, routes } = this.#scope;
    const { timestamp = this.timestamp } = record;
    const isInherited = timestamp >= this.timestamp;
    const routed = { topic: plan.nameOf(topic), timestamp, isInherited };
    this.routeError ??= routes.check(this.#subject, routed);
  }

  /** Only the key may select the partition, even if the handler has copied a consumed record. */
  #repartition(
    topic: AnyTopic,
    { partition: _, ...record }: AnyRecord,
  ): StagedOutput | Promise<StagedOutput> {
    const { plan, serializer } = this.#scope;
    const name = plan.nameOf(topic);
    if (!plan.inputs.has(name)) {
      const what = `Cannot send to repartition "${topic.name}": the topology does not read it`;
      throw new Rejected(`${what}. Pass it to on() or join()`);
    }
    return serializer.serialize(
      { name, key: topic.key, value: topic.value },
      record,
      this.timestamp,
    );
  }

  /** Awaits the result of a call if necessary, then makes the calls from `index` on. */
  #continue(previous: unknown, index: number): Promise<void> | undefined {
    for (let result = previous, next = index; ; next++) {
      if (isPromise(result))
        return Promise.resolve(result).then(() => this.#continue(undefined, next));
      if (next === this.#calls.length) return undefined;
      this.#checkRunning();
      result = this.#calls[next]?.();
    }
  }

  #finish(): StagedOutput[] | Promise<StagedOutput[]> {
    // The handler may have caught the error that suspends it.
    if (this.#serdes.suspension !== undefined) return this.#repeat();
    this.#checkRunning();
    this.#phase = "returned";
    const outputs = this.#outputs;
    return outputs.some(isPromise) ? Promise.all(outputs) : (outputs as StagedOutput[]);
  }

  #repeatOrThrow(error: unknown): Promise<StagedOutput[]> {
    if (this.#serdes.suspension === undefined) throw error;
    return this.#repeat();
  }

  async #repeat(): Promise<StagedOutput[]> {
    await this.#serdes.suspension;
    this.#serdes.suspension = undefined;
    this.#checkRunning();
    this.#undo();
    return await this.run();
  }

  #undo(): void {
    for (const write of this.writes.splice(0).reverse()) write.store.undo(write);
    this.#outputs = [];
    this.#calls = [];
    this.drops = this.additions = this.routeError = undefined;
  }

  #checkRunning(): void {
    if (this.#phase === "running") return;
    const why =
      this.#phase === "returned" ? "has already returned. Await all its work" : "was cancelled";
    throw new Fault("configuration", `Cannot use state or send(): the handler ${why}`);
  }
}

class StepContext implements StreamContext {
  readonly state: Record<string, unknown> = {};
  readonly #step: TaskStep;

  constructor(step: TaskStep, states: States | undefined) {
    this.#step = step;
    for (const name in states) this.state[name] = (states[name] as KeyedState)[OPERATOR].bind(step);
  }

  get signal(): AbortSignal {
    return this.#step.attempt.signal;
  }

  get failures(): number {
    return this.#step.attempt.failures;
  }

  readonly send = (to: ProducerRecord | AnyTopic, record?: AnyRecord): void => {
    if (isTopic(to)) this.#step.send(to, record as AnyRecord);
    else this.#step.send(topicOf(to), to as AnyRecord);
  };
}
