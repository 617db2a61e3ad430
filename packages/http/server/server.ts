// Serves an application over HTTP or HTTPS, with limits on connections, requests, memory and time.

import type { IncomingMessage, Server, ServerOptions, ServerResponse } from "node:http";
import type { Server as NetServer, Socket } from "node:net";
import type { Address } from "@odradek/base";
import { listenOn } from "@odradek/network/transport";
import type { HttpApp } from "../app.ts";
import { type ErrorLogger, respond } from "../respond.ts";
import { RequestBudget, ResponseBudget } from "./budgets.ts";
import { type HttpTls, limitConnections, requireTls, respondToParseErrors } from "./connections.ts";
import { IncomingRequest, overloaded } from "./request.ts";
import { send } from "./response.ts";

export type { HttpTls };

export interface HttpLimits {
  /** They count against the descriptor limit of the whole process. */
  readonly connectionsMax: number;
  /** Requests that are being handled or streamed; more get status 503. */
  readonly requestsMax: number;
  /** The total size of their bodies, and separately that of unsent responses. */
  readonly bodyBytesMax: number;
  /** Time for a client to send a request. */
  readonly requestMsMax: number;
  /** A connection is closed after this time without traffic, even during a response. */
  readonly idleMsMax: number;
}

const LIMITS: HttpLimits = {
  connectionsMax: 1024,
  requestsMax: 2048,
  bodyBytesMax: 64 * 1024 * 1024,
  requestMsMax: 30_000,
  idleMsMax: 60_000,
};
const PIPELINED_MAX = 32;
/** Enough for a large OAuth token. */
const HEADER_BYTES_MAX = 32 * 1024;

export interface HttpServerOptions {
  readonly logger: ErrorLogger;
  readonly tls?: HttpTls | undefined;
  readonly limits?: Partial<HttpLimits>;
  /** Whether the process may exit while the server and its connections are open. */
  readonly isUnref?: boolean;
}

export class HttpServer {
  /** Responses so far, by status code. */
  readonly responses = new Map<number, number>();
  readonly #app: HttpApp;
  readonly #options: HttpServerOptions;
  readonly #limits: HttpLimits;
  readonly #server: Server;
  readonly #sockets: ReadonlyMap<string, Socket>;
  readonly #requestBudget: RequestBudget;
  readonly #responseBudget: ResponseBudget;
  /** By connection, the pipelined requests that wait for an earlier response. */
  readonly #pipelined = new WeakMap<Socket, number>();
  #requestCount = 0;

  constructor(app: HttpApp, options: HttpServerOptions) {
    this.#app = app;
    this.#options = options;
    this.#limits = { ...LIMITS, ...options.limits };
    this.#requestBudget = new RequestBudget(this.#limits.bodyBytesMax);
    this.#responseBudget = new ResponseBudget(this.#limits.bodyBytesMax);
    this.#server = createServer(this.#limits, options.tls);
    this.#sockets = limitConnections(this.#server, this.#limits.connectionsMax);
    this.#server.on("request", (message, response) => this.#serveInTurn(message, response));
    if (options.isUnref) this.#server.unref().on("connection", (socket) => socket.unref());
  }

  get connectionCount(): number {
    return this.#sockets.size;
  }

  /** Returns the bound address. Rejects with the error of the OS. */
  listen(address: Address): Promise<Address> {
    return listenOn(this.#server, address);
  }

  /** Takes over a listening server, and the paused connections that it has already accepted. */
  adopt(listening: NetServer, accepted: readonly Socket[]): void {
    const server = this.#server;
    server.on("error", (err) => this.#options.logger.error({ err }, "Cannot accept a connection"));
    server.listen(listening, () => {
      for (const socket of accepted) {
        server.emit("connection", socket);
        if (this.#options.tls === undefined) socket.resume();
      }
    });
  }

  /** Closes the port and all connections, but not the application. */
  async close(): Promise<void> {
    this.#options.tls?.close();
    const closed = new Promise((resolve) => this.#server.close(resolve));
    for (const socket of this.#sockets.values()) socket.destroy();
    await closed;
  }

  /** Node emits pipelined requests at once, and would buffer all their responses. */
  #serveInTurn(message: IncomingMessage, response: ServerResponse): void {
    if (response.socket !== null) return void this.#serve(message, response);
    const { socket } = message;
    const count = (change: number): number => {
      const waiting = (this.#pipelined.get(socket) ?? 0) + change;
      this.#pipelined.set(socket, waiting);
      return waiting;
    };
    if (count(1) > PIPELINED_MAX) socket.destroy();
    // A response gets the socket when the one before it has been sent.
    response.once("socket", () => {
      count(-1);
      setImmediate(() => void (socket.destroyed || this.#serve(message, response)));
    });
  }

  async #serve(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const { logger } = this.#options;
    const isOverloaded = ++this.#requestCount > this.#limits.requestsMax;
    let request: IncomingRequest | undefined;
    const open = (): IncomingRequest => {
      if (isOverloaded) throw overloaded();
      request = new IncomingRequest(message, response, this.#requestBudget);
      return request;
    };
    try {
      const result = await respond(this.#app, open, logger);
      this.responses.set(result.status, (this.responses.get(result.status) ?? 0) + 1);
      // Closing with unread input would reset the connection before the client reads the error.
      // The request timeout ends a body that never does.
      message.resume();
      await send(response, result, this.#responseBudget);
    } catch (err) {
      logger.error({ err }, "Cannot send an HTTP response");
      response.destroy();
    } finally {
      request?.release();
      this.#requestCount--;
    }
  }
}

function createServer({ requestMsMax, idleMsMax }: HttpLimits, tls: HttpTls | undefined): Server {
  const options: ServerOptions = {
    maxHeaderSize: HEADER_BYTES_MAX,
    headersTimeout: requestMsMax,
    requestTimeout: requestMsMax,
    connectionsCheckingInterval: requestMsMax / 4,
    keepAliveTimeout: idleMsMax,
    noDelay: true,
  };
  // An import would also load Node's HTTP client, which takes 50 ms.
  const server = process.getBuiltinModule("node:http").createServer(options);
  respondToParseErrors(server, HEADER_BYTES_MAX);
  if (tls !== undefined) requireTls(server, tls, requestMsMax);
  return server.setTimeout(idleMsMax);
}

export interface ServedApp {
  readonly address: Address;
  /** Closes the server and the application. */
  close(): Promise<void>;
}

/** Serves an application on the calling thread. Rejects with the error of the OS. */
export async function serveApp(
  app: HttpApp,
  address: Address,
  options: HttpServerOptions,
): Promise<ServedApp> {
  const server = new HttpServer(app, options);
  return {
    address: await server.listen(address),
    close: () => server.close().then(() => app.close()),
  };
}
