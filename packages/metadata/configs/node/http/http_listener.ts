// The settings of a node's HTTP service: its address, and the broker listener whose security it
// shares. Each service has the three keys `.listener`, `.security.listener` and `.tls.file`.

import type { Address } from "@odradek/base";
import type { BrokerConfigName } from "../../catalogue.ts";
import type { NodeConfig } from "../../node_config.ts";
import { parseAddress } from "../endpoints.ts";
import type { ListenerConfig, SecurityProtocol } from "../listeners.ts";
import { refuseKeys } from "../refuse.ts";

type PrefixOf<Name> = Name extends `${infer Prefix}.security.listener` ? Prefix : never;
export type HttpKeyPrefix = PrefixOf<BrokerConfigName>;

export interface HttpListener {
  readonly prefix: HttpKeyPrefix;
  readonly address: Address;
  /** False for a fallback address: a port in use is then a warning, not an error. */
  readonly isConfigured: boolean;
  /** The listener whose users authenticate, and whose TLS settings apply. */
  readonly security: ListenerConfig;
  /** A PEM file that replaces the listener's keystore. */
  readonly tlsFile: string | undefined;
  /** Whether the service uses HTTPS. */
  readonly isSecure: boolean;
}

export type HttpListenerSources = Pick<NodeConfig, "config" | "listeners" | "interBrokerListener">;

/** The default security listener is the first that matches, so no service is open by accident. */
const PREFERRED = ["SASL_SSL", "SASL_PLAINTEXT", "Kerberos", "SSL", "PLAINTEXT"] as const;

/**
 * `fallback` applies if the address is unset. Returns undefined if the service is disabled or the
 * node is no broker. Throws Fault "configuration".
 */
export function readHttpListener(
  node: HttpListenerSources,
  prefix: HttpKeyPrefix,
  fallback?: Address,
): HttpListener | undefined {
  const { config } = node;
  const key = `${prefix}.listener` as const;
  const text = config.value(`${prefix}.listener`);
  if (text === "" || node.interBrokerListener === undefined) return undefined;
  const address =
    text === null
      ? fallback
      : (parseAddress(text) ?? refuseKeys(config, [key], "it is not of the form host:port"));
  if (address === undefined) return undefined;
  const security = securityListener(node, prefix);
  const tlsFile = config.value(`${prefix}.tls.file`) || undefined;
  const isSecure = tlsFile !== undefined || security.protocol.endsWith("SSL");
  return { prefix, address, isConfigured: text !== null, security, tlsFile, isSecure };
}

function securityListener(
  { config, listeners, interBrokerListener }: HttpListenerSources,
  prefix: HttpKeyPrefix,
): ListenerConfig {
  const own = listeners.filter(({ isController }) => !isController);
  const isKerberosOnly = (name: string, protocol: SecurityProtocol): boolean =>
    protocol.startsWith("SASL_") &&
    config.valueFor(name, "sasl.enabled.mechanisms").join() === "GSSAPI";
  // Users are on client listeners. Without security, the inter-broker listener is the one that is
  // certain to be reachable from a node.
  const rank = ({ name, protocol }: ListenerConfig): number =>
    2 * PREFERRED.indexOf(isKerberosOnly(name, protocol) ? "Kerberos" : protocol) +
    Number((name === interBrokerListener) !== (protocol === "PLAINTEXT"));
  const wanted = config.value(`${prefix}.security.listener`)?.toUpperCase();
  const found = wanted
    ? own.find(({ name }) => name === wanted)
    : own.toSorted((a, b) => rank(a) - rank(b))[0];
  const names = own.map(({ name }) => name).join(", ");
  const key = `${prefix}.security.listener` as const;
  return found ?? refuseKeys(config, [key], `there is no such broker listener; expected ${names}`);
}
