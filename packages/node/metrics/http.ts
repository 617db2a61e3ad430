// A small HTTP server on the main thread, which answers GET. It limits the number of connections,
// the size of requests and the time for everything.

import type { IncomingMessage, ServerResponse } from "node:http";
import { setImmediate } from "node:timers/promises";
import { type Address, addressText, Fault, reason } from "@odradek/base";
import {
  type HttpTls,
  limitConnections,
  requireTls,
  respondToParseErrors,
} from "@odradek/http/server/connections";
import { listenOn } from "@odradek/network/transport";

/** An import would load Node's HTTP client as well, which adds 50 ms to each start. */
const { createServer } = process.getBuiltinModule("node:http");

/** Bytes in UTF-8, or a function that generates text as fast as the client reads it. */
export type BodyPart = Uint8Array | (() => Iterable<string>);

export interface HttpAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly text: string | readonly BodyPart[];
  /** Called when the socket no longer refers to the parts. */
  readonly release?: () => void;
}

/** Functions that answer, by path. */
export type Pages = Readonly<Record<string, () => HttpAnswer | Promise<HttpAnswer>>>;

const CONNECTIONS_MAX = 32;
const HEADER_BYTES_MAX = 8192;
/** Time for a client to send its request. */
const REQUEST_MS_MAX = 5000;
const SILENCE_MS_MAX = 30_000;

export interface HttpListening {
  /** The bound address: its port is the actual one, if port 0 was asked for. */
  readonly address: Address;
  close(): Promise<void>;
}

export interface HttpOptions extends HttpSecurity {
  /** How the message of a Fault begins. */
  readonly cannot?: string;
}

export interface HttpSecurity {
  /** Whether a request may see a page. */
  readonly admits?: (path: string, authorization: string | undefined) => Promise<boolean>;
  /** Key and certificates for TLS. Without them it is plain HTTP. */
  readonly tls?: HttpTls | undefined;
}

/** Starts the server. Throws Fault "in use", or "configuration" if the address is not local. */
export async function serveHttp(
  address: Address,
  pages: Pages,
  { tls, admits = () => Promise.resolve(true), cannot = "Cannot serve metrics" }: HttpOptions = {},
): Promise<HttpListening> {
  const options = {
    maxHeaderSize: HEADER_BYTES_MAX,
    headersTimeout: REQUEST_MS_MAX,
    requestTimeout: REQUEST_MS_MAX,
    connectionsCheckingInterval: 1000,
    keepAliveTimeout: SILENCE_MS_MAX,
  };
  const respond = (request: IncomingMessage, response: ServerResponse): void =>
    void answer(request, response, { pages, admits });
  const server = createServer(options, respond);
  respondToParseErrors(server, HEADER_BYTES_MAX);
  if (tls !== undefined) requireTls(server, tls, SILENCE_MS_MAX);
  const sockets = limitConnections(server, CONNECTIONS_MAX);
  server.timeout = SILENCE_MS_MAX;
  try {
    const bound = await listenOn(server, address);
    return {
      address: bound,
      close: async () => {
        tls?.close();
        const closed = new Promise((resolve) => server.close(resolve));
        for (const socket of sockets.values()) socket.destroy();
        await closed;
      },
    };
  } catch (error) {
    throw bindFault(`${cannot} on ${addressText(address)}`, error as Error);
  }
}

interface Site {
  readonly pages: Pages;
  readonly admits: NonNullable<HttpSecurity["admits"]>;
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  site: Site,
): Promise<void> {
  const { status, contentType, text, release } = await pageOf(request, site);
  if (response.closed) return release?.();
  if (release !== undefined) response.once("close", release);
  const parts: readonly BodyPart[] = typeof text === "string" ? [Buffer.from(text)] : text;
  const hasBody = Number(request.headers["content-length"] ?? 0) > 0 ||
    request.headers["transfer-encoding"] !== undefined;
  response.writeHead(status, {
    "content-type": contentType,
    ...(parts.every((part) => typeof part !== "function") &&
      { "content-length": parts.reduce((sum, part) => sum + part.length, 0) }),
    // The body of a request is not read, so that the connection cannot be reused.
    ...(hasBody && { connection: "close" }),
    ...(status === 401 && { "www-authenticate": "Bearer" }),
  });
  try {
    if (request.method !== "HEAD") await writeBody(response, parts);
    response.end();
  } catch (error) {
    // The status has been sent, so only a broken connection tells the client of the error.
    response.destroy(error as Error);
  }
}

/** Returns early if the client disconnects. */
async function writeBody(response: ServerResponse, parts: readonly BodyPart[]): Promise<void> {
  for (const part of parts) {
    if (typeof part !== "function") {
      response.write(part);
      continue;
    }
    for (const chunk of part()) {
      if (response.destroyed) return;
      if (!response.write(chunk)) await drained(response);
      // A socket that is written at once drains before the event loop polls.
      await setImmediate();
    }
  }
}

function drained(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off("drain", done).off("close", done);
      resolve();
    };
    response.on("drain", done).on("close", done);
  });
}

async function pageOf(
  { method, url, headers }: IncomingMessage,
  { pages, admits }: Site,
): Promise<HttpAnswer> {
  if (method !== "GET" && method !== "HEAD") {
    return plain(405, `Method ${method} is not allowed: use GET\n`);
  }
  const [path = ""] = (url ?? "").split("?");
  const page = Object.hasOwn(pages, path) ? pages[path] : undefined;
  if (page === undefined) {
    return plain(404, `Not found; available paths: ${Object.keys(pages).join(", ")}\n`);
  }
  try {
    if (!await admits(path, headers.authorization)) {
      return plain(401, "Authentication required: send the header Authorization: Bearer <token>\n");
    }
    return await page();
  } catch (error) {
    return plain(500, `Cannot serve the request: ${reason(error)}\n`);
  }
}

function plain(status: number, text: string): HttpAnswer {
  return { status, contentType: "text/plain; charset=utf-8", text };
}

/** Describes a failure to bind a port. */
export function bindFault(cannot: string, error: NodeJS.ErrnoException): Fault {
  if (error.code === "EADDRINUSE") {
    return new Fault("in use", `${cannot}: the port is in use`, { cause: error });
  }
  const why = error.code === "EADDRNOTAVAIL" || error.code === "ENOTFOUND"
    ? "this machine has no such address"
    : error.code === "EACCES"
    ? "permission denied"
    : error.message;
  return new Fault("configuration", `${cannot}: ${why}`, { cause: error });
}
