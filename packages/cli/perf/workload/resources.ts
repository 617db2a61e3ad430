// The topics, groups and clients of one workload run, and their cleanup.

import { randomBytes } from "node:crypto";
import { reason } from "@odradek/base";
import {
  BrokerRefused,
  Cluster,
  type GroupConsumer,
  parseAddresses,
  type Producer,
  type ProducerSettings,
  unwrap,
} from "@odradek/client";
import { Meter } from "@odradek/client/telemetry/meter";
import type { ConnectedCluster } from "../../flags/connection.ts";
import type { Terminal } from "../../terminal.ts";

/** The client's own meter counts records and bytes, but not batches. */
class BatchMeter extends Meter {
  sentBatches = 0;

  override sent(): void {
    this.sentBatches++;
  }
}

class MeteredClient extends Cluster {
  override readonly meter = new BatchMeter();
}

export class Resources implements AsyncDisposable {
  /** Begins the name of every topic and group. It is random, so cleanup affects no other run. */
  readonly prefix = `odradek-perf-${randomBytes(6).toString("hex")}`;
  readonly #connected: ConnectedCluster;
  readonly #terminal: Terminal;
  readonly #clients: MeteredClient[] = [];
  readonly #producers: Producer[] = [];
  readonly #consumers: GroupConsumer[] = [];
  readonly #topics = new Set<string>();
  readonly #groups = new Set<string>();

  constructor(connected: ConnectedCluster, terminal: Terminal) {
    this.#connected = connected;
    this.#terminal = terminal;
  }

  /** Record batches that the cluster has acknowledged. */
  get batches(): number {
    return this.#clients.reduce((sum, { meter }) => sum + meter.sentBatches, 0);
  }

  async createTopics(
    names: readonly string[],
    layout: { readonly partitions: number; readonly replicationFactor: number | undefined },
  ): Promise<void> {
    // One request each stays below the controller's limit of records per operation.
    for (const name of names) {
      // A request that times out may still create the topic.
      this.#topics.add(name);
      const [outcome] = (
        await this.#connected.cluster.admin.createTopics([{ name, ...layout }])
      ).values();
      if (outcome instanceof BrokerRefused && !outcome.isRetriable) this.#topics.delete(name);
      unwrap(outcome);
    }
  }

  /** A client with its own connections, as a separate application would have. */
  client(): Cluster {
    const { cluster, servers } = this.#connected;
    const { settings, route, clock, random } = cluster;
    // The route carries TLS and SASL, so a password is prompted for only once.
    const security = { transport: route.transport, login: route.sasl };
    const bootstrap = parseAddresses(servers);
    const client = new MeteredClient({ ...settings, ...security, bootstrap, clock, random });
    this.#clients.push(client);
    return client;
  }

  producer(settings: ProducerSettings): Producer {
    const producer = this.client().producer(settings);
    this.#producers.push(producer);
    return producer;
  }

  consumer(groupId: string): GroupConsumer {
    const consumer = this.client().consumer(groupId);
    this.#groups.add(groupId);
    this.#consumers.push(consumer);
    return consumer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#consumers.map((one) => one.close({ commit: false })));
    // Closing the connections first discards unsent records instead of waiting for them.
    for (const client of this.#clients) client.close();
    await Promise.allSettled(this.#producers.map((one) => one.close()));
    const { admin } = this.#connected.cluster;
    await this.#delete("groups", this.#groups, (names) => admin.deleteGroups(names));
    await this.#delete("topics", this.#topics, (names) => admin.deleteTopics(names));
  }

  /** Only warns, so that a failed cleanup hides neither the result nor an earlier error. */
  async #delete(
    kind: string,
    names: ReadonlySet<string>,
    request: (names: string[]) => Promise<Map<string, true | BrokerRefused>>,
  ): Promise<void> {
    if (names.size === 0) return;
    try {
      for (const outcome of (await request([...names])).values()) {
        if (outcome !== true && !ALREADY_GONE.includes(outcome.error)) throw outcome;
      }
    } catch (error) {
      const what = `Cannot delete the ${kind} ${this.prefix}-*: ${reason(error)}`;
      this.#terminal.remark(`WARNING: ${what}. Delete them manually.`, "warning");
    }
  }
}

const ALREADY_GONE: readonly string[] = ["GROUP_ID_NOT_FOUND", "UNKNOWN_TOPIC_OR_PARTITION"];
