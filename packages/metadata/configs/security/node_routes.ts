// How a node reaches others of its cluster: on the listener that is for nodes, and as whom that
// listener's own settings say (KIP-103). So a node is the same one at both ends of its connections.

import { refuseKeys } from "../node/refuse.ts";
import type { NodeConfig } from "../node_config.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { readIdentity, type SaslIdentity } from "./identity.ts";
import { isSaslMechanism, jaasSource, readJaas, valueFor } from "./sasl.ts";
import { readTls, type TlsKeys } from "./tls.ts";

/** In the form of `nodeRoute` in the network package. */
export interface RouteKeys {
  /** The name of the listener that is connected to. */
  readonly listener: string;
  /** Undefined: there is no TLS. */
  readonly tls: ((config: ResolvedConfig) => TlsKeys) | undefined;
  /** Undefined: there is no login. */
  readonly sasl: SaslIdentity | undefined;
  /** The key, or the JAAS file, that says as whom. Undefined: there is no login. */
  readonly loginKey: string | undefined;
}

type RouteSources = Pick<
  NodeConfig,
  | "config"
  | "controllerListenerNames"
  | "controllerProtocol"
  | "interBrokerListener"
  | "listeners"
  | "loginSources"
>;

/**
 * The way to brokers, of which this node is one. Throws Fault "configuration" for an identity that
 * is missing or cannot be used.
 */
export function routeToBrokers(node: RouteSources): RouteKeys {
  const { interBrokerListener: name = "", listeners } = node;
  const protocol = listeners.find((one) => one.name === name)?.protocol ?? "PLAINTEXT";
  return routeBy(node, { name, protocol }, "sasl.mechanism.inter.broker.protocol");
}

/** The way to controllers. Throws as `routeToBrokers`. */
export function routeToControllers(node: RouteSources): RouteKeys {
  const {
    controllerListenerNames: [name = ""],
    controllerProtocol: protocol,
  } = node;
  return routeBy(node, { name, protocol }, "sasl.mechanism.controller.protocol");
}

/** Throws Fault "configuration" if this node could not log in to the others. */
export function checkRoutes(node: RouteSources): void {
  if (node.interBrokerListener !== undefined) routeToBrokers(node);
  routeToControllers(node);
}

function routeBy(
  { config, listeners, loginSources }: RouteSources,
  { name: listener, protocol }: { readonly name: string; readonly protocol: string },
  key: "sasl.mechanism.inter.broker.protocol" | "sasl.mechanism.controller.protocol",
): RouteKeys {
  const tls = protocol.endsWith("SSL")
    ? (newest: ResolvedConfig) => readTls(newest, listener)
    : undefined;
  if (!protocol.startsWith("SASL_")) {
    return { listener, tls, sasl: undefined, loginKey: undefined };
  }
  const mechanism = config.value(key);
  const offered = config.valueFor(listener, "sasl.enabled.mechanisms");
  const isOwn = listeners.some(({ name }) => name === listener);
  if (!isSaslMechanism(mechanism) || (isOwn && !offered.includes(mechanism))) {
    const why = `nodes must authenticate on ${listener} with a mechanism that it enables`;
    refuseKeys(config, [key], `${why}; set it to ${offered.join(" or ") || "one, such as PLAIN"}`);
  }
  const place = { listener, mechanism };
  const prefix = `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}`;
  const sasl = readIdentity({
    mechanism,
    entry: readJaas({ ...loginSources, config }, place),
    nameOf: (name) => `${prefix}.${name}`,
    value: (name) => valueFor(config, place, name),
    allowedUrls: loginSources.allowedUrls,
  });
  return { listener, tls, sasl, loginKey: jaasSource({ ...loginSources, config }, place) };
}
