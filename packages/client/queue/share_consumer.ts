// A plain member of a share group, like Kafka's `KafkaShareConsumer`. Unlike a queue it creates no
// topic and sets no config: the broker redelivers a released record, up to the delivery limit.

import type { Connections } from "../cluster/connections.ts";
import { decodedRecord } from "../consumer/records/decoding.ts";
import type { RecordOf } from "../consumer/records/record_batch.ts";
import { RecordEvents } from "../consumer/records/record_events.ts";
import { TopicSet } from "../consumer/topic_set.ts";
import { isRejected } from "../dispatch/rejected.ts";
import type { ConsumerHealth } from "../groups/consumer_state.ts";
import type { TopicSource } from "../serdes/topic_pattern.ts";
import { type DeliveryHandlers, QueueRun, type RunHooks } from "./queue_run.ts";
import type { QueueDelivery } from "./queue_session.ts";

export interface ShareRunOptions {
  /** Maximum number of concurrent handlers. Default: 1. */
  readonly concurrency?: number;
  readonly rack?: string | undefined;
  /** Stops the run once the running handlers have finished. */
  readonly signal: AbortSignal;
}

export class ShareConsumer {
  readonly #cluster: Connections;
  readonly #groupId: string;
  #run: QueueRun | undefined;

  constructor(cluster: Connections, groupId: string) {
    this.#cluster = cluster;
    this.#groupId = groupId;
  }

  get health(): ConsumerHealth {
    return this.#run?.health ?? "idle";
  }

  /** Returning accepts a record, `Rejected` rejects it, and another error releases it. */
  run<T extends TopicSource>(
    topics: T | readonly T[],
    handler: (record: RecordOf<T>, context: { readonly deliveryCount: number }) => unknown,
    { concurrency = 1, rack, signal }: ShareRunOptions,
  ): Promise<void> {
    const [cluster, groupId] = [this.#cluster, this.#groupId];
    const sources = new TopicSet(topics);
    const events = new RecordEvents(cluster, groupId);
    const handle = ({ record, lock: { deliveryCount } }: QueueDelivery): unknown => {
      const call = (decoded: unknown) => handler(decoded as RecordOf<T>, { deliveryCount });
      const decoded = decodedRecord(record, sources.get(record.topic) as TopicSource);
      return decoded instanceof Promise ? decoded.then(call) : call(decoded);
    };
    this.#run = new QueueRun({
      ...{ cluster, groupId, events, rack, signal, fetchesUnassigned: true },
      selection: sources.selection(),
      handlers: (hooks) => new PlainHandlers({ ...hooks, events, concurrency, handle }),
    });
    return this.#run.run();
  }
}

interface PlainHandlersOptions extends RunHooks {
  readonly events: RecordEvents;
  readonly concurrency: number;
  readonly handle: (delivery: QueueDelivery) => unknown;
}

class PlainHandlers implements DeliveryHandlers {
  readonly isStuck = false;
  readonly #options: PlainHandlersOptions;
  readonly #running = new Set<Promise<void>>();

  constructor(options: PlainHandlersOptions) {
    this.#options = options;
  }

  get capacity(): number {
    return Math.max(0, this.#options.concurrency - this.#running.size);
  }

  take(delivery: QueueDelivery): void {
    const { events, stopping, freed } = this.#options;
    delivery.lock.onEnd = (error) => error && events.lockLost(delivery.record, error);
    if (stopping.aborted) return delivery.finish("release");
    const running = this.#handle(delivery).then(() => {
      this.#running.delete(running);
      freed();
    });
    this.#running.add(running);
  }

  async drain(): Promise<void> {
    await Promise.all(this.#running);
  }

  async #handle(delivery: QueueDelivery): Promise<void> {
    try {
      await this.#options.handle(delivery);
      delivery.finish("accept");
    } catch (error) {
      delivery.finish(isRejected(error) ? "reject" : "release");
    }
  }
}
