// Kafka clients that act for a user of an HTTP service. They connect to a broker listener like
// any other client, so ACLs, quotas and the authorizer's log apply to them.

import { type Address, addressText, type Socket, type Transport, Unreached } from "@odradek/base";
import { Cluster } from "@odradek/client";
import type { AppContext } from "@odradek/http";
import {
  type HttpListener,
  isWildcard,
  type NodeConfig,
  nodeTls,
  type ResolvedConfig,
} from "@odradek/metadata/configs/mod";
import { type Logger, nodeRoute } from "@odradek/network";
import { ThreadTls } from "@odradek/network/security/thread_tls";
import type { Places } from "../../places.ts";
import type { NodePorts } from "../../ports.ts";

export interface UserConnectorOptions {
  readonly node: NodeConfig;
  readonly clusterId: string;
  readonly places: Places;
  readonly listener: HttpListener;
  readonly config: () => ResolvedConfig;
  readonly ports: NodePorts;
  readonly logger: Logger;
  /** Aborts when the service closes. */
  readonly signal: AbortSignal;
}

export function userConnector(options: UserConnectorOptions): AppContext["connect"] {
  const connectors = new Map<string, AppContext["connect"]>();
  return (credentials, settings) => {
    const name = listenerFor(credentials?.mechanism, options);
    const connect = connectors.getOrInsertComputed(name, () => listenerConnector(name, options));
    return connect(credentials, settings);
  };
}

/**
 * A client listener may advertise addresses that nodes cannot reach, so the inter-broker listener
 * is preferred if it authenticates the same user. Only SCRAM users are common to all listeners.
 */
export function listenerFor(
  mechanism: string | undefined,
  { node, listener, config }: Pick<UserConnectorOptions, "node" | "listener" | "config">,
): string {
  const { prefix, security } = listener;
  const interBroker = node.listeners.find(({ name }) => name === node.interBrokerListener);
  if (node.config.value(`${prefix}.security.listener`)) return security.name;
  const isEquivalent =
    interBroker?.protocol === security.protocol &&
    mechanism?.startsWith("SCRAM-") &&
    config().valueFor(interBroker.name, "sasl.enabled.mechanisms").includes(mechanism);
  return isEquivalent ? interBroker.name : security.name;
}

function listenerConnector(name: string, options: UserConnectorOptions): AppContext["connect"] {
  const { node, clusterId, places, config, ports, logger } = options;
  const { protocol } = options.listener.security;
  const { advertised, bound } = ownAddresses(places, name);
  // Behind NAT, as in a container, a node cannot reach its own advertised address.
  const direct: Pick<Transport, "connect"> = {
    connect: (address, signal) => {
      const isOwn = addressText(address) === addressText(advertised);
      if (!isOwn) return ports.transport.connect(address, signal);
      return connectLocally(ports.transport, bound, signal);
    },
  };
  const shared = nodeTls(node).find((use) => use.listener === name);
  const uses = shared ? [{ ...shared, peers: "clients", listens: false } as const] : [];
  const tls = new ThreadTls({ ...ports, uses, role: "broker", isQuiet: true, config, logger });
  if (options.signal.aborted) tls.close();
  options.signal.addEventListener("abort", () => tls.close(), { once: true });
  // The files may be damaged or rolled back by the time that the first user connects.
  void tls.loadAll();
  // Without SASL the certificate is the identity, and users must not get that of the node.
  const forUsers = { sendsCertificate: protocol !== "SSL" };
  const route = { listener: name, tls: shared?.settings, sasl: undefined };
  const { transport } = nodeRoute(route, {
    ...ports,
    transport: direct,
    config,
    logger,
    tls,
    forUsers,
  });
  const { clock, random } = ports;
  return (credentials, settings) =>
    new Cluster({
      onWarning: ({ code, message }) =>
        logger[code === "ODRADEK_WRONG_NODE" ? "warn" : "debug"](message),
      ...settings,
      ...(credentials && { sasl: credentials }),
      ...{ bootstrap: [advertised], clusterId, transport, clock, random },
    });
}

/** A wildcard listener is reached by loopback, which may have only an IPv6 address. */
async function connectLocally(
  transport: Transport,
  { host, port }: Address,
  signal: AbortSignal | undefined,
): Promise<Socket> {
  if (!isWildcard(host)) return await transport.connect({ host, port }, signal);
  try {
    return await transport.connect({ host: "127.0.0.1", port }, signal);
  } catch (error) {
    if (!(error instanceof Unreached) || error.why !== "other") throw error;
    return await transport.connect({ host: "::1", port }, signal);
  }
}

function ownAddresses(places: Places, listener: string): Record<"advertised" | "bound", Address> {
  const { address } = places.brokers.find(({ name }) => name === listener) as Places["brokers"][0];
  const local = { ...address, host: isWildcard(address.host) ? "127.0.0.1" : address.host };
  const { host, port } = places.advertised.find(({ name }) => name === listener) ?? local;
  return { bound: address, advertised: host === "" ? local : { host, port } };
}
