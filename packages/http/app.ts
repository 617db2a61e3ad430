// What an HTTP application implements. Requests and responses are plain values, so applications do
// not depend on `node:http`.

import type { Principal } from "@odradek/network";

export interface HttpApp {
  /** May throw HttpError. Any other exception is logged, and the client gets status 500. */
  handle(request: HttpRequest): HttpResponse | Promise<HttpResponse>;
  /** Renders every error, including those that the server raises itself. */
  errorResponse(error: HttpError): HttpResponse;
  /** Added to the node's metrics. */
  metrics?(): readonly AppMetric[];
  close(): Promise<void>;
}

export interface HttpRequest {
  readonly method: string;
  /** As sent, without the query. */
  readonly path: string;
  /** Split before decoding, so a segment may contain a slash. A trailing slash adds none. */
  readonly segments: readonly string[];
  readonly query: URLSearchParams;
  /** The client's IP address. */
  readonly clientAddress: string;
  /** The client's certificate in DER, if it sent one that the truststore accepts. */
  readonly certificate: Uint8Array | undefined;
  /** Set only on requests from another service of this node, which has authenticated the user. */
  readonly principal?: Principal;
  /** Aborts when the response has ended, the client has disconnected or the server closes. */
  readonly signal: AbortSignal;
  /** `name` must be in lower case. */
  header(name: string): string | undefined;
  /**
   * Reads the body, once. Throws HttpError 413, and 503 if too many bodies are buffered.
   * `received` gets the size of each chunk before it is kept, and may throw HttpError.
   */
  body(maxBytes: number, received?: (bytes: number) => void): Promise<Uint8Array>;
  /** Like `body`. Throws HttpError 400 unless the body is JSON. */
  json(maxBytes: number): Promise<unknown>;
}

export type HttpHeaders = Readonly<Record<string, string | readonly string[]>>;

export interface HttpResponse {
  readonly status: number;
  readonly headers?: HttpHeaders;
  /** An iterable is streamed with backpressure. One that waits must end on `request.signal`. */
  readonly body?: string | Uint8Array | AsyncIterable<string | Uint8Array>;
}

export interface AppMetric {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge";
  readonly samples: readonly {
    readonly labels?: Readonly<Record<string, string>>;
    readonly value: number;
  }[];
}

/** An expected rejection of a request. The client sees the message. */
export class HttpError extends Error {
  override readonly name: string = "HttpError";
  readonly status: number;
  /** Added to the headers that `errorResponse` returns. */
  readonly headers: HttpHeaders;

  constructor(status: number, message: string, headers: HttpHeaders = {}) {
    super(message);
    this.status = status;
    this.headers = headers;
  }
}

export function jsonResponse(
  value: unknown,
  { status = 200, headers }: Partial<Pick<HttpResponse, "status" | "headers">> = {},
): HttpResponse {
  const all = { "content-type": "application/json", ...headers };
  return { status, headers: all, body: JSON.stringify(value) };
}
