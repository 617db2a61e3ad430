// A Kafka cluster as programs see it: where they get their producers, consumers and admin client.

import { Admin } from "./admin/admin.ts";
import { Connections } from "./cluster/connections.ts";
import { Consumer, type ReadOptions } from "./consumer/consumer.ts";
import type { BatchOf } from "./consumer/records/record_batch.ts";
import { GroupConsumer } from "./groups/group_consumer.ts";
import type { GroupConsumerOptions } from "./groups/options.ts";
import { Producer, type ProducerSettings } from "./producer/producer.ts";
import type { AnyTopic } from "./serdes/topic.ts";

/**
 * The connections to a cluster, shared by its producers, consumers and admin client. Most
 * applications create one with `connect`.
 */
export class Cluster extends Connections {
  #admin: Admin | undefined;

  get admin(): Admin {
    return (this.#admin ??= new Admin(this));
  }

  /**
   * Consumes batches without a group until the signal aborts or the loop exits. Throws
   * BrokerRefused if a broker rejects the fetch, Fault "corrupt" for corrupt records, and Fault
   * "configuration" for invalid options. Network failures are retried.
   */
  read<T extends AnyTopic>(
    topics: T | readonly T[],
    options?: ReadOptions,
  ): AsyncGenerator<BatchOf<T>, void, undefined> {
    return new Consumer(this).batches(topics, options);
  }

  /** Creates a producer. Close it before the cluster, so that it flushes pending records. */
  producer(settings?: ProducerSettings): Producer {
    return new Producer(this, settings);
  }

  /** Creates a group consumer, which joins its group when it starts consuming. */
  consumer(groupId: string, options: Omit<GroupConsumerOptions, "groupId"> = {}): GroupConsumer {
    return new GroupConsumer(this, { ...options, groupId });
  }
}
