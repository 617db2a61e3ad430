// A minimal HTTP client for the schema registry, which also speaks TLS with a test's certificates.

import { once } from "node:events";
import http, { type IncomingMessage } from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";
import type { ResponseBody } from "@odradek/registry/testing/test_node";
import * as assert from "uvu/assert";

export type RegistryClientOptions = Pick<
  https.RequestOptions,
  "auth" | "headers" | "ca" | "cert" | "key" | "agent" | "localAddress"
>;

export interface RegistryResponse<Body> {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: Body;
}

export class RegistryClient {
  readonly #url: string;
  readonly #options: RegistryClientOptions;

  constructor(url: string, options: RegistryClientOptions = {}) {
    this.#url = url;
    this.#options = options;
  }

  /** `route`: such as "GET /subjects". Rejects if the connection fails. */
  async send<Body = ResponseBody>(route: string, body?: object): Promise<RegistryResponse<Body>> {
    const [method, path] = route.split(" ");
    const { request } = this.#url.startsWith("https") ? https : http;
    const sent = request(this.#url, { ...this.#options, method, path });
    sent.on("error", () => undefined).end(body instanceof Buffer ? body : JSON.stringify(body));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const { statusCode: status = 0, headers } = response;
    return { status, headers, body: JSON.parse(await text(response)) };
  }

  /** The body of a response that must succeed. */
  async ok<Body = ResponseBody>(route: string, body?: object): Promise<Body> {
    const response = await this.send<Body>(route, body);
    assert.is(response.status, 200, `${route}: ${JSON.stringify(response.body)}`);
    return response.body;
  }

  async status(route: string, body?: object): Promise<number> {
    return (await this.send(route, body)).status;
  }

  /** Returns the id. */
  async register(subject: string, schema: string, more: object = {}): Promise<number> {
    return (await this.ok(`POST /subjects/${subject}/versions`, { schema, ...more })).id;
  }
}
