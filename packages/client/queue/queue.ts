// A work queue: a worker in a share group (KIP-932). Any number of workers take records from the
// same partitions, and acknowledge each record by itself.

import { Fault } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { decodedRecord } from "../consumer/records/decoding.ts";
import type { RecordOf } from "../consumer/records/record_batch.ts";
import { RecordEvents } from "../consumer/records/record_events.ts";
import { TopicSet } from "../consumer/topic_set.ts";
import type { ConsumerHealth } from "../groups/consumer_state.ts";
import type { TopicSource } from "../serdes/topic_pattern.ts";
import { wrongArgument } from "../settings.ts";
import { tracedHandler } from "../telemetry/traced_handler.ts";
import type { QueueContext } from "./worker/queue_task.ts";
import {
  drainTimeoutOf,
  type QueueCloseOptions,
  type QueueOptions,
  type QueueRunOptions,
  queueRunSettings,
  queueSettings,
} from "./options.ts";
import { QueueRun } from "./queue_run.ts";

/** A worker of a share group. It is a member for the duration of `run`. */
export class Queue implements AsyncDisposable {
  readonly #cluster: Connections;
  readonly #groupId: string;
  readonly #options: QueueOptions;
  readonly #closing = new AbortController();
  #closed: Promise<void> | undefined;
  #run: QueueRun | undefined;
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
   * Calls the handler for each record that this worker acquires, up to `concurrency` at a time and
   * in no particular order. Returning accepts the record, throwing releases it for another
   * delivery, and throwing `Rejected` rejects it. Resolves when the signal aborts or the queue is
   * closed, after the handlers have finished and their records are acknowledged.
   *
   * Throws BrokerRefused if the cluster has no share groups or rejects the client, Fault "corrupt"
   * for corrupt records, Fault "configuration" for invalid arguments, and RecordError if a dead
   * letter cannot be written. Network failures and unavailable serdes are retried.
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
    if (this.#run !== undefined) {
      const remedy = "create another one, or pass all topics to one run";
      throw new Fault("configuration", `Queue "${groupId}" is already running: ${remedy}`);
    }
    const closing = this.#closing.signal;
    this.#run = new QueueRun({
      ...settings,
      ...{ cluster, groupId, events: new RecordEvents(cluster, groupId) },
      rack: this.#options.rack,
      fetchesUnassigned: this.#options.partitions !== "assigned",
      readsCommitted: this.#options.isolationLevel !== "group",
      onAcknowledgement: this.#options.onAcknowledgement,
      serdes: sources.serdes,
      selection: sources.selection(settings.deadLetters),
      signal: options.signal ? AbortSignal.any([options.signal, closing]) : closing,
      decode: (record) => decodedRecord(record, sources.get(record.topic) as TopicSource),
      handle: tracedHandler(cluster, groupId, handler),
    });
    this.#hasFailed = false;
    this.#running = this.#run.run();
    try {
      await this.#running;
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    } finally {
      this.#run = undefined;
    }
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

  async #close(drainTimeoutMs: number | undefined): Promise<void> {
    this.#closing.abort();
    if (drainTimeoutMs !== undefined) this.#run?.limitDrain(drainTimeoutMs);
    // The caller of `run` gets its error.
    await this.#running?.catch(() => undefined);
  }
}
