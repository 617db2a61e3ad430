// Recognizes partitions that were created after a member subscribed. All their records are newer
// than the subscription, so `reset: "latest"` must not skip them.

import { type TopicPartition, unlessAborted } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import { BrokerRefused } from "../../refused.ts";
import type { SubscribedTopics } from "../subscribed_topics.ts";

export class AddedPartitions {
  readonly #cluster: Connections;
  /** The partition count of each topic when the member subscribed; 0 if it did not exist. */
  readonly #counts = new Map<string, number>();
  #subscription: SubscribedTopics | undefined;

  constructor(cluster: Connections) {
    this.#cluster = cluster;
  }

  /** Called before each join. `topics` are the names that the subscription selects now. */
  async update(
    subscription: SubscribedTopics,
    topics: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const known = new Map(this.#counts);
    const isNew = subscription !== this.#subscription;
    if (isNew && topics.some((topic) => !known.has(topic))) this.#cluster.invalidate();
    const counting = topics.map(async (topic): Promise<[string, number]> => {
      // A topic that a pattern finds later was created later.
      return [topic, known.get(topic) ?? (isNew ? await this.#countOf(topic, signal) : 0)];
    });
    const counts = await unlessAborted(Promise.all(counting), signal);
    this.#counts.clear();
    for (const [topic, count] of counts) this.#counts.set(topic, count);
    this.#subscription = subscription;
  }

  has({ topic, partition }: TopicPartition): boolean {
    return partition >= (this.#counts.get(topic) ?? Number.POSITIVE_INFINITY);
  }

  #countOf(topic: string, signal: AbortSignal): Promise<number> {
    const attempt = async (): Promise<number> => {
      try {
        return (await this.#cluster.topic(topic)).partitions.length;
      } catch (error) {
        if (!(error instanceof BrokerRefused)) throw error;
        // After another error the count is unknown, and no partition counts as added.
        return error.error === "UNKNOWN_TOPIC_OR_PARTITION" ? 0 : Number.POSITIVE_INFINITY;
      }
    };
    return this.#cluster.persist(attempt, { signal, timeoutMs: Number.POSITIVE_INFINITY });
  }
}
