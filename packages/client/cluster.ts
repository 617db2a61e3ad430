// A Kafka cluster as programs see it: where they get their producers, consumers and admin client.

import { within } from "@odradek/base/async/deadline";
import { Admin } from "./admin/admin.ts";
import {
  ADOPT,
  Adopted,
  type Closable,
  type CloseOptions,
  closeTimeoutMs,
} from "./cluster/adopted.ts";
import { Connections } from "./cluster/connections.ts";
import { Consumer, type ReadOptions } from "./consumer/consumer.ts";
import type { BatchOf } from "./consumer/records/record_batch.ts";
import { abandonHandlers } from "./dispatch/drain.ts";
import { GroupConsumer } from "./groups/group_consumer.ts";
import type { GroupConsumerOptions } from "./groups/options.ts";
import type { ProcessorOptions } from "./processor/options.ts";
import { Processor } from "./processor/processor.ts";
import { Producer, type ProducerSettings } from "./producer/producer.ts";
import type { QueueOptions } from "./queue/options.ts";
import { Queue } from "./queue/queue.ts";
import type { Topic } from "./serdes/topic.ts";
import type { TopicSource } from "./serdes/topic_pattern.ts";
import { DURATION_MS_MAX } from "./settings.ts";
import type { TableOptions } from "./table/options.ts";
import { TopicTable } from "./table/table.ts";

/** Less than the 30 s that Kubernetes grants a terminating pod by default. */
const CLOSE_TIMEOUT_MS = 25_000;
/** The part of the timeout that is reserved for committing and leaving: a fifth, up to this. */
const LEAVE_MS_MAX = 2000;

/**
 * The connections to a cluster, shared by its producers, consumers and admin client. Most
 * applications create one with `connect`.
 */
export class Cluster extends Connections {
  readonly #adopted = new Adopted();
  #admin: Admin | undefined;
  #closing: Promise<void> | undefined;

  get admin(): Admin {
    return (this.#admin ??= new Admin(this));
  }

  /**
   * Consumes batches without a group until the signal aborts or the loop exits. Throws
   * BrokerRefused if a broker rejects the fetch, Fault "corrupt" for corrupt records, and Fault
   * "configuration" for invalid options. Network failures are retried.
   */
  read<T extends TopicSource>(
    topics: T | readonly T[],
    options?: ReadOptions,
  ): AsyncGenerator<BatchOf<T>, void, undefined> {
    return new Consumer(this).batches(topics, options);
  }

  /** Creates a producer. */
  producer(settings?: ProducerSettings): Producer {
    return this.#adopted.add(new Producer(this, settings), "producers");
  }

  /** Creates a group consumer, which joins its group when it starts consuming. */
  consumer(groupId: string, options: Omit<GroupConsumerOptions, "groupId"> = {}): GroupConsumer {
    return this.#adopted.add(new GroupConsumer(this, { ...options, groupId }), "consumers");
  }

  /** Creates a member of a group that consumes, transforms and produces exactly once. */
  processor(groupId: string, options?: ProcessorOptions): Processor {
    return this.#adopted.add(new Processor(this, groupId, options), "consumers");
  }

  [ADOPT](consumer: Closable): void {
    this.#adopted.add(consumer, "consumers");
  }

  /** Creates a worker of a work queue. `name` is the id of its share group. */
  queue(name: string, options?: QueueOptions): Queue {
    return this.#adopted.add(new Queue(this, name, options), "consumers");
  }

  /**
   * Loads a compacted topic into a map that follows it, and resolves when it has caught up. Throws
   * like `read`, RecordError for an undecodable record, and Fault "network" if the load stalls.
   */
  async table<K, V>(
    topic: Topic<K, V, unknown, unknown>,
    options?: TableOptions<K, V>,
  ): Promise<TopicTable<K, V>> {
    // Like producers, tables are needed until the last handler has returned.
    return await TopicTable.loaded(
      this.#adopted.add(new TopicTable(this, topic as Topic<K, V>, options), "producers"),
    );
  }

  /**
   * Closes this object's consumers, processors and queues, then its producers and tables, then the
   * connections. Shortly before `timeoutMs` (default: 25 s) it aborts the signals of the handlers
   * that are still running; at the timeout it closes the connections anyway. Either causes a
   * warning. Every call returns the same promise.
   */
  override close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = closeTimeoutMs(options, CLOSE_TIMEOUT_MS);
    this.#closing ??= this.#close(timeoutMs);
    return this.#closing;
  }

  /**
   * Closes the connections immediately. Nothing is flushed or committed, the signals of handlers
   * abort, and calls in progress reject with Fault "network".
   */
  destroy(): void {
    this.#closing ??= Promise.resolve();
    super.close();
    abandonHandlers(this);
  }

  async #close(timeoutMs: number): Promise<void> {
    const isInTime = this.#adopted.isEmpty || (await this.#closeAdopted(timeoutMs));
    super.close();
    abandonHandlers(this);
    if (isInTime) return;
    const what = `Consumers or producers did not close within ${timeoutMs} ms`;
    const message = `${what}: pending records fail, and uncommitted records will be redelivered`;
    this.settings.onWarning({ code: "ODRADEK_CLOSE_TIMEOUT", message });
  }

  /** Resolves with false if any work was abandoned. */
  async #closeAdopted(timeoutMs: number): Promise<boolean> {
    const closing = this.#adopted.close();
    const leaveMs = timeoutMs < DURATION_MS_MAX ? Math.min(LEAVE_MS_MAX, timeoutMs / 5) : 0;
    if (await within(this.clock, timeoutMs - leaveMs, closing)) return true;
    const hadHandlers = abandonHandlers(this);
    return (await within(this.clock, leaveMs, closing)) && !hadHandlers;
  }
}
