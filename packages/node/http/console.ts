// Creates the web console from a node's configuration.

import { addressText } from "@odradek/base";
import { createConsole } from "@odradek/console";
import type { AppContext, HttpApp } from "@odradek/http";
import { runInBackground } from "@odradek/native/process/background";
import {
  isLoopback,
  isWildcard,
  type NodeConfig,
  readConsoleListener,
  readHttpListener,
} from "@odradek/metadata/configs/mod";
import { yieldToOthers } from "../report/inspection/priority.ts";
import { serviceUrl } from "./service_url.ts";

/** Reactors go first, but the console must stay usable when they saturate the machine. */
const NICENESS = 4;

/** Call it on the console's own thread, whose priority it lowers. */
export function openConsole(context: AppContext, node: NodeConfig): HttpApp {
  yieldToOthers(NICENESS);
  if (!runInBackground()) context.logger.debug("Cannot schedule the console as background work");
  const { config, advertised } = node;
  const listener = readConsoleListener(node);
  const { address = context.address, publicUrl, trustedProxies, oidc } = listener ?? {};
  return createConsole(context, {
    isReadOnly: config.value("odradek.console.read.only"),
    isLoopback: isLoopback(address.host),
    allowedHosts: [
      ...config.value("odradek.console.allowed.hosts"),
      ...[address, ...advertised].map((one) => one.host),
    ],
    publicUrl,
    trustedProxies,
    oidc,
    requiredGroups: config.value("odradek.console.required.groups"),
    clusterName: config.value("odradek.cluster.name") || undefined,
    connectionFlags: connectionFlagsOf(node),
    registryFlags: registryFlagsOf(node),
  });
}

/** The flags with which a user's command reaches this broker. */
export function connectionFlagsOf(node: NodeConfig): string[] {
  const { name, protocol } = readConsoleListener(node)?.security ?? {};
  const alike = node.advertised.filter((one) => !one.isController && one.protocol === protocol);
  // The console may use the inter-broker listener, which users often cannot reach.
  const forClients = alike.filter((one) => one.name !== node.interBrokerListener);
  // A container advertises a published port on loopback, for the clients on its host.
  const published = forClients.find(
    (one) =>
      isLoopback(one.host) &&
      node.listeners.some((bound) => bound.name === one.name && isWildcard(bound.host)),
  );
  const { host = "", port = 9092 } =
    published ?? forClients.find((one) => one.name === name) ?? forClients[0] ?? alike[0] ?? {};
  const server = addressText({ host: isWildcard(host) ? "localhost" : host, port });
  const security = protocol === "PLAINTEXT" ? [] : ["--command-config", "client.properties"];
  return ["--bootstrap-server", server, ...security];
}

function registryFlagsOf(node: NodeConfig): string[] {
  const listener = readHttpListener(node, "odradek.schema.registry");
  if (listener === undefined) return [];
  const { address, security, isSecure } = listener;
  const advertised = node.advertised.find(({ name }) => name === security.name);
  // Commands often run on another machine.
  const host = isWildcard(address.host) ? (advertised?.host ?? "") : address.host;
  const needsFile = isSecure || security.protocol !== "PLAINTEXT";
  return [
    ...["--schema-registry", serviceUrl(node, listener, { ...address, host })],
    ...(needsFile ? ["--registry-config", "registry.properties"] : []),
  ];
}
