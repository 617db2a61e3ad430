// The URL at which users reach an HTTP service of a node.

import { type Address, addressText } from "@odradek/base";
import {
  type HttpListener,
  isLoopback,
  isWildcard,
  type NodeConfig,
} from "@odradek/metadata/configs/mod";

/** A listener's certificate names its advertised host, and often no IP address. */
export function serviceUrl(
  { advertised }: NodeConfig,
  { security, isSecure, tlsFile }: HttpListener,
  bound: Address,
): string {
  const { host: own = "" } = advertised.find(({ name }) => name === security.name) ?? {};
  const reaches = isWildcard(bound.host) || (isLoopback(bound.host) && isLoopback(own));
  const host = isSecure && tlsFile === undefined && reaches ? own : bound.host;
  const address = { host: isWildcard(host) ? "localhost" : host, port: bound.port };
  return `${isSecure ? "https" : "http"}://${addressText(address)}`;
}
