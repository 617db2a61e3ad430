// Where this process has reached each broker. Only of such a place it can tell later that nobody is
// there any more: an address may be meant for clients elsewhere, lie behind a firewall, or be that
// of another node here, while the broker is well. So each controller, also one that is not active
// yet, connects once to every broker that registers.

import {
  type Address,
  type Clock,
  Fault,
  type NodeId,
  sleep,
  type Transport,
} from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { VERSION } from "@odradek/base/version";
import {
  type BrokerImage,
  type ClusterImage,
  CONFIG_RESOURCE,
  type EndpointImage,
} from "@odradek/metadata";
import { dialBare, type Peer } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { DescribeCluster } from "@odradek/protocol/messages/describe_cluster";
import { DescribeConfigs } from "@odradek/protocol/messages/describe_configs";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { SessionKey } from "./broker_sessions.ts";

export interface BrokerPlacesOptions {
  readonly image: () => ClusterImage;
  readonly clusterId: string;
  /** On which brokers speak to each other, as far as this node knows. */
  readonly listener: string | undefined;
  readonly transport: Pick<Transport, "connect">;
  /** Connects by TLS. Absent: brokers behind it cannot be asked who they are. */
  readonly secure?: Pick<Transport, "connect"> | undefined;
  readonly clock: Clock;
}

export interface BrokerPlace {
  /** As the broker advertises it. */
  readonly address: Address;
  /** The host's own address when the broker was reached there. */
  readonly host: string;
}

interface Sought {
  readonly epoch: number;
  place: BrokerPlace | undefined;
}

/** Security protocols by their numbers in registrations. */
const PLAINTEXT = 0;
const SECURE = [1, 3];
/** The version of ApiVersions that names the node that is meant. */
const IDENTITY_SINCE = 5;
/** For a connection, and for an answer. */
const TIMEOUT_MS = 3000;
/** A broker opens its ports when it is unfenced. */
const FIRST_PAUSE_MS = 50;
/** Between attempts at a broker that cannot be reached from here. */
const PAUSE_MS_MAX = 60_000;

export class BrokerPlaces {
  readonly #options: BrokerPlacesOptions;
  readonly #stopping = new AbortController();
  readonly #sought = new Map<NodeId, Sought>();
  #seen: ClusterImage["brokers"] | undefined;

  constructor(options: BrokerPlacesOptions) {
    this.#options = options;
  }

  /** Undefined: a registration was not reached yet, or never can be. */
  of({ id, epoch }: SessionKey): BrokerPlace | undefined {
    const sought = this.#sought.get(id);
    return sought?.epoch === epoch ? sought.place : undefined;
  }

  /** The metadata may tell of other brokers. */
  look(): void {
    const { brokers } = this.#options.image();
    if (brokers === this.#seen || this.#stopping.signal.aborted) return;
    this.#seen = brokers;
    for (const [id, { epoch, place }] of this.#sought) {
      const broker = brokers.get(id);
      const isOver = broker?.epoch !== epoch || (broker.isFenced && place === undefined);
      if (isOver) this.#sought.delete(id);
    }
    for (const broker of brokers.values()) {
      if (broker.isFenced || this.#sought.has(broker.id)) continue;
      const sought = { epoch: broker.epoch, place: undefined };
      this.#sought.set(broker.id, sought);
      void this.#seek(broker, sought);
    }
  }

  stop(): void {
    this.#stopping.abort(new Fault("in use", "The node is stopping"));
  }

  async #seek(broker: BrokerImage, sought: Sought): Promise<void> {
    const { signal } = this.#stopping;
    for (let retries = 0; sought.place === undefined; retries++) {
      const backoffMs = exponentialBackoff(retries, FIRST_PAUSE_MS, PAUSE_MS_MAX);
      await sleep(this.#options.clock, backoffMs, signal).catch(() => undefined);
      if (signal.aborted || this.#sought.get(broker.id) !== sought) return;
      sought.place = await this.#find(broker);
    }
  }

  /** The first of its addresses where it is. */
  async #find({ id, endpoints }: BrokerImage): Promise<BrokerPlace | undefined> {
    const isOwn = ({ name }: EndpointImage): boolean => name === this.#options.listener;
    for (const one of [...endpoints].sort((a, b) => +isOwn(b) - +isOwn(a))) {
      const { host, port } = one;
      try {
        const found = await this.#reach(id, one);
        if (found !== undefined) return { address: { host, port }, host: found };
      } catch (error) {
        if (!(error instanceof Fault || error instanceof Malformed)) throw error;
      }
    }
    return undefined;
  }

  /** The host's address; undefined: somebody else is there. Fault "network". */
  async #reach(id: NodeId, { host, port, securityProtocol }: EndpointImage) {
    const { secure, clock } = this.#options;
    const transport = SECURE.includes(securityProtocol) ? secure : this.#options.transport;
    if (transport === undefined) return undefined;
    const terms = { connectTimeoutMs: TIMEOUT_MS, timeoutMs: TIMEOUT_MS };
    const { signal } = this.#stopping;
    const dialing = { transport, clock, clientId: "controller", signal, ...terms };
    const peer = await dialBare({ host, port }, dialing);
    try {
      const isThere = securityProtocol === PLAINTEXT
        ? await this.#isBroker(peer, id)
        : await this.#callsItself(peer, id);
      return isThere ? peer.remote.host : undefined;
    } finally {
      peer.close();
    }
  }

  async #isBroker(peer: Peer, id: NodeId): Promise<boolean> {
    const terms = { timeoutMs: TIMEOUT_MS };
    const cluster = await peer.ask(DescribeCluster, { version: 0, body: {} as never }, terms);
    if (cluster.clusterId !== this.#options.clusterId) return false;
    // Nobody says who he is, but a broker tells no settings of another.
    const resource = { resourceType: CONFIG_RESOURCE.broker, resourceName: `${id}` };
    const body = { resources: [{ ...resource, configurationKeys: ["node.id"] }] };
    const { results } = await peer.ask(DescribeConfigs, { version: 1, body }, terms);
    // With an authorizer this anonymous connection may lack DescribeConfigs.
    const isDenied = results[0]?.errorCode === errors.CLUSTER_AUTHORIZATION_FAILED.code;
    return isDenied ? await this.#callsItself(peer, id) : results[0]?.errorCode === 0;
  }

  /** Needs no login: a broker says before it whether it is the one that is meant (KIP-1242). */
  async #callsItself(peer: Peer, nodeId: NodeId): Promise<boolean> {
    const { clusterId } = this.#options;
    const software = { clientSoftwareName: "odradek", clientSoftwareVersion: VERSION };
    const request = { version: IDENTITY_SINCE, body: { ...software, clusterId, nodeId } };
    const answer = await peer.ask(ApiVersions, request, { timeoutMs: TIMEOUT_MS });
    return answer.errorCode === 0;
  }
}
