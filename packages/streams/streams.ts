// Runs a topology against a cluster.

import { unlessAborted, withLinkedSignal } from "@odradek/base";
import { type Cluster, Fault, type ProcessorRunOptions } from "@odradek/client";
import {
  ADOPT,
  RecordEvents,
  type RunSettings,
  runOptionsOf,
  runSettings,
} from "@odradek/client/internal";
import type { ExecutionPlan } from "./engine/plan.ts";
import { prepareQuery } from "./engine/query.ts";
import type { KeyedState } from "./engine/state.ts";
import { prepareTopics, type TopicLayout } from "./group/topics.ts";
import { StreamsInstance } from "./runtime/instance.ts";
import { StreamsMeter } from "./runtime/meter.ts";
import { type StreamsOptions, type StreamsSettings, streamsSettings } from "./runtime/options.ts";
import type { QueryResult, StreamsHealth, StreamTaskStatus } from "./runtime/status.ts";
import { StreamTopology } from "./topology.ts";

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
  async run(options: ProcessorRunOptions = {}): Promise<void> {
    if (this.#running !== undefined) {
      throw new Fault("configuration", "An instance can run only once: create another one");
    }
    const cluster = this.#cluster;
    const usualTimeoutMs = this.#settings.consumer.rebalanceTimeoutMs;
    const run = runSettings(runOptionsOf(cluster, options), {
      cluster,
      topics: this.#plan.inputs,
      usualTimeoutMs,
    });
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
    const query = await prepareQuery(this.#plan, state, key);
    return (await this.#instance?.query(query)) ?? { status: "unavailable" };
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

  async #run(run: RunSettings, signal: AbortSignal): Promise<void> {
    const [cluster, plan, settings] = [this.#cluster, this.#plan, this.#settings];
    const errors: unknown[] = [];
    const failed = (error: unknown): void => {
      errors.push(error);
      this.#stopping.abort();
    };
    const telemetry = {
      events: new RecordEvents(cluster, plan.id),
      meter: StreamsMeter.of(cluster),
    };
    try {
      const layout = await unlessAborted(this.#prepare(signal), signal);
      signal.throwIfAborted();
      this.#instance = new StreamsInstance({
        cluster,
        plan,
        settings,
        run,
        layout,
        signal,
        failed,
        ...telemetry,
      });
      await this.#instance.run();
    } catch (error) {
      if (error !== signal.reason) failed(error);
    }
    this.#instance = undefined;
    this.#stopping.abort();
    if (errors.length > 0) throw errors[0];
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
