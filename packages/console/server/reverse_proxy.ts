// Undoes what a reverse proxy has changed in a request, so that the rest of the console sees the
// browser's address, host and scheme, and a path without the public URL's prefix.

import { type IpNetwork, isInNetwork, parseIpAddress } from "@odradek/base/texts/ip_address";
import type { HttpRequest } from "@odradek/http";
import type { ConsoleOptions } from "./options.ts";

export interface BrowserRequest extends HttpRequest {
  /** Whether the headers show that the browser uses HTTPS, whatever this listener uses. */
  readonly isHttps: boolean;
}

export class ReverseProxy {
  readonly publicUrl: URL | undefined;
  /** Empty, or a path without a trailing slash. */
  readonly basePath: string;
  readonly #trusted: readonly IpNetwork[];

  constructor(options: Pick<ConsoleOptions, "publicUrl" | "trustedProxies">) {
    this.publicUrl = options.publicUrl === undefined ? undefined : new URL(options.publicUrl);
    this.basePath = this.publicUrl?.pathname.replace(/\/$/, "") ?? "";
    this.#trusted = options.trustedProxies ?? [];
  }

  unwrap(request: HttpRequest): BrowserRequest {
    const isTrusted = this.#isTrusted(request.clientAddress);
    const forwarded = (name: string): string | undefined =>
      isTrusted ? request.header(`x-forwarded-${name}`)?.split(",")[0]?.trim() : undefined;
    const host = forwarded("host") || request.header("host");
    const prefix = this.basePath.split("/").slice(1);
    // Some proxies strip the prefix, and others keep it.
    const hasPrefix = prefix.every((segment, i) => request.segments[i] === segment);
    const segments = request.segments.slice(hasPrefix ? prefix.length : 0);
    return {
      method: request.method,
      path: `/${segments.map(encodeURIComponent).join("/")}`,
      segments,
      query: request.query,
      clientAddress: this.#clientAddress(request),
      certificate: request.certificate,
      isHttps:
        request.header("origin")?.startsWith("https:") === true ||
        forwarded("proto") === "https" ||
        this.publicUrl?.origin === `https://${host}`,
      get signal() {
        return request.signal;
      },
      header: (name) => (name === "host" ? host : request.header(name)),
      body: (maxBytes) => request.body(maxBytes),
      json: (maxBytes) => request.json(maxBytes),
    };
  }

  /** Each proxy appends its peer. Entries before the last untrusted one may be forged. */
  #clientAddress(request: HttpRequest): string {
    let address = request.clientAddress;
    for (const entry of (request.header("x-forwarded-for") ?? "").split(",").reverse()) {
      const peer = addressIn(entry.trim());
      if (peer === undefined || !this.#isTrusted(address)) break;
      address = peer;
    }
    return address;
  }

  #isTrusted(address: string): boolean {
    const bytes = parseIpAddress(address);
    return bytes !== undefined && this.#trusted.some((network) => isInNetwork(network, bytes));
  }
}

/** Removes the port that some load balancers add, and an IPv6 zone. */
function addressIn(entry: string): string | undefined {
  const [, host = entry] = /^\[(.+)\](?::\d+)?$/.exec(entry) ?? /^([^:]+):\d+$/.exec(entry) ?? [];
  const bytes = parseIpAddress(host);
  if (bytes === undefined) return undefined;
  return bytes.length === 4 ? bytes.join(".") : host.split("%")[0];
}
