// Keeps other web sites out. The checks apply without authentication too: any page that a developer
// opens could otherwise reach a local node, directly or by DNS rebinding.

import { parseIpAddress } from "@odradek/base/texts/ip_address";
import { HttpError, type HttpRequest } from "@odradek/http";

const LOOPBACK_NAMES = ["localhost", "127.0.0.1", "[::1]"];
const HOST = /^(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(?::\d{1,5})?$/;

export interface HostPolicy {
  readonly names: readonly string[];
  /** Rebinding needs a DNS name, so a listener beyond loopback accepts every IP address. */
  readonly allowsAddresses: boolean;
}

/** Any port is accepted, because tunnels and containers forward ports. */
export function checkHost(request: HttpRequest, { names, allowsAddresses }: HostPolicy): void {
  const [, host = ""] = HOST.exec(request.header("host")?.toLowerCase() ?? "") ?? [];
  const isNamed = [...LOOPBACK_NAMES, ...names].some((name) => name.toLowerCase() === host);
  const isAddress = parseIpAddress(host.replace(/^\[|\]$/g, "")) !== undefined;
  if (host !== "" && (isNamed || (allowsAddresses && isAddress))) return;
  throw new HttpError(403, `Unknown host name "${host}": add it to odradek.console.allowed.hosts`);
}

/** Only the public URL has a known scheme, because a proxy may terminate TLS. */
export function checkOrigin(request: HttpRequest, publicUrl?: URL): void {
  const origin = request.header("origin");
  if (origin === undefined || origin === publicUrl?.origin) return;
  const host = request.header("host")?.toLowerCase();
  if (URL.parse(origin)?.host === host && host !== publicUrl?.host) return;
  const remedy = "behind a reverse proxy, set odradek.console.public.url to the browser's URL";
  throw new HttpError(403, `Cross-origin requests are not allowed; ${remedy}`);
}

/** Another site cannot send this content type without a CORS preflight, which is never granted. */
export function checkApiRequest(request: HttpRequest): void {
  if ((request.header("sec-fetch-site") ?? "same-origin") !== "same-origin") {
    throw new HttpError(403, "Cross-origin requests are not allowed");
  }
  if (!/^application\/json\s*(;|$)/i.test(request.header("content-type") ?? "")) {
    throw new HttpError(415, "Invalid Content-Type: expected application/json");
  }
}

/** `scriptHash` allows the page's import map, its only inline script. */
export function securityHeaders(scriptHash?: string): Record<string, string> {
  const policy = [
    "default-src 'none'",
    `script-src 'self'${scriptHash === undefined ? "" : ` 'sha256-${scriptHash}'`}`,
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    // With no policy allowed, the browser rejects every assignment of a string to innerHTML.
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ];
  return {
    "content-security-policy": policy.join("; "),
    "cross-origin-opener-policy": "same-origin",
    "cross-origin-resource-policy": "same-origin",
    "referrer-policy": "same-origin",
    "x-content-type-options": "nosniff",
    "cache-control": "no-store",
  };
}
