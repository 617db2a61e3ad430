// Requests to other brokers that are not about replication: for each broker and API one connection,
// made when it is first needed. So a request that waits long, such as WriteTxnMarkers for its
// replicas, holds up only those of its own kind.

import { type Address, type Clock, Fault, type NodeId, type Socket } from "@odradek/base";
import type { BrokerImage, ClusterImage } from "@odradek/metadata";
import {
  type NodeConfig,
  type ResolvedConfig,
  routeToBrokers,
} from "@odradek/metadata/configs/mod";
import {
  cannotReach,
  dial,
  type NodeRoute,
  nodeRoute,
  Peer,
  type RoutePorts,
} from "@odradek/network";
import type { AnyApi, RequestDraft, Response } from "@odradek/protocol/schema/mod";

/** How a broker connects to the other brokers of its cluster, also for replication. */
export function brokerRoute(
  { node, clusterId }: { readonly node: NodeConfig; readonly clusterId: string },
  ports: RoutePorts<ResolvedConfig>,
): NodeRoute {
  return {
    ...nodeRoute(routeToBrokers(node), ports),
    expectedNode: (nodeId) => ({ role: "broker", clusterId, nodeId }),
  };
}

export interface LinkRequest<A extends AnyApi> {
  /** The highest version to use; an older broker gets the highest that it supports. */
  readonly version: number;
  readonly body: RequestDraft<A>;
  /** How long the other broker may wait for replicas before it answers. */
  readonly timeoutMs: number;
}

/**
 * Ms for the way of an answer. One that is late ends the connection, and with it all requests on
 * it, though they may be about partitions that are well.
 */
const ANSWER_MS = 5000;

export interface BrokerLinks {
  /**
   * Asks another broker over the listener that brokers use among each other, or this one. Fault
   * "network" if there is no answer: then it is not known whether the request was carried out.
   */
  ask<A extends AnyApi>(nodeId: NodeId, api: A, request: LinkRequest<A>): Promise<Response<A>>;
  /** Ends all connections, and the requests that wait for an answer. */
  close(): void;
}

/** `transport` limits how long an attempt to connect may take. */
export interface ConnectedBrokersOptions extends NodeRoute {
  /** This broker. */
  readonly nodeId: NodeId;
  /** The name of the listener that brokers use among each other. */
  readonly listener: string | undefined;
  /** Finds a broker in the newest metadata. */
  readonly broker: (id: NodeId) => Pick<BrokerImage, "endpoints"> | undefined;
  readonly clock: Clock;
  /** Opens a connection of this broker to itself. Throws Fault "network" if it does not listen. */
  readonly connectSelf: () => Socket;
}

/** A connection, or an attempt to make one. */
interface Link {
  readonly nodeId: NodeId;
  readonly connecting: Promise<Peer>;
  /** Ends the attempt to connect. */
  readonly dialing: AbortController;
  /** Undefined: no broker has answered yet. */
  peer?: Peer;
}

export class ConnectedBrokers implements BrokerLinks {
  readonly #options: ConnectedBrokersOptions;
  readonly #closing = new AbortController();
  /** By node id and API key. */
  readonly #links = new Map<string, Link>();

  constructor(options: ConnectedBrokersOptions) {
    this.#options = options;
  }

  async ask<A extends AnyApi>(
    nodeId: NodeId,
    api: A,
    request: LinkRequest<A>,
  ): Promise<Response<A>> {
    const peer = await this.#connected(nodeId, api);
    return await peer.ask(api, request, { timeoutMs: request.timeoutMs + ANSWER_MS });
  }

  /**
   * Ends the requests to brokers that are fenced or unregistered. A paused or hung broker keeps its
   * connections open, so they would otherwise wait for their timeout while others already lead.
   */
  follow({ brokers }: Pick<ClusterImage, "brokers">): void {
    for (const link of this.#links.values()) {
      const { nodeId } = link;
      if (nodeId === this.#options.nodeId || brokers.get(nodeId)?.isFenced === false) continue;
      end(link, new Fault("network", `Broker ${nodeId} is fenced`));
    }
  }

  close(): void {
    const cause = new Fault("network", "This broker has closed its connections");
    this.#closing.abort(cause);
    for (const link of this.#links.values()) end(link, cause);
  }

  #connected(nodeId: NodeId, { key }: AnyApi): Promise<Peer> {
    const name = `${nodeId} ${key}`;
    const known = this.#links.get(name);
    if (known !== undefined && known.peer?.isOpen !== false) return known.connecting;
    const dialing = new AbortController();
    const link: Link = { nodeId, dialing, connecting: this.#connect(nodeId, dialing.signal) };
    this.#links.set(name, link);
    link.connecting.then(
      (peer) => (link.peer = peer),
      () => this.#links.delete(name),
    );
    return link.connecting;
  }

  async #connect(to: NodeId, signal: AbortSignal): Promise<Peer> {
    const { clock, nodeId, expectedNode, connectSelf } = this.#options;
    const clientId = `broker-${nodeId}`;
    this.#closing.signal.throwIfAborted();
    if (to === nodeId) return new Peer(connectSelf(), { clock, clientId });
    const address = this.#addressOf(to);
    if (address === undefined) {
      throw new Fault("network", `Broker ${to} has no registered inter-broker endpoint`);
    }
    try {
      const expected = expectedNode?.(to);
      return await dial(address, { ...this.#options, expected, clientId, signal });
    } catch (error) {
      throw cannotReach(address, error);
    }
  }

  #addressOf(id: NodeId): Address | undefined {
    const { broker, listener } = this.#options;
    return broker(id)?.endpoints.find(({ name }) => name === listener);
  }
}

function end({ dialing, peer }: Link, cause: Fault): void {
  dialing.abort(cause);
  if (peer?.isOpen === true) peer.destroy(cause);
}
