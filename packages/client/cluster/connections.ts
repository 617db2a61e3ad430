// The connections to the brokers of a cluster, and what they have told about topics and leaders.
// Producers, consumers and admin clients stand on it; any number may share one.

import {
  type Clock,
  Fault,
  type Random,
  type TopicPartition,
  type Transport,
} from "@odradek/base";
import type { NodeRoute } from "@odradek/network/outgoing/dial";
import type { ExpectedNode } from "@odradek/network/outgoing/identity/expected_node";
import type { SaslLogin } from "@odradek/network/security/sasl/client/exchange";
import { Metadata } from "@odradek/protocol/messages/metadata";
import type { AnyApi, Response } from "@odradek/protocol/schema/mod";
import { AnyNode, type Bootstrap } from "./any_node.ts";
import { ClusterIdentity } from "./identity/cluster_identity.ts";
import type { DraftFor, Link } from "./link.ts";
import { type Lane, type LaneKind, Links } from "./links.ts";
import { MetadataCache } from "./metadata_cache.ts";
import { persist } from "./persist.ts";
import { notInCluster, SlowConnections } from "./slow_connection.ts";
import {
  type ClusterView,
  type NodeView,
  type PartitionView,
  type TopicView,
  viewAfter,
} from "./view.ts";
import {
  type ClusterSettings,
  type ClusterTerms,
  clusterTerms,
} from "../options/cluster_options.ts";
import { loginOf } from "../options/credentials.ts";
import { BrokerRefused } from "../refused.ts";
import { wrongArgument } from "../settings.ts";
import { withTls } from "../tls.ts";
import { type ClientMetric, Meter } from "../telemetry/meter.ts";
import type { TracePropagator } from "../telemetry/trace_headers.ts";

export interface ClusterPorts {
  readonly transport: Pick<Transport, "connect">;
  readonly clock: Clock;
  readonly random: Random;
}

export type { ClusterSettings, ClusterTerms };

export interface ClusterOptions extends ClusterPorts, ClusterSettings {
  /** Replaces `sasl` with a prepared authenticator, such as one from a configuration file. */
  readonly login?: SaslLogin | undefined;
  /** Creates the connection to a node; see `NodeRoute.makePeer`. */
  readonly makePeer?: NodeRoute["makePeer"];
  /** The bootstrap servers, from which the client discovers the other nodes. */
  readonly bootstrap: Bootstrap;
}

const QUIET_MS = 15_000;

/** The node that a request goes to. */
export type Target =
  /** Any broker; with `ofControllers`, the active controller. */
  | "any"
  | { readonly node: number; readonly lane?: Lane }
  | { readonly leaderOf: TopicPartition; readonly lane?: Lane };

export interface CallOptions {
  /** Timeout of the call, including retries. Default: the cluster's `callTimeoutMs`. */
  readonly timeoutMs?: number;
  /** Cancels the call, which rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * The connections to a cluster and what is known of it. Producers, consumers and admin clients
 * share one; most programs get theirs from `connect`.
 */
export class Connections implements AsyncDisposable {
  readonly clock: Clock;
  readonly random: Random;
  readonly settings: ClusterTerms;
  readonly usesTls: boolean;
  /** How the nodes of the cluster are reached. */
  readonly route: NodeRoute;
  readonly propagator: TracePropagator | undefined;
  /** Where all that stands on these connections counts what it does. */
  readonly meter: Meter = new Meter();
  readonly #identity: ClusterIdentity;
  readonly #links: Links;
  readonly #anyNode: AnyNode;
  readonly #metadata: MetadataCache;
  readonly #slowConnections: SlowConnections;
  #laneCount = 0;
  #quietUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: ClusterOptions) {
    const { bootstrap, transport, clock, random, login, makePeer, ...settings } = options;
    const { tls, sasl, propagator } = settings;
    if (propagator !== undefined && typeof propagator?.inject !== "function") {
      throw wrongArgument("propagator", propagator, "{ inject(headers), within(headers, handle) }");
    }
    if (tls && tls !== true && typeof tls !== "object") {
      // The value is not shown: it may be a private key.
      const expected = `expected a boolean or an object, found ${typeof tls}`;
      throw new Fault("configuration", `Invalid tls: ${expected}`);
    }
    this.propagator = propagator;
    this.clock = clock;
    this.random = random;
    this.usesTls = Boolean(tls);
    this.settings = clusterTerms(settings);
    const identity = new ClusterIdentity(this.settings, clock);
    this.#identity = identity;
    this.route = {
      transport: tls ? withTls(transport, tls === true ? {} : tls) : transport,
      sasl: login ?? (sasl && loginOf(sasl, { clock, random, settings: this.settings })),
      makePeer,
      reportWrongNode: (error) => identity.warn(error),
    };
    this.#links = new Links({
      ...this.route,
      ...this.settings,
      ...{ clock, random, identity, meter: this.meter },
    });
    this.#metadata = new MetadataCache({
      clock,
      ageMsMax: this.settings.metadataAgeMsMax,
      idleMsMax: this.settings.metadataIdleMsMax,
      makesTopics: this.settings.autoCreateTopics,
      ask: (names, makesTopics) =>
        this.#anyNode.askMetadata(names.map((name) => ({ name })), makesTopics),
    });
    this.#slowConnections = new SlowConnections(clock, (node) => this.#isListed(node));
    this.#anyNode = new AnyNode({
      clock,
      random,
      bootstrap,
      identity,
      links: this.#links,
      ofControllers: this.settings.ofControllers,
      rebootstrapMs: this.settings.rebootstrapMs,
      nodes: () => this.view.nodes.values(),
      onRebootstrap: () => this.#metadata.distrust(),
    });
  }

  /**
   * Sends one request, in the highest version that both sides support. Throws Fault "network", and
   * BrokerRefused if the broker does not support the API or the partition has no leader. Error
   * codes within the answer are left to the caller.
   */
  async ask<A extends AnyApi>(target: Target, api: A, draft: DraftFor<A>): Promise<Response<A>> {
    return await (await this.link(target)).ask(api, draft);
  }

  /**
   * Repeats `attempt` while it fails with a retriable error, with pauses and fresh metadata. Throws
   * the last error when the time is up.
   */
  persist<T>(attempt: () => Promise<T>, { timeoutMs, signal }: CallOptions = {}): Promise<T> {
    const { clock, random, settings } = this;
    return persist({
      clock,
      random,
      backoff: settings.retryBackoff,
      timeoutMs: timeoutMs ?? settings.callTimeoutMs,
      signal,
      failed: (error) => this.noteFailure(error),
      refused: (error) => this.#tell(error),
    }, attempt);
  }

  /** Warns once for all calls that are refused at the same time. */
  #tell({ message }: BrokerRefused): void {
    const now = this.clock.monotonic();
    if (now < this.#quietUntilMs) return;
    this.#quietUntilMs = now + QUIET_MS;
    this.settings.onWarning({ code: "ODRADEK_REFUSED", message: `${message}. Still trying.` });
  }

  /** Has the metadata refreshed before its next use, if the error shows that it is outdated. */
  noteFailure(error: unknown): void {
    // The only metadata of controllers is which of them leads.
    const isWrong = this.settings.ofControllers || !(error instanceof BrokerRefused) ||
      error.invalidatesMetadata;
    if (isWrong) this.invalidate();
  }

  /** Has the metadata refreshed before its next use. */
  invalidate(): void {
    this.#metadata.invalidate();
  }

  /**
   * Invalidates the metadata if another broker reports that an unresponsive node has left the
   * cluster, or has lost a partition of these topics. Throws as `ask`.
   */
  async checkLeader(id: number, topics: readonly string[]): Promise<void> {
    const { view } = this;
    const node = view.nodes.get(id);
    if (node === undefined) return;
    // A refresh could go to that node, and all other calls would wait for it.
    const response = await this.#anyNode.askMetadata(topics.map((name) => ({ name })), false, node);
    const isListed = response.brokers.some(({ nodeId }) => nodeId === id);
    const hasLost = response.topics.some(({ name, partitions }) =>
      partitions.some(({ partitionIndex, leaderId }) =>
        leaderId !== id && view.topics.get(name ?? "")?.partitions[partitionIndex]?.leader === id
      )
    );
    if (!isListed) this.#links.current(node)?.close();
    if (!isListed || hasLost) this.invalidate();
  }

  /** An open connection to the target. Throws as `ask`. */
  async link(target: Target): Promise<Link> {
    if (target === "any") {
      return await (this.settings.ofControllers ? this.#activeLink() : this.#anyLink());
    }
    const id = "node" in target ? target.node : await this.#leaderOf(target.leaderOf);
    const address = await this.#nodeAddress(id);
    return this.#links.current(address, target.lane) ?? await this.#connect(address, target.lane);
  }

  /** Connects and authenticates to any node, without fetching metadata. Throws as `ask`. */
  async open(): Promise<void> {
    await this.#anyNode.link();
  }

  /** What a separate connection must verify. Without an id, any node of the cluster will do. */
  expectedNode(id?: number, role?: ExpectedNode["role"]): ExpectedNode | undefined {
    const expected = this.#identity.expected(id);
    return expected && { ...expected, role: role ?? expected.role };
  }

  /** Opens a lane: connections apart from all others, for requests that wait long. */
  newLane(kind: LaneKind): Lane {
    return `${kind} ${++this.#laneCount}`;
  }

  closeLane(lane: Lane): void {
    this.#links.closeLane(lane);
  }

  /** The connection to a node, if one is open. */
  currentLink(node: number, lane?: Lane): Link | undefined {
    const address = this.view.nodes.get(node);
    return address === undefined ? undefined : this.#links.current(address, lane);
  }

  /** The metadata as it is known now, without asking a broker. */
  get view(): ClusterView {
    return this.#metadata.view;
  }

  /** Marks a topic as used: `view` keeps it, and the next refresh asks for it. */
  use(topic: string): void {
    this.#metadata.use(topic);
  }

  /** Whether the metadata is neither too old nor known to be wrong. */
  get isFresh(): boolean {
    return this.#metadata.isFresh;
  }

  /** Refreshes the metadata if it is not fresh. Throws Fault "network". */
  refresh(): Promise<void> {
    return this.#metadata.refresh();
  }

  /**
   * A topic, from the metadata that is known or from a broker. Throws Fault "network", and
   * BrokerRefused if the topic does not exist.
   */
  topic(name: string): Promise<TopicView> {
    return this.#metadata.topic(name);
  }

  /** A partition, found as `topic` finds its topic. Throws BrokerRefused if there is none. */
  async partition({ topic, partition }: TopicPartition): Promise<PartitionView> {
    const found = (await this.topic(topic)).partitions[partition];
    if (found !== undefined) return found;
    const message = `Topic "${topic}" has no partition ${partition}`;
    throw new BrokerRefused("UNKNOWN_TOPIC_OR_PARTITION", message);
  }

  /** All topics, always from a broker. Throws BrokerRefused if the nodes are controllers. */
  async topics(): Promise<TopicView[]> {
    if (this.settings.ofControllers) {
      throw new BrokerRefused("UNSUPPORTED_ENDPOINT_TYPE", "Controllers do not list topics");
    }
    return [...viewAfter(this.view, await this.#anyNode.askMetadata(null)).topics.values()];
  }

  /** The live nodes. Throws Fault "network". */
  async nodes(): Promise<NodeView[]> {
    await this.#metadata.refresh();
    return [...this.view.nodes.values()];
  }

  /**
   * Figures of all producers and consumers of this cluster, for Prometheus. They are counted from
   * the first call on.
   */
  metrics(): ClientMetric[] {
    return this.meter.read(this.#links.openCount);
  }

  /** Closes all connections. Calls under way reject with Fault "network". */
  close(): void {
    this.#links.close();
  }

  /** Aborts when the connections are closed. */
  get closedSignal(): AbortSignal {
    return this.#links.closedSignal;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.resolve(this.close());
  }

  /** Learns the cluster id first, even if the application never needs metadata. */
  async #anyLink(): Promise<Link> {
    const link = await this.#anyNode.link();
    const isUnknown = link.identity.clusterId === undefined && this.settings.clusterCheck !== "off";
    if (!isUnknown || link.versionOf(Metadata) === undefined) return link;
    await this.#anyNode.askMetadata([]);
    return await this.#anyNode.link();
  }

  async #leaderOf(which: TopicPartition): Promise<number> {
    const { leader } = await this.partition(which);
    if (leader === undefined) throw new BrokerRefused("LEADER_NOT_AVAILABLE");
    return leader;
  }

  async #nodeAddress(id: number): Promise<NodeView> {
    await this.#metadata.refresh();
    const known = this.view.nodes.get(id);
    if (known !== undefined) return known;
    this.#metadata.invalidate();
    throw notInCluster(id);
  }

  #connect(address: NodeView, lane: Lane | undefined): Promise<Link> {
    return this.#slowConnections.whileListed(address, this.#links.open(address, lane));
  }

  async #isListed(node: NodeView): Promise<boolean> {
    // This bypasses the cache, because all other calls would wait for its refresh.
    const { brokers } = await this.#anyNode.askMetadata([], false, node);
    if (brokers.some(({ nodeId }) => nodeId === node.id)) return true;
    this.#metadata.invalidate();
    return false;
  }

  async #activeLink(): Promise<Link> {
    await this.#metadata.refresh();
    const address = this.view.nodes.get(this.view.controllerId);
    const none = "There is no active controller";
    if (address === undefined) throw new BrokerRefused("NOT_CONTROLLER", none);
    try {
      return await this.#links.open(address);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      const last = `${none}; the last one is not responding: ${error.message}`;
      throw new BrokerRefused("NOT_CONTROLLER", last);
    }
  }
}
