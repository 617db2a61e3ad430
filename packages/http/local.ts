// Requests from another service of the same node. They carry the principal that the sender has
// authenticated, and both they and their responses can cross threads.

import type { Principal } from "@odradek/network";
import type { HttpApp, HttpRequest, HttpResponse } from "./app.ts";
import { bodyTooLarge, parseJson, parseTarget } from "./parsing.ts";
import { type ErrorLogger, respond } from "./respond.ts";

export interface LocalRequest {
  readonly method: string;
  /** The path and the query. */
  readonly target: string;
  /** Names are in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  readonly body: Uint8Array;
  readonly principal: Principal;
  readonly clientAddress: string;
}

export interface LocalResponse extends HttpResponse {
  readonly body: Uint8Array<ArrayBuffer>;
}

export async function serveLocal(
  app: HttpApp,
  local: LocalRequest,
  logger: ErrorLogger,
): Promise<LocalResponse> {
  const done = new AbortController();
  try {
    const { body = "", ...head } = await respond(app, () => open(local, done.signal), logger);
    const isWhole = typeof body === "string" || body instanceof Uint8Array;
    const parts: Buffer[] = [];
    for await (const part of isWhole ? [body] : body) parts.push(Buffer.from(part));
    return { ...head, body: new Uint8Array(Buffer.concat(parts)) };
  } finally {
    done.abort();
  }
}

function open(local: LocalRequest, signal: AbortSignal): HttpRequest {
  const { method, target, headers, principal, clientAddress } = local;
  const body: HttpRequest["body"] = async (maxBytes, received) => {
    if (local.body.length > maxBytes) throw bodyTooLarge(maxBytes);
    received?.(local.body.length);
    return local.body;
  };
  return {
    ...parseTarget(target),
    method,
    clientAddress,
    principal,
    certificate: undefined,
    signal,
    header: (name) => headers.get(name),
    body,
    json: async (maxBytes) => parseJson(await body(maxBytes)),
  };
}
