// What a producer, consumer or admin client has of its own: connections, logger, events, and how
// often it tries again.

import { type Address, type Socket, systemClock, systemRandom } from "@odradek/base";
import { Cluster, type ClusterPorts } from "@odradek/client/internal";
import type { PeerOptions } from "@odradek/network/peer";
import { KafkaJSError } from "../errors/errors.ts";
import { kafkajsErrorOf } from "../errors/kafkajs_error_of.ts";
import { createEvents, type Events } from "../events/events.ts";
import { NETWORK_EVENTS, type Part } from "../events/names.ts";
import type { KafkaConfig, RetryOptions } from "../types/kafka.ts";
import type { Logger } from "../types/logging.ts";
import { brokerAddresses } from "./brokers.ts";
import { ObservedPeer } from "./observed_peer.ts";
import {
  type RetriedAction,
  type RetryPorts,
  retrying,
  type RetryTerms,
  retryTerms,
  retryTimeMs,
} from "./retrying.ts";
import { loginOf } from "./sasl.ts";
import type { GroupCommits } from "./group_commits.ts";
import { transportOf } from "./transport.ts";

export interface KafkaSession {
  /** Made by `connect`, closed by `disconnect`. Throws KafkaJSError while there is none. */
  readonly cluster: Cluster;
  readonly isConnected: boolean;
  /**
   * Resolves when a broker has answered; at once if one has before. Throws errors of kafkajs:
   * KafkaJSNumberOfRetriesExceeded if none can be reached, KafkaJSSASLAuthenticationError.
   */
  connect(): Promise<void>;
  disconnect(): Promise<void>;
  /** Those of the part over those of `Kafka` over the defaults. */
  readonly retry: RetryTerms;
  /** Repeats what fails, as `retry` says. Throws errors of kafkajs. */
  retrying<T>(attempt: RetriedAction<T>): Promise<T>;
  readonly logger: Logger;
  /** Those of the network are emitted here. */
  readonly events: Events;
  readonly ports: RetryPorts;
  /** Shared by all that come from the same `Kafka`. */
  readonly groupCommits: GroupCommits;
}

export interface KafkaSessionOptions {
  readonly part: Part;
  readonly logger: Logger;
  readonly groupCommits: GroupCommits;
  readonly retry?: RetryOptions | undefined;
  readonly metadataMaxAge?: number | undefined;
  /** Default: true. */
  readonly allowAutoTopicCreation?: boolean | undefined;
  readonly maxInFlightRequests?: number | undefined;
}

const CONNECTION_TIMEOUT_MS = 1000;
const LOGIN_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 30_000;
const RECONNECT_MS = 20;
/**
 * The client tries as long as kafkajs does, but more often: who waits half a minute for the next
 * try does not notice that the brokers are back.
 */
const RETRY_MS = { first: 100, most: 1000 };

/** `ports`: a simulation has its own. */
export function openSession(
  config: KafkaConfig,
  options: KafkaSessionOptions,
  ports: Partial<ClusterPorts> = {},
): KafkaSession {
  return new OwnSession(config, options, ports);
}

class OwnSession implements KafkaSession {
  readonly retry: RetryTerms;
  readonly logger: Logger;
  readonly events: Events = createEvents();
  readonly ports: ClusterPorts;
  readonly groupCommits: GroupCommits;
  readonly #config: KafkaConfig;
  readonly #options: KafkaSessionOptions;
  readonly #connectionLogger: Logger;
  #cluster: Cluster | undefined;
  #connecting: Promise<void> | undefined;
  /** Aborts when the program disconnects. */
  #disconnecting = new AbortController();

  constructor(config: KafkaConfig, options: KafkaSessionOptions, ports: Partial<ClusterPorts>) {
    const transport = ports.transport ?? transportOf(config);
    this.ports = { clock: systemClock, random: systemRandom, ...ports, transport };
    this.#config = config;
    this.#options = options;
    this.logger = options.logger;
    this.groupCommits = options.groupCommits;
    this.#connectionLogger = options.logger.namespace("Connection");
    this.retry = retryTerms(config.retry, options.retry);
  }

  get cluster(): Cluster {
    if (this.#cluster !== undefined) return this.#cluster;
    throw this.#disconnected();
  }

  #disconnected(): KafkaJSError {
    return new KafkaJSError(`The ${this.#options.part} is disconnected`);
  }

  get isConnected(): boolean {
    return this.#cluster !== undefined && this.#connecting === undefined;
  }

  async connect(): Promise<void> {
    if (this.isConnected) return;
    const connecting = (this.#connecting ??= this.#connect(this.#disconnecting.signal));
    try {
      await connecting;
    } finally {
      if (this.#connecting === connecting) this.#connecting = undefined;
    }
  }

  async disconnect(): Promise<void> {
    const cluster = this.#cluster;
    this.#cluster = undefined;
    // What connects meanwhile would else stay open, and keep the process from ending.
    this.#disconnecting.abort();
    this.#disconnecting = new AbortController();
    this.#connecting = undefined;
    await Promise.resolve(cluster?.close());
  }

  retrying<T>(attempt: RetriedAction<T>): Promise<T> {
    return retrying(this.retry, this.ports, attempt);
  }

  async #connect(disconnecting: AbortSignal): Promise<void> {
    const cluster = await this.#open();
    if (disconnecting.aborted) {
      cluster.close();
      throw this.#disconnected();
    }
    this.#cluster = cluster;
    try {
      await this.retrying(async (retryCount, retryTime) => {
        await cluster.open().catch((thrown: unknown) => {
          const { message } = kafkajsErrorOf(thrown);
          this.#connectionLogger.error(message, { retryCount, retryTime });
          throw thrown;
        });
      });
    } catch (error) {
      if (this.#cluster === cluster) this.#cluster = undefined;
      cluster.close();
      throw error;
    }
  }

  async #open(): Promise<Cluster> {
    const { clientId = "kafkajs", connectionTimeout = CONNECTION_TIMEOUT_MS } = this.#config;
    const { requestTimeout = REQUEST_TIMEOUT_MS, enforceRequestTimeout = true } = this.#config;
    const { metadataMaxAge = 300_000, allowAutoTopicCreation = true } = this.#options;
    const { initialRetryTime, maxRetryTime } = this.retry;
    const { brokers, sasl, clusterCheck = "strict" } = this.#config;
    // The first look shows what is wrong with them.
    const addresses = await brokerAddresses(brokers);
    return new Cluster({
      ...this.ports,
      login: sasl && loginOf(sasl, { random: this.ports.random, logger: this.logger }),
      makePeer: (socket, peer, address) => this.#observe(socket, peer, address),
      bootstrap: typeof brokers === "function" ? () => brokerAddresses(brokers) : addresses,
      clientId,
      clusterCheck,
      connectTimeoutMs: connectionTimeout,
      connectTimeoutMsMax: connectionTimeout,
      requestTimeoutMs: enforceRequestTimeout ? requestTimeout : Number.POSITIVE_INFINITY,
      callTimeoutMs: retryTimeMs(this.retry),
      retryBackoff: {
        initialMs: Math.min(initialRetryTime, RETRY_MS.first),
        maxMs: Math.min(maxRetryTime, RETRY_MS.most),
      },
      reconnectBackoff: { initialMs: RECONNECT_MS, maxMs: RETRY_MS.most },
      metadataAgeMsMax: metadataMaxAge,
      autoCreateTopics: allowAutoTopicCreation,
      onWarning: ({ code, message }) => this.#connectionLogger.warn(message, { code }),
    });
  }

  #observe(socket: Socket, peer: PeerOptions, address: Address): ObservedPeer {
    const { events } = this;
    const { maxInFlightRequests, part } = this.#options;
    const { requestTimeout = REQUEST_TIMEOUT_MS } = this.#config;
    const { authenticationTimeout = Math.min(LOGIN_TIMEOUT_MS, requestTimeout) } = this.#config;
    return new ObservedPeer(socket, peer, {
      address,
      events,
      names: NETWORK_EVENTS[part],
      maxInFlightRequests,
      loginTimeoutMs: authenticationTimeout,
    });
  }
}
