// Verifies which cluster and node a connection has reached.
//
//   peer                        cluster id             node id
//   broker with KIP-1242        ApiVersions 5          ApiVersions 5
//   older broker                Metadata               `routing_errors.ts`
//   bootstrap address           Metadata               any
//   controller                  checked by the caller  ApiVersions 5 and `routing_errors.ts`
//
// Some controllers accept ApiVersions 5 without checking the ids, so their success proves nothing.

import type { Address, Clock } from "@odradek/base";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { Vote } from "@odradek/protocol/messages/vote";
import type { Peer } from "../../peer.ts";
import { askVersions, commonVersion, IDS_SINCE, type NodeVersions } from "../node_versions.ts";
import { PeerRefused } from "../peer_refused.ts";
import { type ExpectedNode, type ReportWrongNode, WrongNode } from "./expected_node.ts";
import { RoutingErrors } from "./routing_errors.ts";

/** The first version of Metadata with a cluster id. */
const CLUSTER_ID_SINCE = 2;

export interface PeerIdentityOptions {
  readonly address: Address;
  readonly clock: Clock;
  /** The timeout of each request. */
  readonly timeoutMs: number;
  readonly reportWrongNode?: ReportWrongNode | undefined;
}

/** A check that fails closes the connection, and throws WrongNode. */
export class PeerIdentity {
  /** The peer's cluster id. Undefined until it is known; null if the peer reports none. */
  clusterId: string | null | undefined;
  readonly #peer: Peer;
  readonly #options: PeerIdentityOptions;
  /** A proxy without KIP-1242 may serve several node ids at one address. */
  readonly #passed: ExpectedNode[] = [];

  constructor(peer: Peer, options: PeerIdentityOptions) {
    this.#peer = peer;
    this.#options = options;
  }

  /** Whether the connection can be used for a node without further checks. */
  matches({ clusterId, nodeId }: ExpectedNode): boolean {
    if (nodeId === undefined && clusterId === this.clusterId) return true;
    return this.#passed.some((one) => one.nodeId === nodeId && one.clusterId === clusterId);
  }

  /** Sends ApiVersions, and runs the checks that need no authentication. */
  async handshake(expected: ExpectedNode | undefined): Promise<NodeVersions> {
    const { timeoutMs } = this.#options;
    if (expected === undefined) return await askVersions(this.#peer, timeoutMs);
    const { role, clusterId, nodeId } = expected;
    const ids = nodeId === undefined ? undefined : { clusterId, nodeId };
    const offer = await askVersions(this.#peer, timeoutMs, ids).catch((error: unknown) => {
      const isOther = error instanceof PeerRefused && error.error === "REBOOTSTRAP_REQUIRED";
      throw isOther ? this.#reject(expected, "another node responded") : error;
    });
    const [own, other] = role === "broker" ? [Metadata, Vote] : [Vote, Metadata];
    if (offer.versions.has(own.key) || !offer.versions.has(other.key)) return offer;
    throw this.#reject(expected, `that is not a ${role} listener`);
  }

  /** Runs the remaining checks, after `handshake` and authentication. */
  async complete(expected: ExpectedNode, offer: NodeVersions): Promise<void> {
    const { role, clusterId, nodeId } = expected;
    if (role === "broker" && nodeId !== undefined && acceptsIds(offer)) this.clusterId = clusterId;
    else {
      this.clusterId ??= await this.#fetchClusterId(offer);
      this.checkCluster(expected);
      if (nodeId !== undefined) this.#watchRoutingErrors(expected);
    }
    this.#passed.push(expected);
  }

  /** Checks a connection that is already in use, such as one to a bootstrap address. */
  async verify(expected: ExpectedNode, offer: NodeVersions): Promise<void> {
    if (expected.nodeId !== undefined && acceptsIds(offer)) await this.handshake(expected);
    await this.complete(expected, offer);
  }

  /** Compares `clusterId`, if it is known. */
  checkCluster(expected: ExpectedNode): void {
    if (!this.clusterId || this.clusterId === expected.clusterId) return;
    throw this.#reject(expected, `that node belongs to cluster ${this.clusterId}`);
  }

  #reject(expected: ExpectedNode, evidence: string): WrongNode {
    const error = new WrongNode(this.#options.address, expected, evidence);
    this.#peer.destroy(error);
    this.#options.reportWrongNode?.(error);
    return error;
  }

  async #fetchClusterId(offer: NodeVersions): Promise<string | null> {
    const version = commonVersion(offer, Metadata) ?? 0;
    if (version < CLUSTER_ID_SINCE) return null;
    const request = { version, body: { topics: [] } };
    return (await this.#peer.ask(Metadata, request, this.#options)).clusterId;
  }

  #watchRoutingErrors(expected: ExpectedNode): void {
    const errors = new RoutingErrors(this.#options.clock);
    this.#peer.inspectResponse = (api, response) => {
      // Metadata describes other nodes, and its responses are large.
      const error = api === Metadata ? undefined : errors.persistentIn(api.name, response);
      if (error === undefined) return;
      const evidence = `that node keeps returning ${error}`;
      if (expected.role === "broker") return void this.#reject(expected, evidence);
      // The right controller returns these errors too: without a leader, after its disk was
      // replaced, and when it validates a config. They justify a new connection, but no warning.
      this.#peer.destroy(new WrongNode(this.#options.address, expected, evidence));
    };
  }
}

function acceptsIds(offer: NodeVersions): boolean {
  return (commonVersion(offer, ApiVersions) ?? 0) >= IDS_SINCE;
}
