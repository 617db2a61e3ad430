// Checks that the brokers and an active controller respond. Metadata cannot show that: a dead
// broker is listed as live until it is fenced, and without a quorum it never is.

import { type Address, addressText, Fault, METADATA_TOPIC } from "@odradek/base";
import type { Cluster, DescribedNode } from "@odradek/client";
import { Link, type LinkOptions } from "@odradek/client/cluster/link";
import { BrokerRefused, throwIfRefused } from "@odradek/client/refused";
import { DescribeQuorum } from "@odradek/protocol/messages/describe_quorum";
import { accessAt } from "./access.ts";
import {
  ISOLATED_BROKER,
  NO_QUORUM,
  QUORUM_DENIED,
  type Unknown,
  unresponsiveBroker,
} from "./unknown.ts";

/** The time after which a broker or the active controller counts as unreachable. */
export const RESPONSE_TIMEOUT_MS = 5000;

/** A connection that no other request can delay. The caller closes it. */
export function openOwnLink(
  { route, clock, settings }: Cluster,
  address: Address,
  options: Partial<LinkOptions>,
): Promise<Link> {
  const { clientId, connectTimeoutMs, requestTimeoutMs } = settings;
  const defaults = { ...route, clock, clientId, connectTimeoutMs, requestTimeoutMs };
  return Link.open(address, { ...defaults, ...options });
}

/** Throws Fault or BrokerRefused unless the broker reaches an active controller. */
export async function checkQuorum(link: Link): Promise<void> {
  const topics = [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
  const response = await link.ask(DescribeQuorum, { topics });
  throwIfRefused(response.errorCode, response.errorMessage);
  const quorum = response.topics[0]?.partitions[0];
  throwIfRefused(quorum?.errorCode ?? 0, quorum?.errorMessage ?? null);
  if ((quorum?.leaderId ?? -1) < 0) throw new Fault("network", "no controller is the leader");
}

/** A controller can deny what the broker allows, since each node has its own `super.users`. */
export async function quorumAt(link: Link): Promise<"active" | "denied" | "lost"> {
  try {
    await checkQuorum(link);
    return "active";
  } catch (error) {
    unlessFailed(error);
    const isDenied =
      error instanceof BrokerRefused && error.error === "CLUSTER_AUTHORIZATION_FAILED";
    return isDenied ? "denied" : "lost";
  }
}

/** Keeps one connection to each broker between readings, which must not overlap. */
export class ReachabilityProbe implements Disposable {
  readonly #cluster: Cluster;
  /** By node id and address. */
  readonly #links = new Map<string, Link>();
  readonly #disposed = new AbortController();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    const { signal } = this.#disposed;
    cluster.closedSignal.addEventListener("abort", () => this[Symbol.dispose](), { signal });
  }

  /** Needs no permission. A fenced broker is known to be down, and is not part of the result. */
  async read(nodes: readonly DescribedNode[]): Promise<Unknown[]> {
    for (const [key, link] of this.#links) if (!link.isOpen) this.#links.delete(key);
    const unfenced = nodes.filter(({ isFenced }) => !isFenced).sort((a, b) => a.id - b.id);
    const probes = await Promise.all(unfenced.map((node) => this.#probe(node).catch(unlessFailed)));
    const silent = unfenced.filter((_, i) => !probes[i]).map(({ id }) => unresponsiveBroker(id));
    const [first, second] = probes.filter((probe) => probe !== undefined);
    // A cluster that uses ZooKeeper has no quorum.
    if (first?.link.versionOf(DescribeQuorum) === undefined) return silent;
    if (!first.may("Describe")) return [...silent, QUORUM_DENIED];
    // One broker may be cut off from a healthy quorum.
    const links = second === undefined ? [first.link] : [first.link, second.link];
    const states = await Promise.all(links.map(quorumAt));
    if (states.includes("denied")) return [...silent, QUORUM_DENIED];
    if (!states.includes("active")) return [NO_QUORUM, ...silent];
    return states.includes("lost") ? [ISOLATED_BROKER, ...silent] : silent;
  }

  [Symbol.dispose](): void {
    this.#disposed.abort();
    for (const link of this.#links.values()) link.close();
  }

  async #probe(node: DescribedNode) {
    const key = `${node.id} ${addressText(node)}`;
    const link =
      this.#links.get(key) ??
      (await openOwnLink(this.#cluster, node, {
        expected: this.#cluster.expectedNode(node.id),
        connectTimeoutMs: RESPONSE_TIMEOUT_MS,
        requestTimeoutMs: RESPONSE_TIMEOUT_MS,
      }));
    this.#links.set(key, link);
    if (this.#disposed.signal.aborted) link.close();
    return { link, may: await accessAt(link) };
  }
}

/** Turns the failure of a request into undefined, and rethrows a bug. */
export function unlessFailed(error: unknown): undefined {
  if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
  return undefined;
}
