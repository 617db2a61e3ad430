// Keeps a fetcher at all partitions of its topics, also of those that are made while it reads.

import { sleep, type TopicPartition } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { TopicView } from "../cluster/view.ts";
import { mayRetry } from "../refused.ts";
import type { Fetcher } from "./fetcher.ts";
import type { StartOffset } from "./record.ts";
import type { SubscribedTopics } from "./subscribed_topics.ts";

export class Following {
  readonly #cluster: Connections;
  readonly #fetcher: Fetcher;
  readonly #topics: SubscribedTopics;
  readonly #known = new Map<string, readonly TopicPartition[]>();

  constructor(cluster: Connections, fetcher: Fetcher, topics: SubscribedTopics) {
    this.#cluster = cluster;
    this.#fetcher = fetcher;
    this.#topics = topics;
  }

  /** Assigns the partitions that exist. Throws Fault "network", BrokerRefused without a topic. */
  async begin(offset: StartOffset, signal: AbortSignal): Promise<void> {
    for (const name of await this.#topics.names(signal)) {
      this.#take(await this.#cluster.persist(() => this.#cluster.topic(name), { signal }), offset);
    }
  }

  /** The partitions that are assigned to the fetcher. */
  get partitions(): TopicPartition[] {
    return [...this.#known.values()].flat();
  }

  /** Looks for new partitions whenever the metadata are old, until the signal aborts. */
  async goOn(signal: AbortSignal): Promise<void> {
    const { clock, settings } = this.#cluster;
    for (;;) {
      await sleep(clock, settings.metadataAgeMsMax, signal);
      await passing(() => this.#look(signal));
    }
  }

  async #look(signal: AbortSignal): Promise<void> {
    const names = await this.#topics.names(signal);
    for (const name of this.#known.keys()) if (!names.includes(name)) this.#drop(name);
    for (const name of names) {
      // A new partition is read whole, so that its first records are not missed.
      await passing(async () => this.#take(await this.#cluster.topic(name), "earliest"));
    }
  }

  #take({ name, partitions }: TopicView, offset: StartOffset): void {
    const known = this.#known.get(name) ?? [];
    const more = partitions.slice(known.length)
      .map(({ partition }) => ({ topic: name, partition }));
    for (const which of more) this.#fetcher.assign(which, offset);
    this.#known.set(name, [...known, ...more]);
  }

  #drop(name: string): void {
    for (const which of this.#known.get(name) ?? []) this.#fetcher.unassign(which);
    this.#known.delete(name);
  }
}

/** Ignores retriable errors: the next look may succeed. */
async function passing(look: () => Promise<void>): Promise<void> {
  try {
    await look();
  } catch (error) {
    if (!mayRetry(error)) throw error;
  }
}
