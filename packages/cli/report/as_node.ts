// A client that is the node of this machine: it finds the cluster, and logs in, as the
// configuration of that node says. So a report needs nothing else in a node's container.

import { addressText, Fault } from "@odradek/base";
import type { Cluster, ClusterSettings } from "@odradek/client";
import {
  type NodeConfig,
  readNodeConfig,
  routeToBrokers,
  routeToControllers,
} from "@odradek/metadata/configs/mod";
import { systemPorts } from "@odradek/node/ports";
import { nodeClient } from "@odradek/node/security/node_client";
import { readSources } from "../flags/node_sources.ts";

export interface NodeLogin {
  readonly cluster: Cluster;
  /** `host:port` of the node's own listener for other nodes. */
  readonly servers: string;
}

/** Logs nothing: what fails is thrown. */
const LOGGER = {
  error: () => undefined,
  warn: () => undefined,
  info: () => undefined,
  debug: () => undefined,
  trace: () => undefined,
};

/** `properties`: undefined: those with which `odradek start` would start here. */
export async function loginAsNode(
  properties: string | undefined,
  settings: ClusterSettings,
): Promise<NodeLogin> {
  const { node } = readNodeConfig(await readSources(properties, []));
  const { isBroker, route } = node.roles.broker
    ? { isBroker: true, route: routeToBrokers(node) }
    : { isBroker: false, route: routeToControllers(node) };
  const servers = ownAddress(node, route.listener);
  const { transport, files } = systemPorts();
  const ports = { transport, files, logger: LOGGER, config: () => node.config };
  const terms = { ...settings, ofControllers: !isBroker };
  return { cluster: await nodeClient([servers], { route, ports, ...terms }), servers };
}

/** As others know it, since certificates name that. */
function ownAddress({ advertised, listeners }: NodeConfig, name: string): string {
  const bound = listeners.find((one) => one.name === name);
  const known = advertised.find((one) => one.name === name) ?? bound;
  if (known === undefined) {
    throw new Fault("configuration", `The node has no inter-node listener ${name}`);
  }
  return addressText({ host: known.host || "localhost", port: known.port });
}
