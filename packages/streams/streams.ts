// Runs a topology against a cluster.

import { reason, unlessAborted, withLinkedSignal } from "@odradek/base";
import { type Cluster, Fault } from "@odradek/client";
import {
  ADOPT,
  checkOptions,
  PROCESSOR_RUN_NAMES,
  RecordEvents,
  type RunSettings,
  runSettings,
} from "@odradek/client/internal";
import type { ExecutionPlan } from "./engine/plan.ts";
import { type ScanEntry, type KeyScanOptions, StateQuery } from "./engine/query.ts";
import type { KeyedState } from "./engine/state.ts";
import { prepareTopics, type TopicLayout } from "./group/topics.ts";
import { StreamsInstance } from "./runtime/instance.ts";
import { StreamsMeter } from "./runtime/meter.ts";
import {
  type InstanceContext,
  type StreamsOptions,
  type StreamsRunOptions,
  type StreamsSettings,
  streamsSettings,
} from "./runtime/options.ts";
import { queryKey, scanTasks } from "./runtime/queries.ts";
import type { QueryResult, StreamsHealth, StreamTaskStatus } from "./runtime/status.ts";
import { DamagedDatabase } from "./storage/sqlite.ts";
import { StreamTopology } from "./topology.ts";

const RUN_NAMES = {
  ...PROCESSOR_RUN_NAMES,
  of: "run() of streams",
  known: { ...PROCESSOR_RUN_NAMES.known, order: true },
};

/** A file that is damaged again within this time indicates a failing disk. */
const REBUILD_INTERVAL_MS_MIN = 3_600_000;

/**
 * Creates an instance of an application. Instances with the same topology share its tasks. Throws
 * Fault "configuration" for an invalid topology or option.
 */
export function streams(
  cluster: Cluster,
  topology: StreamTopology,
  options: StreamsOptions = {},
): Streams {
  if (typeof cluster?.[ADOPT] !== "function") {
    const expected = "the result of connect(), from the same version of @odradek/client";
    throw new Fault("configuration", `Invalid cluster: expected ${expected}`);
  }
  const plan = StreamTopology.plan(topology);
  const instance = new Streams(cluster, plan, streamsSettings(cluster, plan.id, options));
  cluster[ADOPT](instance);
  return instance;
}

export class Streams implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #plan: ExecutionPlan;
  readonly #settings: StreamsSettings;
  readonly #stopping = new AbortController();
  #startHealth: StreamsHealth = "idle";
  #instance: StreamsInstance | undefined;
  #running: Promise<void> | undefined;

  constructor(cluster: Cluster, plan: ExecutionPlan, settings: StreamsSettings) {
    this.#cluster = cluster;
    this.#plan = plan;
    this.#settings = settings;
  }

  get health(): StreamsHealth {
    return this.#stopping.signal.aborted ? "ended" : (this.#instance?.health ?? this.#startHealth);
  }

  get tasks(): readonly StreamTaskStatus[] {
    return this.#instance?.tasks.statuses ?? [];
  }

  /**
   * Processes records until the signal aborts or `close` is called, then commits and leaves the
   * group. State, output and offsets are committed atomically. Throws like `Processor.run`, and
   * Fault "configuration" if the topics or the committed state do not fit the topology.
   */
  async run(options: StreamsRunOptions = {}): Promise<void> {
    if (this.#running !== undefined) {
      throw new Fault("configuration", "An instance can run only once: create another one");
    }
    const usualTimeoutMs = this.#settings.consumer.rebalanceTimeoutMs;
    checkOptions(options, RUN_NAMES);
    const run = runSettings(options, { topics: this.#plan.inputs, usualTimeoutMs });
    this.#running = withLinkedSignal([this.#stopping.signal, options.signal], (signal) =>
      this.#run(run, signal),
    );
    await this.#running;
  }

  /** Reads the committed state of a key, or says which instance has it. */
  async query<K, Result>(
    state: KeyedState<K, unknown, Result>,
    key: NoInfer<K>,
  ): Promise<QueryResult<Result>> {
    const query = new StateQuery(this.#plan, state);
    const stored = await query.encodeKey(key);
    const context = this.#instance?.queryContext;
    try {
      if (context !== undefined) return await queryKey(context, query, stored);
    } catch (error) {
      if (!(error instanceof DamagedDatabase)) throw error;
    }
    return { status: "unavailable" };
  }

  /**
   * Lists the committed state of this instance's tasks, in no particular order. Processing
   * continues meanwhile. Throws Fault "network" if a task is moving or restoring.
   */
  async *scan<K, Result>(
    state: KeyedState<K, unknown, Result>,
    options: KeyScanOptions = {},
  ): AsyncGenerator<ScanEntry<K, Result>> {
    yield* scanTasks(this.#instance?.queryContext, new StateQuery(this.#plan, state), options);
  }

  /** Stops the run. It waits for the running handlers, so a handler must not await it. */
  async close(): Promise<void> {
    this.#stopping.abort();
    // The caller of `run` gets its error.
    await this.#running?.catch(() => undefined);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Starts over without the local state if its file is damaged. */
  async #run(run: RunSettings, stopping: AbortSignal): Promise<void> {
    const [cluster, plan, settings] = [this.#cluster, this.#plan, this.#settings];
    const [events, meter] = [new RecordEvents(cluster, plan.id), StreamsMeter.of(cluster)];
    for (let rebuildFromMs = 0; ;) {
      const errors: unknown[] = [];
      const ending = new AbortController();
      const failed = (error: unknown): void => {
        errors.push(error);
        const isDamage = errors[0] instanceof DamagedDatabase;
        if (!isDamage || cluster.clock.monotonic() < rebuildFromMs) this.#stopping.abort();
        ending.abort();
      };
      await withLinkedSignal([stopping, ending.signal], (signal) =>
        this.#runInstance({ cluster, plan, settings, run, signal, failed, events, meter }),
      );
      if (stopping.aborted || errors.length === 0) {
        this.#stopping.abort();
        if (errors.length > 0) throw errors[0];
        return;
      }
      rebuildFromMs = cluster.clock.monotonic() + REBUILD_INTERVAL_MS_MIN;
      meter.count("state_mismatches_total", { group: plan.id, outcome: "rebuilt" });
      events.warn("ODRADEK_STATE_DISCARDED", `${reason(errors[0])}. Restoring the changelogs`);
    }
  }

  async #runInstance(context: Omit<InstanceContext, "layout">): Promise<void> {
    const { signal, failed } = context;
    try {
      const layout = await unlessAborted(this.#prepare(signal), signal);
      signal.throwIfAborted();
      this.#instance = new StreamsInstance({ ...context, layout });
      await this.#instance.run();
    } catch (error) {
      if (error !== signal.reason) failed(error);
    }
    this.#instance = undefined;
  }

  #prepare(signal: AbortSignal): Promise<TopicLayout> {
    const cluster = this.#cluster;
    const attempt = async (): Promise<TopicLayout> => {
      await cluster.open().catch((error: unknown) => {
        this.#startHealth = "unreachable";
        throw error;
      });
      this.#startHealth = "joining";
      return await prepareTopics({ cluster, plan: this.#plan, signal }, this.#settings);
    };
    this.#startHealth = "joining";
    return cluster.persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY });
  }
}
