// The cluster that a client belongs to: the configured one, or else the first that responds. It is
// kept across a rebootstrap, so a stale DNS record cannot send records to another cluster.

import { addressText, type Clock } from "@odradek/base";
import type { ExpectedNode, WrongNode } from "@odradek/network/outgoing/identity/expected_node";
import type { ClusterTerms } from "../../options/cluster_options.ts";
import type { Link } from "../link.ts";

/** The minimum time between warnings about one address. */
const WARNING_INTERVAL_MS = 60_000;

export class ClusterIdentity {
  readonly #settings: ClusterTerms;
  readonly #clock: Clock;
  /** Monotonic ms, by address. */
  readonly #warnedMs = new Map<string, number>();
  /** Empty until it is known. */
  #clusterId: string;

  constructor(settings: ClusterTerms, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#clusterId = settings.clusterId;
  }

  /** What a connection must verify; undefined if nothing. A bootstrap address has no `nodeId`. */
  expected(nodeId?: number): ExpectedNode | undefined {
    const { clusterCheck, ofControllers } = this.#settings;
    if (this.#clusterId === "" || clusterCheck === "off") return undefined;
    if (nodeId === undefined && clusterCheck === "follow") return undefined;
    return { role: ofControllers ? "controller" : "broker", clusterId: this.#clusterId, nodeId };
  }

  /**
   * Takes the cluster id of a response. Returns whether the client has switched to another cluster,
   * and throws WrongNode if it must not.
   */
  observe({ identity, address }: Link, clusterId: string | null): boolean {
    identity.clusterId = clusterId;
    const expected = this.expected();
    if (expected !== undefined) identity.checkCluster(expected);
    const previous = this.#clusterId;
    this.#clusterId = clusterId || previous;
    if (previous === "" || previous === this.#clusterId) return false;
    const message =
      `Switching from cluster ${previous} to cluster ${clusterId} at ${addressText(address)}. ` +
      "Offsets, producer ids and transactions of the old cluster may not be valid there.";
    this.#settings.onWarning({ code: "ODRADEK_CLUSTER_CHANGED", message });
    return true;
  }

  warn({ address, message }: WrongNode): void {
    const [key, nowMs] = [addressText(address), this.#clock.monotonic()];
    if (nowMs - (this.#warnedMs.get(key) ?? -Infinity) < WARNING_INTERVAL_MS) return;
    this.#warnedMs.set(key, nowMs);
    const { clusterCheck, onWarning } = this.#settings;
    const hint = ' If the cluster was replaced, restart the client or set clusterCheck: "follow".';
    const text = `${message}.${clusterCheck === "strict" ? hint : ""}`;
    onWarning({ code: "ODRADEK_WRONG_NODE", message: text });
  }
}
