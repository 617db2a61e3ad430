// One Kafka producer for each user of the produce API. It authenticates as that user, so brokers
// apply the user's ACLs and quotas.

import { reason, type Timer } from "@odradek/base";
import type { Cluster, Producer, SaslCredentials } from "@odradek/client";
import type { AppContext } from "@odradek/http";
import { ProduceError } from "./errors.ts";

const PRODUCERS_MAX = 64;
const IDLE_MS = 60_000;
/** Well below the time after which the server closes a silent connection. */
const DELIVERY_TIMEOUT_MS = 30_000;

const CLIENT_SETTINGS = { clientId: "odradek-http", connectTimeoutMs: 3000 };
const PRODUCER_SETTINGS = {
  deliveryTimeoutMs: DELIVERY_TIMEOUT_MS,
  replicationTimeoutMs: DELIVERY_TIMEOUT_MS / 2,
  topicTimeoutMs: DELIVERY_TIMEOUT_MS / 2,
  // The topic's limit is the one that counts, and `ProduceBudget` limits the memory.
  requestBytesMax: 16 * 1024 * 1024,
};

interface UserClient {
  readonly cluster: Cluster;
  readonly producer: Producer;
  requests: number;
  idleTimer: Timer | undefined;
}

/** Disposing returns it to the pool. */
export interface BorrowedProducer extends Disposable {
  readonly cluster: Cluster;
  readonly producer: Producer;
  /** Makes later requests use a new producer, since some errors stop one permanently. */
  retire(): void;
}

export class UserProducers {
  readonly #context: Pick<AppContext, "connect" | "clock">;
  /** By credentials, least recently used first. */
  readonly #current = new Map<string, UserClient>();
  /** Includes the retired clients that still have requests. */
  readonly #all = new Set<UserClient>();

  constructor(context: Pick<AppContext, "connect" | "clock">) {
    this.#context = context;
  }

  /** Throws ProduceError if too many users have requests in progress. */
  borrow(credentials: SaslCredentials | undefined): BorrowedProducer {
    const key = JSON.stringify(credentials ?? null);
    const client = this.#current.get(key) ?? this.#open(credentials);
    this.#current.delete(key);
    this.#current.set(key, client);
    client.requests++;
    client.idleTimer?.cancel();
    const retire = (): void => {
      if (this.#current.get(key) === client) this.#current.delete(key);
    };
    const release = (): void => {
      if (--client.requests > 0) return;
      if (this.#current.get(key) !== client) return this.#close(client);
      client.idleTimer = this.#context.clock.schedule(IDLE_MS, () => {
        retire();
        this.#close(client);
      });
    };
    return {
      cluster: client.cluster,
      producer: client.producer,
      retire,
      [Symbol.dispose]: release,
    };
  }

  close(): void {
    this.#current.clear();
    for (const client of this.#all) this.#close(client);
  }

  #open(credentials: SaslCredentials | undefined): UserClient {
    if (this.#all.size >= PRODUCERS_MAX) {
      const idle = this.#current.entries().find(([, { requests }]) => requests === 0);
      if (idle === undefined) {
        const what = `${PRODUCERS_MAX} other users have requests in progress`;
        throw new ProduceError("UNAVAILABLE", `${what}, so nothing was written; retry`);
      }
      this.#current.delete(idle[0]);
      this.#close(idle[1]);
    }
    const cluster = this.#context.connect(credentials, CLIENT_SETTINGS);
    const producer = cluster.producer(PRODUCER_SETTINGS);
    const client = { cluster, producer, requests: 0, idleTimer: undefined };
    this.#all.add(client);
    return client;
  }

  #close(client: UserClient): void {
    client.idleTimer?.cancel();
    if (this.#all.delete(client)) client.cluster.destroy();
  }
}

/** Keys are hashed by the partition count, which a client caches. Throws ProduceError. */
export async function refreshPartitions(
  cluster: Cluster,
  topic: string,
  partitionCount: number,
): Promise<void> {
  const cached = cluster.view.topics.get(topic);
  if (cached === undefined || cached.partitions.length === partitionCount) return;
  cluster.invalidate();
  try {
    await cluster.refresh();
  } catch (error) {
    const what = `Cannot read the partitions of topic ${topic}: ${reason(error)}`;
    throw new ProduceError("UNAVAILABLE", `${what}. Nothing was written; retry`);
  }
}
