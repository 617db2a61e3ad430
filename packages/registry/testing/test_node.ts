// A registry over a `MemoryLog`, called without sockets. Several can share one log.

import { systemClock, systemRandom } from "@odradek/base";
import { serveLocal } from "@odradek/http";
import { ANONYMOUS } from "@odradek/network";
import * as assert from "uvu/assert";
import { runJobInline } from "../analysis/jobs.ts";
import { type RegistryOptions, SchemaRegistry } from "../registry.ts";
import { MemoryLog } from "./memory_log.ts";

/** The fields of responses that tests look at. */
export interface ResponseBody {
  readonly id: number;
  readonly version: number;
  readonly guid: string;
  readonly schema: string;
  readonly error_code: number;
  readonly message: string;
  readonly [field: string]: unknown;
}

/** An Avro record with optional fields of these names, printed as the registry prints it. */
export function record(name: string, ...fields: readonly string[]): string {
  const all = fields.map((field) => ({ name: field, type: "int", default: 0 }));
  return JSON.stringify({ type: "record", name, fields: all });
}

export class TestNode implements AsyncDisposable {
  readonly log: MemoryLog;
  readonly registry: SchemaRegistry;
  readonly logged: string[] = [];

  constructor(log: MemoryLog = new MemoryLog(), options: Partial<RegistryOptions> = {}) {
    this.log = log;
    const write = (line: unknown): void => void this.logged.push(String(line));
    this.registry = new SchemaRegistry({
      clusterId: "test-cluster",
      log,
      access: { authenticate: async () => ANONYMOUS, authorize: () => true, allows: () => true },
      runJob: runJobInline,
      sizeBytesMax: Number.POSITIVE_INFINITY,
      clock: systemClock,
      random: systemRandom,
      logger: { info: write, warn: write, error: write },
      ...options,
    });
  }

  /** `route`: such as "GET /subjects". A string is sent as it is, anything else as JSON. */
  async send(route: string, body?: unknown, headers: Readonly<Record<string, string>> = {}) {
    const [method = "", target = ""] = route.split(" ");
    const text = typeof body === "string" ? body : (JSON.stringify(body) ?? "");
    const request = { method, target, body: Buffer.from(text) };
    const sender = { principal: ANONYMOUS, clientAddress: "127.0.0.1" };
    const logger = { error: (fields: unknown) => console.error(fields) };
    const local = { ...request, ...sender, headers: new Map(Object.entries(headers)) };
    const response = await serveLocal(this.registry, local, logger);
    return { ...response, text: Buffer.from(response.body).toString() };
  }

  /** The body of a response that must succeed. */
  async ok<Body = ResponseBody>(route: string, body?: unknown): Promise<Body> {
    const { status, text } = await this.send(route, body);
    assert.is(status, 200, `${route}: ${text}`);
    return JSON.parse(text);
  }

  /** Asserts an error's code, its shape and its status, and returns its message. */
  async fails(code: number, route: string, body?: unknown): Promise<string> {
    const { status, text } = await this.send(route, body);
    const { error_code, message, ...others } = JSON.parse(text) as ResponseBody;
    const expected = [Number(String(code).slice(0, 3)), code, {}];
    assert.equal([status, error_code, others], expected, `${route}: ${text}`);
    return message;
  }

  /** Returns the id. */
  async register(subject: string, schema: string, more: object = {}): Promise<number> {
    const route = `POST /subjects/${encodeURIComponent(subject)}/versions`;
    return (await this.ok(route, { schema, ...more })).id;
  }

  /** Deletes a subject or a version, first softly and then permanently. */
  async purge(path: string): Promise<void> {
    await this.ok(`DELETE /subjects/${path}`);
    await this.ok(`DELETE /subjects/${path}?permanent=true`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.registry.close();
  }
}
