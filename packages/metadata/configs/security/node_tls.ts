// The listeners whose TLS settings a node uses, as a server or to connect to other nodes.

import { Fault } from "@odradek/base";
import { withoutListener } from "../catalogue.ts";
import { dynamicConfigRemedy } from "../node/ignored_dynamic.ts";
import type { NodeConfig } from "../node_config.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { isTlsKey } from "./altered_tls.ts";
import { unreadableTls } from "./stored_settings.ts";
import { readListenerTls, type TlsKeys } from "./tls.ts";

/** In the form of `TlsUse` in the network package, which describes the fields. */
export interface NodeTlsUse {
  readonly listener: string;
  readonly peers: "clients" | "brokers" | "controllers";
  readonly listens: boolean;
  readonly settings: (config: ResolvedConfig) => TlsKeys;
  readonly unreadable: (config: ResolvedConfig) => string | undefined;
  readonly usesKey: (name: string) => boolean;
  readonly remedy: (config: ResolvedConfig) => string | undefined;
}

export type NodeTlsSources = Pick<
  NodeConfig,
  "config" | "controllerListenerNames" | "controllerProtocol" | "interBrokerListener" | "listeners"
>;

/** The node's own TLS listeners, and the controller listener if the node only connects to it. */
export function nodeTls(node: NodeTlsSources): NodeTlsUse[] {
  const { config, listeners, controllerListenerNames, controllerProtocol } = node;
  const isOwn = (name: string): boolean => listeners.some((one) => one.name === name);
  const remote = controllerListenerNames
    .slice(0, 1)
    .filter((name) => !isOwn(name))
    .map((name) => ({ name, protocol: controllerProtocol }));
  return [...listeners, ...remote].flatMap(({ name, protocol }) => {
    const keys = readListenerTls(config, { name, securityProtocol: protocol });
    if (keys === undefined) return [];
    const prefix = `listener.name.${name.toLowerCase()}.`;
    const usesKey = (key: string): boolean =>
      isTlsKey(key) && (key === withoutListener(key) || key.startsWith(prefix));
    return {
      listener: name,
      peers: peersOf(node, name),
      listens: isOwn(name),
      settings: (current) => {
        const problem = unreadableTls(current, name);
        if (problem !== undefined) throw new Fault("configuration", problem);
        return keys.settings(current);
      },
      unreadable: (current) => unreadableTls(current, name),
      usesKey,
      remedy: (current) => {
        const names = [...current.dynamic.broker.keys()].filter(usesKey).sort();
        return names.length === 0 ? undefined : dynamicConfigRemedy(current, names);
      },
    };
  });
}

/** Throws Fault "configuration" if `next` sets a TLS key of a listener that has no TLS here. */
export function checkTlsKeysUsed(
  node: NodeTlsSources,
  current: ResolvedConfig,
  next: ResolvedConfig,
): void {
  if (!current.value("odradek.ssl.strict.reload")) return;
  const uses = nodeTls(node);
  for (const [name, value] of next.dynamic.broker) {
    if (!isTlsKey(name) || name === withoutListener(name)) continue;
    if (current.dynamic.broker.get(name) === value || uses.some((use) => use.usesKey(name)))
      continue;
    const names = uses.map(({ listener }) => listener.toLowerCase()).join(", ") || "none";
    const why = `this node has no such TLS listener (it has: ${names})`;
    const remedy = "correct the prefix, or set odradek.ssl.strict.reload=false";
    throw new Fault("configuration", `Cannot set ${name}: ${why}; ${remedy}`);
  }
}

function peersOf(node: NodeTlsSources, listener: string): NodeTlsUse["peers"] {
  if (node.controllerListenerNames.includes(listener)) return "controllers";
  return listener === node.interBrokerListener ? "brokers" : "clients";
}
