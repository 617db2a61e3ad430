// The settings of the web console.

import { type IpNetwork, parseIpAddress, parseIpNetwork } from "@odradek/base/texts/ip_address";
import type { BrokerConfigName } from "../../catalogue.ts";
import type { NodeConfig } from "../../node_config.ts";
import type { ResolvedConfig } from "../../resolved_config.ts";
import { isLoopback } from "../endpoints.ts";
import { refuseKeys } from "../refuse.ts";
import { type HttpListener, type HttpListenerSources, readHttpListener } from "./http_listener.ts";

export const CONSOLE_PORT = 9480;
const DEFAULT_ADDRESS = { host: "127.0.0.1", port: CONSOLE_PORT };
const PUBLIC_URL = "odradek.console.public.url";

export interface ConsoleListener extends HttpListener {
  /** Normalized, without a trailing slash. */
  readonly publicUrl: string | undefined;
  readonly trustedProxies: readonly IpNetwork[];
}

/** Undefined: the console is disabled. Throws Fault "configuration" if it would be exposed. */
export function readConsoleListener(
  node: HttpListenerSources & Pick<NodeConfig, "isConfigured">,
): ConsoleListener | undefined {
  const { config, isConfigured } = node;
  const fallback = isConfigured ? undefined : DEFAULT_ADDRESS;
  const listener = readHttpListener(node, "odradek.console", fallback);
  if (listener === undefined) return undefined;
  const publicUrl = readPublicUrl(config);
  const settings = { ...listener, publicUrl, trustedProxies: readTrustedProxies(config) };
  if (!config.value("odradek.console.allow.insecure")) checkExposure(config, settings);
  return settings;
}

function checkExposure(config: ResolvedConfig, listener: ConsoleListener): void {
  const check = (key: BrokerConfigName, hasTls: boolean, remedy: string): void => {
    const missing = [
      ...(hasTls ? [] : ["TLS"]),
      ...(listener.security.protocol.startsWith("SASL_") ? [] : ["SASL authentication"]),
    ];
    if (missing.length === 0) return;
    const why = `beyond loopback the console needs ${missing.join(" and ")}`;
    refuseKeys(config, [key], `${why}; ${remedy}, or set odradek.console.allow.insecure=true`);
  };
  if (!isLoopback(listener.address.host)) {
    check("odradek.console.listener", listener.isSecure, "add a SASL_SSL listener, use 127.0.0.1");
  }
  const url = URL.parse(listener.publicUrl ?? "");
  if (url !== null && !isLoopback(url.hostname.replace(/^\[|\]$/g, ""))) {
    check(PUBLIC_URL, url.protocol === "https:", "use https:// and a SASL listener");
  }
}

function readPublicUrl(config: ResolvedConfig): string | undefined {
  const text = config.value("odradek.console.public.url");
  if (!text) return undefined;
  const reject = (why: string): never => refuseKeys(config, [PUBLIC_URL], why);
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== url.origin + url.pathname) {
    return reject("expected http[s]://host[:port][/path], without a user, query or fragment");
  }
  const path = url.pathname.replace(/\/$/, "");
  // The path is written into HTML and into a cookie without escaping.
  if (!/^(\/[\w.~-]+)*$/.test(path)) {
    return reject("a path segment must consist of letters, digits and . _ ~ -");
  }
  if (/^\/(api$|assets(\/|$))/.test(path)) {
    return reject(`the console uses the path ${path} itself; choose another`);
  }
  return url.origin + path;
}

function readTrustedProxies(config: ResolvedConfig): IpNetwork[] {
  return config.value("odradek.console.trusted.proxies").map((text) => {
    const address = parseIpAddress(text);
    if (address !== undefined) return { address, bits: 8 * address.length };
    const why = `"${text}" is neither an IP address nor a network such as 10.0.0.0/8`;
    return parseIpNetwork(text) ?? refuseKeys(config, ["odradek.console.trusted.proxies"], why);
  });
}
