// Who can reach a node. Metrics and HTTP services are never more exposed than its listeners.

import { hasAuthorizer } from "../../access/settings.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { isLoopback } from "./endpoints.ts";
import type { ListenerConfig } from "./listeners.ts";

/** Whether every client of the listener has to authenticate. */
export function authenticates(config: ResolvedConfig, { name, protocol }: ListenerConfig): boolean {
  if (protocol === "SSL") return config.valueFor(name, "ssl.client.auth") === "required";
  return protocol !== "PLAINTEXT";
}

/**
 * The hosts beyond loopback at which metrics may be served by default. They name topics and
 * groups, so without a token only a listener that shows these to any client counts.
 */
export function metricsHosts(config: ResolvedConfig, all: readonly ListenerConfig[]): string[] {
  const ofBroker = all.filter(({ isController }) => !isController);
  const open = (ofBroker.length > 0 ? ofBroker : all).filter(
    (listener) => !hasAuthorizer(config) && !authenticates(config, listener),
  );
  const counted = config.value("odradek.metrics.token.file") ? all : open;
  return [...new Set(counted.map(({ host }) => host))].filter((host) => !isLoopback(host));
}
