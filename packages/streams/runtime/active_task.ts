// A restored task that this instance runs. It selects the next step, and collects the effects of
// completed steps for the next transaction. After a failed transaction it is closed and replaced.

import {
  type CommittedOffset,
  type ConsumerRecord,
  Fault,
  type GroupOffset,
} from "@odradek/client";
import {
  type DeadLetter,
  type Fetcher,
  type OutputSerializer,
  sizeOf,
  type StagedOutput,
} from "@odradek/client/internal";
import type { DueRow } from "../engine/clock.ts";
import type { Operator } from "../engine/state.ts";
import { StreamTask } from "../engine/task.ts";
import { WallClock } from "../engine/wall_clock.ts";
import type { CommitHistory } from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import { type RowChange, toBytes } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import type { CommittedTime } from "../time/group_time.ts";
import { TaskTime } from "../time/task_time.ts";
import { reportDrop } from "./drops.ts";
import { InputQueue } from "./input_queue.ts";
import type { KeyChecker, KeyCheckerContext } from "./keys/checker.ts";
import type { LocalStore } from "./local_state.ts";
import { resetOf } from "./options.ts";
import type { StreamTaskStatus } from "./status.ts";
import { QueuedStep, StepQueue } from "./step_queue.ts";

export interface ActiveTaskContext extends KeyCheckerContext {
  readonly spec: TaskSpec;
  readonly stores: readonly LocalStore[];
  readonly history: CommitHistory;
  readonly keys: KeyChecker;
  readonly fetcher: Fetcher;
  readonly serializer: OutputSerializer;
  /** Called when the task may have a step to run. */
  readonly wake: () => void;
}

export type TaskWork = QueuedStep<ActiveTask>;

interface StepEffects {
  readonly outputs: StagedOutput[];
  readonly letters: DeadLetter[];
  stepCount: number;
  recordCount: number;
  last: TaskWork | undefined;
}

/** A task's share of a transaction. */
export interface TaskCommit extends StepEffects {
  readonly task: ActiveTask;
  readonly offsets: readonly GroupOffset[];
  /** One for each offset. */
  readonly times: readonly CommittedTime[];
  /** `endOffset` follows the changes, once they are written. */
  readonly changelogs: readonly {
    readonly local: LocalStore;
    readonly changes: readonly RowChange[];
    endOffset: number;
  }[];
}

export class ActiveTask {
  readonly spec: TaskSpec;
  readonly engine: StreamTask;
  readonly wall: WallClock;
  readonly time: TaskTime;
  readonly queue: StepQueue<ActiveTask>;
  readonly inputs: readonly InputQueue[];
  readonly stores: ReadonlyMap<Operator, StorePartition>;
  /** "stopping": it starts no step, but can still commit. */
  phase: "running" | "stopping" | "closed" = "running";
  /** Whether its completed steps must not be committed. */
  isAbandoned = false;
  /** The input records that it has processed. */
  recordCount = 0;
  readonly #context: ActiveTaskContext;
  #effects = noEffects();
  /** The times of the last commit, as JSON. */
  #reported = "";

  constructor(context: ActiveTaskContext) {
    const { spec, plan, serializer, cluster, run, wake } = context;
    const wall = new WallClock(() => cluster.clock.now(), plan.options.maxFutureMs);
    const changed = (input: InputQueue): void => {
      const { head } = input;
      // The head may wait for its turn, while other tasks report its partner as unmatched.
      if (head !== undefined && this.#isPlaced(input)) {
        context.keys.sampleRecord(spec, head).catch(context.failed);
      }
      this.time.passBarriers(input);
      wake();
    };
    this.#context = context;
    this.spec = spec;
    this.inputs = spec.inputs.map((input) => new InputQueue(input, { ...context, wall, changed }));
    this.stores = new Map(context.stores.map(({ operator, store }) => [operator, store]));
    this.engine = new StreamTask({
      plan,
      serializer,
      subtopology: spec.definition,
      stores: this.stores,
      wall,
    });
    this.wall = wall;
    this.time = new TaskTime(this, context);
    this.queue = new StepQueue(run.order === "key" ? run.concurrency : 1);
  }

  get history(): CommitHistory {
    return this.#context.history;
  }

  get timeStatus(): Pick<StreamTaskStatus, "streamTime" | "heldBy"> {
    const { streamTime } = this.time;
    const heldBy = this.time.hold?.heldBy;
    return { ...(streamTime >= 0 && { streamTime }), ...(heldBy !== undefined && { heldBy }) };
  }

  get hasUncommitted(): boolean {
    if (this.phase === "closed" || this.isAbandoned) return false;
    if (this.inputs.some(({ offset }) => offset === undefined)) return false;
    if (
      this.#effects.stepCount > 0 ||
      this.inputs.some(({ offset, committed }) => offset !== committed)
    )
      return true;
    if (this.phase !== "running") return false;
    // Time also advances without steps.
    if (this.stores.values().some(({ hasPending }) => hasPending)) return true;
    const isAligned = this.#context.plan.aligned.includes(this.spec.definition);
    return isAligned && JSON.stringify(this.time.report()) !== this.#reported;
  }

  /** Whether it has nothing to process. */
  get isIdle(): boolean {
    const isRead = this.inputs.every(({ lag }) => lag === 0);
    return isRead && this.queue.size === 0 && this.engine.nextDue() === undefined;
  }

  start(offsets: readonly CommittedOffset[]): void {
    this.time.resume(offsets);
    for (const input of this.inputs) {
      const { topic, partition } = input;
      const from =
        offsets.find((offset) => offset.topic === topic) ?? resetOf(this.#context, topic);
      if (from === "fail") {
        const why = 'it has no committed offset, and reset is "fail"';
        throw new Fault("configuration", `Cannot start consuming ${topic}-${partition}: ${why}`);
      }
      input.start(from);
    }
  }

  /** Selects a step that may start: a due row, or else a record. */
  next(stepsMax: number): TaskWork | undefined {
    const { queue, engine, time } = this;
    if (this.phase !== "running") return undefined;
    if (queue.ready.length > 0) return queue.ready.shift();
    // The start offsets are committed first, or a crash would move "latest" past some records.
    for (const { committed } of this.inputs) if (committed === undefined) return undefined;
    while (!queue.isFull && this.#effects.stepCount + queue.size < stepsMax) {
      const due = engine.nextDue(time.firesWallTimers);
      // A running step of its key may still change the row.
      if (due !== undefined && queue.isBusy(due.row.key)) return undefined;
      const work = due ? new QueuedStep(this, due, this.#recordOf(due)) : this.#nextRecord();
      if (work === undefined || queue.add(work)) return work;
    }
    return undefined;
  }

  /** Ends a step. Returns by how many bytes the next transaction has grown. */
  complete(work: TaskWork, outputs: readonly StagedOutput[]): number {
    let bytes = 0;
    this.queue.finish(work, outputs);
    for (let first = this.queue.shift(); first; first = this.queue.shift())
      bytes += this.#keep(first);
    return bytes;
  }

  /** Like `complete`, for a step whose only effect is a dead letter. */
  deadLetter(work: TaskWork, letter: DeadLetter): number {
    if (!(work.source instanceof InputQueue)) {
      work.step = this.engine.dueStep(work.source);
      void work.step.run();
    }
    work.letter = letter;
    return this.complete(work, []) + sizeOf(letter.record);
  }

  /** Always includes the offsets, because only they fence a former owner. */
  beginCommit(): TaskCommit {
    const effects = this.#effects;
    this.#effects = noEffects();
    const times = this.time.report();
    this.#reported = JSON.stringify(times);
    const changelogs = this.#context.stores.map((local) => {
      return {
        local,
        changes: local.store.beginCommit(),
        endOffset: local.store.checkpoint.offset,
      };
    });
    return {
      ...effects,
      task: this,
      changelogs,
      times,
      offsets: this.inputs.map((one) => one.position),
    };
  }

  endCommit({ changelogs, offsets }: TaskCommit): void {
    // The stores of a closed task get the changes from their changelogs.
    if (this.phase === "closed") return;
    for (const { local, endOffset } of changelogs) {
      local.store.endCommit();
      local.store.checkpoint.offset = endOffset;
    }
    for (const [i, input] of this.inputs.entries()) input.committed = offsets[i]?.offset;
    this.markCurrent();
  }

  /** Records that no other instance has written to the changelogs until now. */
  markCurrent(): void {
    const nowMs = this.#context.cluster.clock.now();
    for (const { checkpoint } of this.stores.values()) checkpoint.currentAtMs = nowMs;
  }

  /** Discards all uncommitted work. */
  close(): void {
    this.phase = "closed";
    this.queue.discard();
    for (const store of this.stores.values()) store.rollBack();
    for (const input of this.inputs) this.#context.fetcher.unassign(input);
  }

  #nextRecord(): TaskWork | undefined {
    const input = this.time.select();
    if (input === undefined || !this.#isPlaced(input)) return undefined;
    const work = new QueuedStep(this, input, input.head as ConsumerRecord);
    work.time = input.headTime;
    input.take();
    return work;
  }

  #isPlaced({ isExternal, head }: InputQueue): boolean {
    return !isExternal || this.#context.keys.checkPartition(this.spec, head as ConsumerRecord);
  }

  #keep(work: TaskWork): number {
    const { source, step, letter, outputs = [] } = work;
    const effects = this.#effects;
    const isRecord = source instanceof InputQueue;
    const time = isRecord && step && source.planned.advancesTime ? work.time : -1;
    let bytes = step ? this.engine.keep(step, time) : 0;
    work.step = undefined;
    if (step?.drops !== undefined)
      for (const drop of step.drops) reportDrop(this.#context, work.record, drop);
    if (step?.routeError !== undefined) this.#context.abandon(step.routeError);
    if (letter !== undefined) effects.letters.push(letter);
    for (const output of outputs) {
      effects.outputs.push(output);
      bytes += sizeOf(output);
      if (this.#context.plan.inputs.has(output.topic)) this.time.feedsRepartition = true;
    }
    if (isRecord) {
      source.processed(work.record, step ? work.time : -1);
      this.time.processed(source, time);
      effects.recordCount++;
      this.recordCount++;
    } else if (source.operator.clock !== "wall") this.time.expiredCount++;
    effects.stepCount++;
    effects.last = work;
    return bytes;
  }

  #recordOf({ operator, row }: DueRow): ConsumerRecord {
    const { key, entry } = row;
    return {
      topic: this.#context.plan.changelogOf(operator),
      partition: this.spec.partition,
      offset: -1,
      timestamp: entry.timestamp,
      timestampType: "CreateTime",
      leaderEpoch: -1,
      key: toBytes(key),
      value: toBytes(entry.value),
      headers: entry.fires ? callbackHeaders(operator, row) : [],
    };
  }
}

function callbackHeaders(operator: Operator, row: DueRow["row"]): ConsumerRecord["headers"] {
  return Object.entries({ state: operator.name, ...operator.describe?.(row) }).map(
    ([name, value]) => ({ key: `__dlq.streams.${name}`, value: Buffer.from(`${value}`) }),
  );
}

function noEffects(): StepEffects {
  return { outputs: [], letters: [], stepCount: 0, recordCount: 0, last: undefined };
}
