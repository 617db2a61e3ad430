// Adapts Node's request to `HttpRequest`, and limits the memory that request bodies use.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { TLSSocket } from "node:tls";
import { HttpError, type HttpRequest } from "../app.ts";
import { bodyTooLarge, parseJson, parseTarget } from "../parsing.ts";
import type { RequestBudget } from "./budgets.ts";

export class IncomingRequest implements HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly segments: readonly string[];
  readonly query: URLSearchParams;
  readonly clientAddress: string;
  readonly #message: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #budget: RequestBudget;
  #heldBytes = 0;
  #signal: AbortSignal | undefined;

  /** Throws HttpError 400. */
  constructor(message: IncomingMessage, response: ServerResponse, budget: RequestBudget) {
    this.#message = message;
    this.#response = response;
    this.#budget = budget;
    this.method = message.method ?? "";
    this.clientAddress = (message.socket.remoteAddress ?? "").replace(/^::ffff:/, "");
    const { path, segments, query } = parseTarget(message.url ?? "");
    this.path = path;
    this.segments = segments;
    this.query = query;
  }

  get certificate(): Uint8Array | undefined {
    // A server can be configured to complete the handshake with an untrusted certificate.
    const socket = this.#message.socket as Partial<TLSSocket>;
    return socket.authorized === true ? socket.getPeerX509Certificate?.()?.raw : undefined;
  }

  /** Created on demand, because most handlers never wait. */
  get signal(): AbortSignal {
    this.#signal ??= closeSignal(this.#response);
    return this.#signal;
  }

  header(name: string): string | undefined {
    const value = this.#message.headers[name];
    return Array.isArray(value) ? value.join(", ") : value;
  }

  async body(maxBytes: number, received?: (bytes: number) => void): Promise<Uint8Array> {
    if (Number(this.header("content-length")) > maxBytes) throw bodyTooLarge(maxBytes);
    const chunks: Buffer[] = [];
    try {
      for await (const chunk of this.#message.iterator({ destroyOnReturn: false })) {
        this.#hold(chunk.length, maxBytes);
        received?.(chunk.length);
        chunks.push(chunk);
      }
    } catch (error) {
      throw error instanceof HttpError
        ? error
        : new HttpError(400, "The request body is truncated");
    }
    return Buffer.concat(chunks);
  }

  async json(maxBytes: number): Promise<unknown> {
    return parseJson(await this.body(maxBytes));
  }

  /** Returns the body's bytes to the budget, once the handler has finished. */
  release(): void {
    this.#budget.release(this.clientAddress, this.#heldBytes);
    this.#heldBytes = 0;
  }

  #hold(bytes: number, maxBytes: number): void {
    if (this.#heldBytes + bytes > maxBytes) throw bodyTooLarge(maxBytes);
    if (!this.#budget.take(this.clientAddress, bytes)) throw overloaded();
    this.#heldBytes += bytes;
  }
}

export function overloaded(): HttpError {
  return new HttpError(503, "Too many requests are in progress; retry", { "retry-after": "1" });
}

/** Aborts when a response has ended or its connection has closed. */
export function closeSignal(response: ServerResponse): AbortSignal {
  if (response.closed) return AbortSignal.abort();
  const controller = new AbortController();
  response.once("close", () => controller.abort());
  return controller.signal;
}
