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
import type { Operator } from "../engine/state.ts";
import type { DroppedRecord } from "../engine/step.ts";
import { type DueRow, StreamTask } from "../engine/task.ts";
import type { CommitHistory } from "../group/commit_metadata.ts";
import type { TaskSpec } from "../group/topics.ts";
import { type RowChange, toBytes } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import { InputQueue } from "./input_queue.ts";
import type { KeySampler } from "./keys.ts";
import type { LocalStore } from "./local_state.ts";
import type { InstanceContext } from "./options.ts";

export interface ActiveTaskContext extends InstanceContext {
  readonly spec: TaskSpec;
  readonly stores: readonly LocalStore[];
  readonly history: CommitHistory;
  readonly keys: KeySampler;
  readonly fetcher: Fetcher;
  readonly serializer: OutputSerializer;
  /** Called when the task may have a step to run. */
  readonly wake: () => void;
}

/** The subject of a step: the head of an input, or a due row. */
export interface TaskWork {
  readonly task: ActiveTask;
  readonly source: InputQueue | DueRow;
  /** For a due row, a record of its changelog with offset -1, for warnings and dead letters. */
  readonly record: ConsumerRecord;
}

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
  /** `endOffset` follows the changes, once they are written. */
  readonly changelogs: readonly {
    readonly local: LocalStore;
    readonly changes: readonly RowChange[];
    endOffset: number;
  }[];
}

const DROP_CAUSES = {
  late: "is late. Raise graceMs, or handle it with onLate",
  null_key: "has no key",
  null_value: "has no value",
} as const;

export class ActiveTask {
  readonly spec: TaskSpec;
  readonly engine: StreamTask;
  readonly inputs: readonly InputQueue[];
  readonly stores: ReadonlyMap<Operator, StorePartition>;
  /** "stopping": it starts no step, but can still commit. */
  phase: "running" | "stopping" | "closed" = "running";
  /** The step that is running, or waiting for a retry. */
  current: TaskWork | undefined;
  /** The input records that it has processed. */
  recordCount = 0;
  readonly #context: ActiveTaskContext;
  #effects = noEffects();
  #hasSteps = false;

  constructor(context: ActiveTaskContext) {
    const { spec, plan, serializer, cluster, wake } = context;
    const changed = ({ head }: InputQueue): void => {
      if (head !== undefined) context.keys.sampleRecord(spec, head).catch(context.failed);
      wake();
    };
    this.#context = context;
    this.spec = spec;
    this.inputs = spec.inputs.map((input) => new InputQueue(input, { ...context, changed }));
    this.stores = new Map(context.stores.map(({ operator, store }) => [operator, store]));
    this.engine = new StreamTask({
      plan,
      serializer,
      subtopology: spec.definition,
      stores: this.stores,
      clock: cluster.clock,
      dropped: (drop) => this.#dropped(drop),
    });
  }

  get history(): CommitHistory {
    return this.#context.history;
  }

  get pendingSteps(): number {
    return this.#effects.stepCount;
  }

  get hasUncommitted(): boolean {
    if (this.phase === "closed" || this.inputs.some(({ offset }) => offset === undefined))
      return false;
    return this.#hasSteps || this.inputs.some(({ offset, committed }) => offset !== committed);
  }

  /** Whether it has nothing to process. */
  get isIdle(): boolean {
    const isRead = this.inputs.every(({ lag }) => lag === 0);
    return isRead && this.current === undefined && this.engine.nextDue() === undefined;
  }

  start(offsets: readonly CommittedOffset[]): void {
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

  /** Selects a due row, or else the record with the lowest timestamp. */
  next(): TaskWork | undefined {
    if (this.current !== undefined || this.phase !== "running") return undefined;
    // The start offsets are committed first, or a crash would move "latest" past some records.
    for (const { committed } of this.inputs) if (committed === undefined) return undefined;
    const due = this.engine.nextDue();
    this.current = due
      ? { task: this, source: due, record: this.#recordOf(due) }
      : this.#nextRecord();
    return this.current;
  }

  /** Ends the current step. Returns by how many bytes the next transaction has grown. */
  complete(outputs: readonly StagedOutput[]): number {
    const work = this.current as TaskWork;
    const effects = this.#effects;
    let bytes = this.engine.keep();
    for (const output of outputs) {
      effects.outputs.push(output);
      bytes += sizeOf(output);
    }
    if (work.source instanceof InputQueue) {
      work.source.shift();
      effects.recordCount++;
      this.recordCount++;
    }
    effects.stepCount++;
    effects.last = work;
    this.#hasSteps = true;
    this.current = undefined;
    return bytes;
  }

  /** Like `complete`, for a step whose only effect is a dead letter. */
  deadLetter(letter: DeadLetter): number {
    const { source } = this.current as TaskWork;
    if (!(source instanceof InputQueue)) this.engine.skip(source);
    this.#effects.letters.push(letter);
    return this.complete([]) + sizeOf(letter.record);
  }

  /** Requires `isIdle`. */
  advanceIdle(elapsedMs: number): void {
    this.engine.idle(elapsedMs);
    this.engine.keep();
    this.#hasSteps = true;
  }

  /** Always includes the offsets, because only they fence a former owner. */
  beginCommit(): TaskCommit {
    const effects = this.#effects;
    this.#effects = noEffects();
    this.#hasSteps = false;
    const changelogs = this.#context.stores.map((local) => {
      return {
        local,
        changes: local.store.beginCommit(),
        endOffset: local.store.checkpoint.offset,
      };
    });
    return { ...effects, task: this, changelogs, offsets: this.inputs.map((one) => one.position) };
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
    this.engine.discard();
    for (const store of this.stores.values()) store.rollBack();
    for (const input of this.inputs) this.#context.fetcher.unassign(input);
  }

  #nextRecord(): TaskWork | undefined {
    let first: TaskWork | undefined;
    for (const source of this.inputs) {
      const record = source.head;
      if (record === undefined) {
        // Its next record may be the earliest (KIP-695).
        if (source.lag !== 0) return undefined;
      } else if (first === undefined || record.timestamp < first.record.timestamp) {
        first = { task: this, source, record };
      }
    }
    return first;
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

  #dropped({ operator, reason, isHandled }: DroppedRecord): void {
    const { plan, meter, events } = this.#context;
    const { topic, partition, offset } = (this.current as TaskWork).record;
    meter.count("dropped_records_total", { group: plan.id, store: operator.name, reason });
    if (isHandled) return;
    const what = `"${operator.name}" dropped ${topic}-${partition} at offset ${offset}`;
    events.warn("ODRADEK_DROPPED", `${what}: it ${DROP_CAUSES[reason]}`);
  }
}

/** Tables and repartition topics must be read completely. */
export function resetOf(
  { plan, settings }: InstanceContext,
  topic: string,
): "earliest" | "latest" | "fail" {
  const isStream = plan.externalInputs.includes(topic) && !plan.inputs.get(topic)?.isTable;
  return isStream ? settings.consumer.reset : "earliest";
}

function callbackHeaders(operator: Operator, row: DueRow["row"]): ConsumerRecord["headers"] {
  return Object.entries({ state: operator.name, ...operator.describe?.(row) }).map(
    ([name, value]) => ({ key: `__dlq.streams.${name}`, value: Buffer.from(`${value}`) }),
  );
}

function noEffects(): StepEffects {
  return { outputs: [], letters: [], stepCount: 0, recordCount: 0, last: undefined };
}
