// The topics, groups and clients of one workload run, and their cleanup.

import { randomBytes } from "node:crypto";
import { reason, sleep } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import {
  BrokerRefused,
  Cluster,
  type GroupConsumer,
  type GroupConsumerOptions,
  type NewTopic,
  parseAddresses,
  type Producer,
  type ProducerSettings,
  unwrap,
} from "@odradek/client";
import { Meter } from "@odradek/client/telemetry/meter";
import type { ConnectedCluster } from "../../flags/connection.ts";
import type { Terminal } from "../../terminal.ts";

const DELETE_TIMEOUT_MS = 15_000;
const RETRY_BACKOFF_MS = 200;

type DeleteRequest = (names: string[]) => Promise<Map<string, true | BrokerRefused>>;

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

  /** Record batches that the cluster has acknowledged, or that were sent with acks=0. */
  get batches(): number {
    return this.#clients.reduce((sum, { meter }) => sum + meter.sentBatches, 0);
  }

  async createTopic(name: string, layout: Omit<NewTopic, "name">): Promise<void> {
    // A request that times out may still create the topic.
    this.#topics.add(name);
    const { admin } = this.#connected.cluster;
    const [outcome] = (await admin.createTopics([{ name, ...layout }])).values();
    if (outcome instanceof BrokerRefused && !outcome.isRetriable) this.#topics.delete(name);
    unwrap(outcome);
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

  consumer(groupId: string, options: Omit<GroupConsumerOptions, "groupId">): GroupConsumer {
    const consumer = this.client().consumer(groupId, options);
    this.#groups.add(groupId);
    this.#consumers.push(consumer);
    return consumer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#consumers.map((one) => one.close({ commit: false })));
    // Closing the connections first discards unsent records instead of waiting for them.
    for (const client of this.#clients) client.destroy();
    await Promise.allSettled(this.#producers.map((one) => one.close()));
    const { admin } = this.#connected.cluster;
    await Promise.all([
      this.#delete("groups", this.#groups, (names) => admin.deleteGroups(names)),
      this.#delete("topics", this.#topics, (names) => admin.deleteTopics(names)),
    ]);
  }

  /** Only warns, so that a failed cleanup hides neither the result nor an earlier error. */
  async #delete(kind: string, names: ReadonlySet<string>, request: DeleteRequest): Promise<void> {
    const { clock } = this.#connected.cluster;
    const deadlineMs = clock.monotonic() + DELETE_TIMEOUT_MS;
    let problem = `no response within ${DELETE_TIMEOUT_MS / 1000} s`;
    const deleteAll = async (): Promise<boolean> => {
      for (let left = [...names]; left.length > 0;) {
        if (clock.monotonic() >= deadlineMs) return false;
        const failures = failuresOf(await request(left));
        for (const failure of failures.values()) {
          // A group that its members have left during a rebalance is not empty until that ends.
          if (failure.error !== "NON_EMPTY_GROUP") throw failure;
          problem = reason(failure);
        }
        left = [...failures.keys()];
        if (left.length > 0) await sleep(clock, RETRY_BACKOFF_MS);
      }
      return true;
    };
    try {
      const deleting = deleteAll();
      if ((await within(clock, DELETE_TIMEOUT_MS, deleting)) && (await deleting)) return;
    } catch (error) {
      problem = reason(error);
    }
    const what = `Cannot delete the ${kind} ${this.prefix}-*: ${problem}`;
    this.#terminal.remark(`WARNING: ${what}. Delete them manually.`, "warning");
  }
}

const ALREADY_GONE: readonly string[] = ["GROUP_ID_NOT_FOUND", "UNKNOWN_TOPIC_OR_PARTITION"];

function failuresOf(outcomes: Map<string, true | BrokerRefused>): Map<string, BrokerRefused> {
  const failures = new Map<string, BrokerRefused>();
  for (const [name, outcome] of outcomes) {
    if (outcome !== true && !ALREADY_GONE.includes(outcome.error)) failures.set(name, outcome);
  }
  return failures;
}
