// Idempotent and transactional producers that share partitions, so transactions overlap in the log.
// A step of a producer sends a batch of records to each topic. The scenario decides when they
// write, and to which site.

import { setTimeout as sleep } from "node:timers/promises";
import { type TopicPartition, unlessAborted } from "@odradek/base";
import {
  type Cluster,
  type NewTopic,
  type Producer,
  type RecordSender,
  TransactionError,
} from "@odradek/client";
import { untilClear } from "../../../harness/wait.ts";
import { Abort, TransactionRecord } from "../../../history/transaction_record.ts";
import { endOffsets } from "../../checks/offsets.ts";
import type { RunState } from "../../run_state.ts";
import { connectTo, type Site } from "../../site.ts";
import { advance, type ReadBack, readBack } from "../read_back.ts";
import type { ActiveWorkload, Checkpoint, Load, Workload } from "../workload.ts";
import { type Row, TableModel } from "./table.ts";
import { historyValue, idOf, valueFor } from "./values.ts";

/** How the producers write. A call can override any of it. */
export interface Writing {
  readonly topics: readonly NewTopic[];
  /** Default: one idempotent producer. */
  readonly producers?: readonly NonNullable<Parameters<Cluster["producer"]>[0]>[];
  /** Per step and topic. They go to the partitions in turn. */
  readonly records: number;
  /** At least 40. */
  readonly valueBytes: number;
  /** Between the starts of two steps of a producer. Default: 0. */
  readonly intervalMs?: number;
  /** A transaction stays open until this resolves. */
  readonly hold?: () => Promise<unknown>;
  /** The second of every so many transactions is aborted. Default: none. */
  readonly abortOneIn?: number;
  /** A transaction that an error aborts stops its producer. Default: the next one begins. */
  readonly failsOnAbort?: boolean;
  /** The history gets no offsets, because a failover moves these records to other ones. */
  readonly isMovable?: boolean;
}

export interface BatchesOptions extends Writing {
  readonly name: string;
  /** A compacted topic, and the rows that each step writes to it. Steps count from 0. */
  readonly table?: { readonly topic: NewTopic; rowsOf(step: number): readonly Row[] };
  /** Writes from the start of the workloads until they stop. */
  readonly isContinuous?: boolean;
  /** The time limit for reading a topic. */
  readonly readMsMax?: number;
}

export interface Amount {
  /** The steps of all producers together. Default: one, or unlimited with `signal`. */
  readonly steps?: number;
  /** The producers finish their steps, and stop. */
  readonly signal?: AbortSignal;
  /** The producers stop at once, because their cluster is gone. */
  readonly abandon?: AbortSignal;
}

interface Step {
  readonly writing: Writing;
  readonly producer: Producer;
  readonly process: string;
  readonly transaction: string | undefined;
  readonly number: number;
  /** The events of the records without an acknowledgement. */
  readonly pending: Set<{ readonly topic: string; readonly value: string }>;
  /** What to note if the step commits. */
  readonly effects: (() => void)[];
}

/** The programs in `test/clients/` print this header. */
const HEADERS = [{ key: "n", value: "0" }];
const STABLE_MS_MAX = 120_000;

export class Batches implements Workload {
  readonly name: string;
  readonly topics: readonly NewTopic[];
  /** The count and size of the values that are acknowledged and, in a transaction, committed. */
  records = 0;
  bytes = 0;
  /** The ids of those that were written with `isMovable`. */
  readonly movable = new Set<string>();
  readonly #options: BatchesOptions;
  /** Follows each topic's name in the history. See `fork`. */
  readonly #suffix: string;
  readonly #table: TableModel | undefined;
  /** By topic and partition: the offset after the last committed record. */
  readonly #ends = new Map<string, Map<number, number>>();
  readonly #inFlight = new Set<Promise<unknown>>();
  readonly #background: Promise<void>[] = [];
  readonly #failure = Promise.withResolvers<never>();
  readonly #counts = { processes: 0, steps: 0, transactions: 0, values: 0 };
  #load!: Load;

  constructor(options: BatchesOptions, suffix = "") {
    const { name, topics, table } = options;
    [this.#options, this.#suffix] = [options, suffix];
    this.name = name;
    this.topics = table ? [...topics, table.topic] : topics;
    this.#table = table && new TableModel(table.topic.name);
  }

  /** The size of the values of one step. */
  get stepBytes(): number {
    const { topics, records, valueBytes } = this.#options;
    return topics.length * records * valueBytes;
  }

  start(load: Load): ActiveWorkload {
    this.#load = load;
    const { isContinuous } = this.#options;
    if (isContinuous) this.keepWriting();
    const stopped = load.wait().then(() => Promise.all(this.#background));
    return {
      finished: Promise.race([this.#failure.promise, stopped]),
      ...(isContinuous && { progress: () => this.records }),
      checkpoint: () => this.checkpoint(),
    };
  }

  /** Rejects with an AggregateError of the producers that have failed. */
  async write(site: Site, options: Partial<Writing> & Amount = {}): Promise<void> {
    const writing = { ...this.#options, ...options };
    const { signal, abandon = new AbortController().signal, intervalMs = 0 } = writing;
    let { steps = signal ? Infinity : 1 } = writing;
    await using cluster = connectTo(site.application);
    const outcomes = await Promise.allSettled(
      (writing.producers ?? [{}]).map(async (settings) => {
        const process = `${this.name}.${++this.#counts.processes}`;
        const producer = cluster.producer(settings);
        const isTransactional = settings.transactionalId !== undefined;
        try {
          while (!signal?.aborted && steps-- > 0) {
            const nextMs = performance.now() + intervalMs;
            const step = this.#step({ writing, producer, process }, isTransactional);
            await this.#track(unlessAborted(step, abandon));
            const waitMs = Math.max(0, nextMs - performance.now());
            await sleep(waitMs, undefined, { signal }).catch(() => undefined);
          }
        } finally {
          await producer.close(abandon.aborted ? { timeoutMs: 1 } : {});
        }
      }),
    );
    const errors = outcomes.flatMap((one) => (one.status === "rejected" ? [one.reason] : []));
    if (errors.length > 0 && !abandon.aborted) throw new AggregateError(errors, errors.join("; "));
  }

  /** Writes to the workload's first site until the workloads stop. A failure ends the run. */
  keepWriting(options: Partial<Writing> & Pick<Amount, "steps"> = {}): void {
    const { site, signal } = this.#load;
    this.#background.push(this.write(site, { ...options, signal }).catch(this.#failure.reject));
  }

  async checkpoint(): Promise<Checkpoint> {
    const ends = structuredClone(this.#ends);
    // A transaction that is still open can have records below these offsets.
    if (ends.size > 0) await Promise.allSettled(this.#inFlight);
    return async (cluster, reader) => {
      let records = 0;
      for (const [topic, required] of ends) {
        await untilStable(cluster, topic, required).catch((error) => this.#run.fail(`${error}`));
        records += await (topic === this.#table?.name
          ? this.#table.verify(cluster, required)
          : readBack(cluster, { ...this.readOf(topic, reader), ends: required }));
      }
      return records;
    };
  }

  /** The options with which `recordReads` requires all committed records of a topic. */
  readOf(topic: string, reader: string): ReadBack {
    const { readMsMax: timeoutMs } = this.#options;
    const ends = new Map(this.#ends.get(topic));
    const names = { topic, historyTopic: `${topic}${this.#suffix}`, reader };
    return { history: this.#run.history, ...names, ends, historyValue, timeoutMs };
  }

  /**
   * Writes to a copy whose log diverges from the original, and reads it back. The history has its
   * topics as `TOPIC@name`, since both logs use the same offsets. Returns the records committed.
   */
  async fork(name: string, site: Site, amount: Amount = {}): Promise<number> {
    const fork = new Batches({ ...this.#options, name: `${this.name}@${name}` }, `@${name}`);
    fork.#load = this.#load;
    await fork.write(site, amount);
    await using cluster = connectTo(site.operator);
    await (await fork.checkpoint())(cluster, `the reader of ${name}`);
    return fork.records;
  }

  get #run(): RunState {
    return this.#load.run;
  }

  async #track(step: Promise<void>): Promise<void> {
    this.#inFlight.add(step);
    await step.finally(() => this.#inFlight.delete(step));
  }

  async #step(
    writer: Pick<Step, "writing" | "producer" | "process">,
    isTransactional: boolean,
  ): Promise<void> {
    const number = this.#counts.steps++;
    const transaction = isTransactional ? `${this.name}-t${number}` : undefined;
    const step: Step = { ...writer, number, transaction, pending: new Set(), effects: [] };
    // The outcome of the records that have no acknowledgement.
    let type: "info" | "fail" = "info";
    try {
      if (transaction === undefined) await this.#send(step, step.producer);
      else if (!(await this.#transact(step, transaction))) type = "fail";
      if (type !== "fail") for (const effect of step.effects) effect();
    } finally {
      const shared = { type, op: "produce", process: step.process, transaction } as const;
      for (const event of step.pending) this.#run.history.add({ ...shared, ...event });
    }
  }

  /** Returns whether it has committed. */
  async #transact(step: Step, transaction: string): Promise<boolean> {
    const { producer, process, writing } = step;
    const isAborted = this.#counts.transactions++ % (writing.abortOneIn ?? 1) === 1;
    const record = new TransactionRecord(this.#run.history, { process, transaction });
    try {
      await producer.transaction(async (sender) => {
        await this.#send(step, sender);
        await writing.hold?.();
        record.ends(isAborted ? "abort" : "commit");
        if (isAborted) throw new Abort();
      });
      record.ended();
      return true;
    } catch (error) {
      record.ended(error);
      if (error instanceof Abort || (isAbortedByError(error) && !writing.failsOnAbort))
        return false;
      throw error;
    }
  }

  async #send(step: Step, sender: RecordSender): Promise<void> {
    const { topics, records } = step.writing;
    const rows = this.#options.table?.rowsOf(step.number) ?? [];
    const sends = [
      ...topics.flatMap(({ name: topic, partitions = 1 }) =>
        Array.from({ length: records }, (_, i) =>
          this.#sendRecord(step, sender, { topic, partition: i % partitions }),
        ),
      ),
      ...rows.map((row) => this.#sendRow(step, sender, row)),
    ];
    // The history needs every outcome, not only the first error.
    await Promise.allSettled(sends);
    await Promise.all(sends);
  }

  async #sendRecord(step: Step, sender: RecordSender, target: TopicPartition): Promise<void> {
    const { process, transaction, writing } = step;
    const { history } = this.#run;
    const id = idOf(`${this.name}-${this.#counts.values++}`, writing.valueBytes);
    const names = { topic: `${target.topic}${this.#suffix}`, value: id };
    const event = { op: "produce", process, transaction, ...names } as const;
    history.add({ ...event, type: "invoke" });
    step.pending.add(names);
    const record = { ...target, key: id, value: valueFor(id), headers: HEADERS };
    const { partition, offset } = await sender.send(record);
    step.pending.delete(names);
    history.add({ ...event, type: "ok", partition, offset: writing.isMovable ? -1 : offset });
    step.effects.push(() => {
      this.records++;
      this.bytes += writing.valueBytes;
      if (writing.isMovable) this.movable.add(id);
      else advance(this.#ends.getOrInsert(target.topic, new Map()), partition, offset + 1);
    });
  }

  async #sendRow(step: Step, sender: RecordSender, row: Row): Promise<void> {
    const table = this.#table as TableModel;
    const { partition, offset } = await sender.send({ topic: table.name, ...row });
    step.effects.push(() => {
      table.add({ ...row, partition, offset });
      advance(this.#ends.getOrInsert(table.name, new Map()), partition, offset + 1);
    });
  }
}

function isAbortedByError(error: unknown): boolean {
  return error instanceof TransactionError && error.kind === "aborted";
}

/** Commit markers follow the acknowledgement, and a mirror lags. */
async function untilStable(
  cluster: Cluster,
  name: string,
  required: ReadonlyMap<number, number>,
): Promise<void> {
  const topics = [{ name, partitions: Math.max(...required.keys()) + 1 }];
  const lagging = async (): Promise<string | undefined> => {
    const stable = await endOffsets(cluster, topics, "read_committed");
    const behind = [...required].find(([partition, end]) => (stable[partition] ?? 0) < end);
    return behind && `${name}-${behind[0]} ends at ${stable[behind[0]]}, not at ${behind[1]}`;
  };
  await untilClear("the last stable offset", lagging, STABLE_MS_MAX);
}
