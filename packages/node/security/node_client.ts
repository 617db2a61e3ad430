// A client that is a node: it reaches the others as the node itself does.

import { systemClock, systemRandom } from "@odradek/base";
import type { Cluster, ClusterSettings } from "@odradek/client";
import { systemGss } from "@odradek/native/gss/system";
import type { ResolvedConfig, RouteKeys } from "@odradek/metadata/configs/mod";
import { nodeRoute, type RoutePorts } from "@odradek/network";

export interface NodeClientOptions extends ClusterSettings {
  readonly route: RouteKeys;
  readonly ports: Pick<RoutePorts<ResolvedConfig>, "config" | "files" | "logger" | "transport">;
}

/** `addresses`: `host:port` each, of the kind of nodes to which the route leads. */
export async function nodeClient(
  addresses: readonly string[],
  { route, ports, ...settings }: NodeClientOptions,
): Promise<Cluster> {
  // Most nodes never need it.
  const { Cluster, parseAddresses } = await import("@odradek/client");
  const [clock, random] = [systemClock, systemRandom];
  const { transport, sasl: login } = nodeRoute(route, { ...ports, clock, random, gss: systemGss });
  const bootstrap = parseAddresses(addresses);
  return new Cluster({ ...settings, bootstrap, transport, login, clock, random });
}
