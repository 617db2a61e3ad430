// One run of a workload: set up, warm up, measure, and check that every record was consumed.

import { setTimeout as sleep } from "node:timers/promises";
import {
  bytes,
  type GroupConsumer,
  type Producer,
  type ProducerSettings,
  topic,
  TransactionError,
} from "@odradek/client";
import { Failure } from "../../failure.ts";
import type { Workload } from "./catalog.ts";
import { type Counters, Measurement } from "./measurement.ts";
import { pace } from "./pacer.ts";
import { evictTopic } from "./page_cache.ts";
import { type RecordValues, scheduledMsOf } from "./record_values.ts";
import type { Resources } from "./resources.ts";
import type { WorkloadResult } from "./result.ts";
import { TimedTransactions } from "./timed_transactions.ts";

export interface WorkloadRunOptions {
  readonly warmupSeconds: number;
  readonly durationSeconds: number;
  readonly replicationFactor: number | undefined;
  /** Idle clients are added until there are this many times the workload's clients. */
  readonly connectionFactor: number;
  readonly backlogMb: number;
  readonly logDirs: readonly string[];
  readonly brokerPids: readonly number[];
  readonly producer: ProducerSettings;
  readonly values: RecordValues;
  readonly signal: AbortSignal;
}

/** How long a phase that waits for the cluster may make no progress. */
const STALL_TIMEOUT_MS = 60_000;
const POLL_MS = 20;
const MAX_IN_FLIGHT_BYTES = 32 * 1024 * 1024;
const MAX_IN_FLIGHT_RECORDS = 120_000;
/** Without a rate limit, a longer warm-up would only fill the disk. */
const MAX_FLOOD_WARMUP_SECONDS = 4;
const READ_UNCOMMITTED = { isolationLevel: "read_uncommitted" } as const;
const READ_COMMITTED = { isolationLevel: "read_committed" } as const;
const BACKLOG_PRODUCER = { lingerMs: 20, batchBytesMax: 65_536, compression: "none" } as const;

export class WorkloadRun {
  #describePhase = (): string => "creating topics";
  readonly #workload: Workload;
  readonly #resources: Resources;
  readonly #options: WorkloadRunOptions;
  readonly #measurement: Measurement;
  readonly #stop = new AbortController();
  /** Aborts on Ctrl-C, when a background task fails, and at the end of the run. */
  readonly #signal: AbortSignal;
  #acknowledged = 0;
  #consumed = 0;
  #backlogRead = 0;

  constructor(workload: Workload, resources: Resources, options: WorkloadRunOptions) {
    this.#workload = workload;
    this.#resources = resources;
    this.#options = options;
    this.#measurement = new Measurement(options.brokerPids);
    this.#signal = AbortSignal.any([options.signal, this.#stop.signal]);
  }

  get progress(): string {
    return `${this.#workload.name}: ${this.#describePhase()}`;
  }

  async run(): Promise<WorkloadResult> {
    try {
      return await this.#run();
    } catch (error) {
      const cause: unknown = this.#signal.aborted ? this.#signal.reason : error;
      throw cause instanceof TransactionError ? new Failure(cause.message, { cause }) : cause;
    } finally {
      this.#stop.abort();
    }
  }

  async #run(): Promise<WorkloadResult> {
    const { topics: length, groups, rate, hasBacklog } = this.#workload;
    const { warmupSeconds, durationSeconds } = this.#options;
    const topics = Array.from({ length }, (_, i) => `${this.#resources.prefix}-${i}`);
    await this.#createTopics(topics);
    const readBacklog = hasBacklog ? await this.#writeBacklog() : undefined;
    await this.#connectIdleClients(topics);
    await this.#startConsumers(topics);
    const producing = this.#inBackground(this.#produce(topics));
    // Connecting and fetching metadata are not part of the warm-up time.
    await this.#waitFor("first records consumed", 1, () => this.#consumed);
    const warmupLimit = Number.isFinite(rate) ? warmupSeconds : MAX_FLOOD_WARMUP_SECONDS;
    await this.#runFor("warming up", Math.min(warmupSeconds, warmupLimit));
    this.#measurement.begin(this.#counters);
    await (readBacklog?.() ?? this.#runFor("measuring", durationSeconds));
    this.#measurement.end(this.#counters);
    this.#describePhase = () => "waiting for acknowledgements";
    await producing;
    await this.#waitFor("records consumed", groups * this.#acknowledged, () => this.#consumed);
    return this.#measurement.result(this.#workload);
  }

  get #counters(): Counters {
    return {
      records: this.#acknowledged,
      batches: this.#resources.batches,
      consumedRecords: this.#consumed,
      backlogRecords: this.#backlogRead,
    };
  }

  /** One request each stays below the controller's limit of records per operation. */
  async #createTopics(names: readonly string[]): Promise<void> {
    const { partitions, topicConfigs: configs = {} } = this.#workload;
    const { replicationFactor } = this.#options;
    for (const name of names) {
      this.#signal.throwIfAborted();
      await this.#resources.createTopic(name, { partitions, replicationFactor, configs });
    }
  }

  /** Returns the function that reads the backlog. */
  async #writeBacklog(): Promise<() => Promise<void>> {
    const [{ recordBytes, partitions }, { backlogMb, values }] = [this.#workload, this.#options];
    const name = `${this.#resources.prefix}-backlog`;
    const total = Math.ceil((backlogMb * 1e6) / recordBytes);
    await this.#createTopics([name]);
    const producer = this.#resources.producer({ ...this.#options.producer, ...BACKLOG_PRODUCER });
    let written = 0;
    this.#describePhase = () => `writing the backlog, ${Math.floor((100 * written) / total)} %`;
    await pace({
      rate: Number.POSITIVE_INFINITY,
      maxInFlight: MAX_IN_FLIGHT_BYTES / recordBytes,
      hasMore: (index) => index < total,
      signal: this.#signal,
      send: async (index) => {
        const value = values.next(recordBytes, 0);
        await producer.send({ topic: name, partition: index % partitions, value });
        written++;
      },
    });
    await evictTopic(name, this.#options.logDirs);
    const read = async (): Promise<void> => {
      const batches = this.#resources
        .client()
        .read(topic(name), { ...READ_UNCOMMITTED, signal: this.#signal });
      for await (const { size } of batches) this.#backlogRead += size;
    };
    return () => {
      void this.#inBackground(read());
      return this.#waitFor("backlog records read", total, () => this.#backlogRead);
    };
  }

  async #connectIdleClients(topics: readonly string[]): Promise<void> {
    const { producers, groups, members } = this.#workload;
    const active = producers + topics.length * groups * members;
    const total = (this.#options.connectionFactor - 1) * active;
    for (let i = 0; i < total; i++) {
      this.#describePhase = () => `${i} of ${total} idle clients connected`;
      const client = this.#resources.client();
      await client.persist(() => client.refresh(), { signal: this.#signal });
    }
  }

  /** Resolves when every group is stable, so that no rebalance falls into the measurement. */
  async #startConsumers(topics: readonly string[]): Promise<void> {
    const { groups, members, partitions, transactionMs } = this.#workload;
    const options = transactionMs === undefined ? READ_UNCOMMITTED : READ_COMMITTED;
    const all = topics.flatMap((name) =>
      Array.from({ length: groups }, (_, group) =>
        Array.from({ length: members }, () => {
          const consumer = this.#resources.consumer(`${name}-${group}`, options);
          void this.#inBackground(this.#consume(consumer, name));
          return consumer;
        }),
      ),
    );
    const isStable = (group: readonly GroupConsumer[]): boolean =>
      group.every(({ health, assigned }) => health === "reading" && assigned.length > 0) &&
      group.flatMap(({ assigned }) => assigned).length === partitions;
    await this.#waitFor("groups stable", all.length, () => all.filter(isStable).length);
  }

  async #consume(consumer: GroupConsumer, name: string): Promise<void> {
    const measurement = this.#measurement;
    const source = topic(name, { key: bytes });
    for await (const batch of consumer.batches(source, { signal: this.#signal })) {
      const nowMs = performance.now();
      for (const { value } of batch) {
        const scheduledMs = scheduledMsOf(value as Uint8Array);
        if (measurement.includes(scheduledMs)) measurement.endToEnd.add(nowMs - scheduledMs);
      }
      this.#consumed += batch.size;
      if (this.#workload.commitsEachBatch) await consumer.commit();
    }
  }

  #producer(index: number): Producer | TimedTransactions {
    const { lingerMs, compression, transactionMs } = this.#workload;
    const settings = { ...this.#options.producer, lingerMs, compression };
    if (transactionMs === undefined) return this.#resources.producer(settings);
    const transactionalId = `${this.#resources.prefix}-${index}`;
    const producer = this.#resources.producer({ ...settings, transactionalId });
    return new TimedTransactions(producer, transactionMs, (error) => this.#stop.abort(error));
  }

  #produce(topics: readonly string[]): Promise<void> {
    const { producers: length, rate, recordBytes } = this.#workload;
    const producers = Array.from({ length }, (_, i) => ({
      producer: this.#producer(i),
      topic: topics[i % topics.length] as string,
    }));
    const measurement = this.#measurement;
    return pace({
      rate,
      maxInFlight: Math.min(MAX_IN_FLIGHT_RECORDS, MAX_IN_FLIGHT_BYTES / recordBytes),
      hasMore: () => !measurement.hasEnded,
      signal: this.#signal,
      send: async (index, scheduledMs, delayMs) => {
        const { producer, topic } = producers[index % length] as (typeof producers)[number];
        if (measurement.includes(scheduledMs)) measurement.sendDelay.add(delayMs);
        const key = String(Math.floor(Math.random() * 1e6));
        const value = this.#options.values.next(recordBytes, scheduledMs);
        await producer.send({ topic, key, value });
        this.#acknowledged++;
        if (measurement.includes(scheduledMs)) measurement.ack.add(performance.now() - scheduledMs);
      },
    });
  }

  #inBackground(task: Promise<void>): Promise<void> {
    return task.catch((error: unknown) => this.#stop.abort(error));
  }

  async #runFor(phase: string, seconds: number): Promise<void> {
    const endMs = performance.now() + 1000 * seconds;
    this.#describePhase = () => {
      const left = Math.max(0, Math.ceil((endMs - performance.now()) / 1000));
      return `${phase}, ${this.#acknowledged.toLocaleString("en-US")} records, ${left} s left`;
    };
    await sleep(1000 * seconds, undefined, { signal: this.#signal });
  }

  /** Waits until `count` reaches `total`. Throws Failure if it stops changing. */
  async #waitFor(what: string, total: number, count: () => number): Promise<void> {
    this.#describePhase = () => `${count()} of ${total} ${what}`;
    this.#signal.throwIfAborted();
    let [seen, changedMs] = [count(), performance.now()];
    while (seen < total) {
      await sleep(POLL_MS, undefined, { signal: this.#signal });
      if (count() !== seen) [seen, changedMs] = [count(), performance.now()];
      else if (performance.now() - changedMs > STALL_TIMEOUT_MS) {
        const stall = `no progress for ${STALL_TIMEOUT_MS / 1000} s`;
        throw new Failure(`${this.progress}, and ${stall}. Check the brokers' logs`);
      }
    }
  }
}
