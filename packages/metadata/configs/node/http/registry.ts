// The settings of the schema registry's listener.

import { isLoopback } from "../endpoints.ts";
import { authenticates } from "../exposure.ts";
import { refuseKeys } from "../refuse.ts";
import { type HttpListener, type HttpListenerSources, readHttpListener } from "./http_listener.ts";

const PREFIX = "odradek.schema.registry";

/**
 * Undefined: the registry is disabled. Throws Fault "configuration" if it would be more exposed
 * than its security listener.
 */
export function readRegistryListener(node: HttpListenerSources): HttpListener | undefined {
  const listener = readHttpListener(node, PREFIX);
  if (listener === undefined || isLoopback(listener.address.host)) return listener;
  const { security, isSecure } = listener;
  const reject = (why: string, remedy: string): never =>
    refuseKeys(node.config, [`${PREFIX}.listener`], `${why}; use 127.0.0.1, or ${remedy}`);
  if (security.protocol === "SASL_PLAINTEXT" && !isSecure) {
    const why = `clients would send the passwords of listener ${security.name} without TLS`;
    reject(why, `set ${PREFIX}.tls.file`);
  }
  if (isLoopback(security.host) && !authenticates(node.config, security)) {
    const why = `any host would get the access of listener ${security.name}, which is on loopback`;
    reject(why, `name another listener in ${PREFIX}.security.listener`);
  }
  return listener;
}
