// The settings of a broker with users, ACLs and a console, and a client of that console's API.

import { once } from "node:events";
import { type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import { request as secureRequest } from "node:https";
import { buffer } from "node:stream/consumers";
import { type Cluster, connect, type Producer, type ProducerRecord } from "@odradek/client";
import type { InputOf, OutputOf, RouteName } from "@odradek/console/web/lib/api";
import { type SchemaRegistryClient, schemaRegistry } from "@odradek/serdes";
import { until } from "../harness/wait.ts";

const MODULES = "org.apache.kafka.common.security";

/** `admin` is a super user. `guest` has no ACLs. */
export const PASSWORDS = { admin: "admin-secret", guest: "guest-secret" } as const;

/** `listeners` must include one named USERS. Nodes talk to each other as ANONYMOUS. */
export function securedSettings(listeners: readonly string[]): string[] {
  const users = Object.entries(PASSWORDS).map(([user, password]) => `user_${user}="${password}"`);
  const plain = `${MODULES}.plain.PlainLoginModule required ${users.join(" ")};`;
  const scram = `${MODULES}.scram.ScramLoginModule required;`;
  return [
    `listeners=${listeners.join(",")}`,
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT",
    "inter.broker.listener.name=PLAINTEXT",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512",
    `listener.name.users.plain.sasl.jaas.config=${plain}`,
    `listener.name.users.scram-sha-512.sasl.jaas.config=${scram}`,
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS;User:admin",
    "group.initial.rebalance.delay.ms=0",
    "odradek.console.listener=127.0.0.1:0",
  ];
}

export function registryAsAdmin(port: number): SchemaRegistryClient {
  const auth = { username: "admin", password: PASSWORDS.admin };
  return schemaRegistry(`http://127.0.0.1:${port}`, { auth });
}

export function connectAsAdmin(address: string, clientId = "setup"): Cluster {
  const sasl = { mechanism: "PLAIN", username: "admin", password: PASSWORDS.admin } as const;
  return connect(address, { clientId, sasl, onWarning: () => undefined });
}

/** Reads the console's URL from a node's ready line. */
export function consoleUrlOf(output: string): string {
  const [, url] = /, console at (http[^\s"]+)/.exec(output) ?? [];
  if (url === undefined) throw new Error(`The node has no console:\n${output}`);
  return url;
}

export function sendEach(producer: Producer, records: readonly ProducerRecord[]): Promise<unknown> {
  return Promise.all(records.map((record) => producer.send(record)));
}

export interface RawResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface RawRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** Uses node:http, because `fetch` does not let a caller set the Host header. */
export class ConsoleClient {
  readonly url: string;
  cookie = "";
  readonly #ca: string | undefined;

  /** `ca` is the certificate of a console that uses HTTPS. */
  constructor(url: string, ca?: string) {
    this.url = url;
    this.#ca = ca;
  }

  static async signedIn(url: string, username: string, password: string): Promise<ConsoleClient> {
    const client = new ConsoleClient(url);
    const { status, headers, body } = await client.post("session.open", { username, password });
    if (status !== 200) throw new Error(`The sign-in failed with ${status}: ${body}`);
    client.cookie = headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
    return client;
  }

  async send(
    path: string,
    { method = "GET", headers, body }: RawRequest = {},
  ): Promise<RawResponse> {
    const options = { path, method, headers: { cookie: this.cookie, ...headers } };
    const ca = this.#ca;
    const sent =
      ca === undefined ? request(this.url, options) : secureRequest(this.url, { ...options, ca });
    const [response] = (await once(sent.end(body), "response")) as [IncomingMessage];
    return {
      status: response.statusCode ?? 0,
      headers: response.headers,
      body: await buffer(response),
    };
  }

  post(name: string, input: unknown, headers: RawRequest["headers"] = {}): Promise<RawResponse> {
    const all = { "content-type": "application/json", ...headers };
    return this.send(`/api/${name}`, { method: "POST", headers: all, body: JSON.stringify(input) });
  }

  /** Throws unless the call succeeds. */
  async call<Name extends RouteName>(name: Name, input: InputOf<Name>): Promise<OutputOf<Name>> {
    const { status, body } = await this.post(name, input);
    if (status !== 200) throw new Error(`${name} failed with ${status}: ${body}`);
    return JSON.parse(body.toString());
  }

  /** Executes a previewed plan, and returns the task's final status. */
  async execute({ planId }: { readonly planId: string | null }) {
    const { id } = await this.call("tasks.start", { id: planId ?? "" });
    const status = async () =>
      (await this.call("tasks.list", {})).tasks.find((one) => one.id === id);
    await until("the task has ended", async () => (await status())?.state !== "running");
    return await status();
  }
}
