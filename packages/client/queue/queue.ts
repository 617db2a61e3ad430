// A job queue: a worker in a share group (KIP-932). Any number of workers take jobs from the same
// partitions, and acknowledge each by itself. Retries and delayed jobs wait in the queue's topics.

import { Fault } from "@odradek/base";
import { queueOfTopic } from "@odradek/protocol/queues/names";
import type { Connections } from "../cluster/connections.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import { decodedRecord } from "../consumer/records/decoding.ts";
import type { RecordOf } from "../consumer/records/record_batch.ts";
import { RecordEvents } from "../consumer/records/record_events.ts";
import type { TopicSelection } from "../consumer/subscribed_topics.ts";
import { TopicSet } from "../consumer/topic_set.ts";
import type { ConsumerHealth } from "../groups/consumer_state.ts";
import { checkOptions } from "../options/check_options.ts";
import type { TopicSource } from "../serdes/topic_pattern.ts";
import { wrongArgument } from "../settings.ts";
import { tracedHandler } from "../telemetry/traced_handler.ts";
import { JobStore } from "./jobs/job_store.ts";
import type { QueueSetup, QueueSetupOptions } from "./jobs/setup.ts";
import {
  drainTimeoutOf,
  type QueueCloseOptions,
  type QueueOptions,
  type QueueRunOptions,
  queueRunSettings,
  type QueueScheduleOptions,
  queueSettings,
  SCHEDULE_NAMES,
} from "./options.ts";
import { QueueRun } from "./queue_run.ts";
import { QueueHandlers } from "./worker/handlers.ts";
import type { QueueContext } from "./worker/queue_task.ts";

/** What a queue is doing: `run` or `schedule`. */
interface Activity {
  readonly health: ConsumerHealth;
  limitDrain?(timeoutMs: number): void;
  run(): Promise<void>;
}

/** A worker of a share group. It is a member for the duration of `run`. */
export class Queue implements AsyncDisposable {
  readonly #cluster: Connections;
  readonly #groupId: string;
  readonly #options: QueueOptions;
  readonly #closing = new AbortController();
  #closed: Promise<void> | undefined;
  #run: Activity | undefined;
  #running: Promise<void> | undefined;
  #hasFailed = false;

  /** Throws Fault "configuration" for an invalid name or option. */
  constructor(cluster: Connections, name: string, options: QueueOptions = {}) {
    this.#cluster = cluster;
    this.#groupId = name;
    this.#options = queueSettings(name, options);
  }

  /** The worker's current state, for health checks. It is never "late". */
  get health(): ConsumerHealth {
    if (this.#hasFailed || this.#closing.signal.aborted) return "ended";
    return this.#run?.health ?? "idle";
  }

  /**
   * Calls the handler for each job that this worker acquires, up to `concurrency` at a time and in
   * no particular order. Returning completes the job, throwing retries it after a backoff, and
   * throwing `Rejected` makes it a dead letter. Resolves when the signal aborts or the queue is
   * closed, after the handlers have finished and their jobs are acknowledged.
   *
   * Throws BrokerRefused if the cluster has no share groups or the user lacks a permission, Fault
   * "corrupt" for corrupt records, Fault "configuration" for invalid arguments, and RecordError if
   * a retry or dead letter cannot be written. Network failures and unavailable serdes are retried.
   */
  async run<T extends TopicSource>(
    topics: T | readonly T[],
    handler: (record: RecordOf<T>, context: QueueContext) => unknown,
    options: QueueRunOptions = {},
  ): Promise<void> {
    const [cluster, groupId] = [this.#cluster, this.#groupId];
    const sources = new TopicSet(topics);
    if (typeof handler !== "function") throw wrongArgument("handler", handler, "a function");
    const settings = queueRunSettings(options, sources.named);
    const { rack, partitions, onAcknowledgement } = this.#options;
    const events = new RecordEvents(cluster, groupId);
    const jobTopics = [...sources.named.keys()];
    const store = this.#newStore(events, {
      jobTopics,
      deadLetters: settings.deadLetters,
      needsBrokerLetters: false,
    });
    const hasOneTopic = jobTopics.length === 1 && typeof sources.selection() !== "function";
    const worker = {
      ...settings,
      ...{ cluster, events, store, onAcknowledgement, serdes: sources.serdes },
      onlyTopic: hasOneTopic ? jobTopics[0] : undefined,
      consumes: (topic: string) => sources.get(topic) !== undefined,
      decode: (record: ConsumerRecord) =>
        decodedRecord(record, sources.get(record.topic) as TopicSource),
      handle: tracedHandler(cluster, groupId, handler),
    };
    this.#checkIdle();
    await this.#perform(
      new QueueRun({
        ...{ cluster, groupId, events, rack, signal: this.#signalOf(options.signal) },
        fetchesUnassigned: partitions !== "assigned",
        selection: selectionOf(sources, store.setup),
        handlers: (hooks) => new QueueHandlers({ ...worker, ...hooks }),
      }),
    );
  }

  /**
   * Sets the queue up, and makes its delayed jobs due at their time, without running any. `run`
   * does this too, so only a queue whose workers are all in other languages needs it. Resolves and
   * throws like `run`, and throws Fault "configuration" if brokers would not keep failed jobs.
   */
  async schedule(options: QueueScheduleOptions = {}): Promise<void> {
    const signal = this.#signalOf(checkOptions(options, SCHEDULE_NAMES).signal);
    const store = this.#newStore(new RecordEvents(this.#cluster, this.#groupId), {
      jobTopics: [],
      deadLetters: undefined,
      needsBrokerLetters: true,
    });
    this.#checkIdle();
    await this.#perform({
      get health(): ConsumerHealth {
        return store.health;
      },
      async run(): Promise<void> {
        try {
          await store.setup.prepare(signal);
          await store.schedule(signal);
        } catch (error) {
          if (!signal.aborted) throw error;
        } finally {
          await store.close();
        }
      },
    });
  }

  /**
   * Stops `run` and waits for it, so a handler must not await this. After the last handler it takes
   * at most 10 s. The shared cluster stays open. Later calls return the promise of the first.
   */
  close(options: QueueCloseOptions = {}): Promise<void> {
    try {
      return (this.#closed ??= this.#close(drainTimeoutOf(options)));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #checkIdle(): void {
    if (this.#run === undefined) return;
    const remedy = "create another one, or pass all topics to one run";
    throw new Fault("configuration", `Queue "${this.#groupId}" is already running: ${remedy}`);
  }

  #signalOf(until: AbortSignal | undefined): AbortSignal {
    const closing = this.#closing.signal;
    return until ? AbortSignal.any([until, closing]) : closing;
  }

  #newStore(
    events: RecordEvents,
    own: Pick<QueueSetupOptions, "jobTopics" | "deadLetters" | "needsBrokerLetters">,
  ): JobStore {
    const readsCommitted = this.#options.isolationLevel !== "group";
    const queue = { cluster: this.#cluster, groupId: this.#groupId };
    return new JobStore({ ...queue, ...own, events, readsCommitted });
  }

  async #perform(activity: Activity): Promise<void> {
    this.#run = activity;
    this.#hasFailed = false;
    this.#running = activity.run();
    try {
      await this.#running;
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    } finally {
      this.#run = undefined;
    }
  }

  async #close(drainTimeoutMs: number | undefined): Promise<void> {
    this.#closing.abort();
    if (drainTimeoutMs !== undefined) this.#run?.limitDrain?.(drainTimeoutMs);
    // The caller of `run` gets its error.
    await this.#running?.catch(() => undefined);
  }
}

/** The job topics and the due topic. A pattern never matches a topic that queues write to. */
function selectionOf(sources: TopicSet, setup: QueueSetup): TopicSelection {
  const { names } = setup;
  const selected = sources.selection();
  if (typeof selected !== "function") return [...new Set([selected, names.due].flat())];
  const isWritten = (name: string): boolean =>
    queueOfTopic(name) !== undefined || name === setup.deadLetters || name.startsWith("dlq.");
  return (name) =>
    name === names.due || sources.named.has(name) || (!isWritten(name) && selected(name));
}
