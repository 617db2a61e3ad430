// Calls a registry's REST API: authenticates, fails over between URLs, retries, and converts error
// responses to exceptions.

import { Fault, reason, sleep, systemClock, unlessAborted } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { SchemaRegistryError, RegistryUnavailable } from "../errors.ts";
import type { RegistryAuth, SchemaRegistryOptions } from "./options.ts";
import { type RegistryRequest, sendRequest } from "./transport.ts";

export interface RestCall {
  readonly method?: RegistryRequest["method"];
  /** The segments, not yet encoded. */
  readonly path: readonly (string | number)[];
  /** False and undefined values are omitted. */
  readonly query?: Readonly<Record<string, string | boolean | undefined>>;
  readonly body?: object;
  /** Overrides the option of the client. */
  readonly retries?: number;
}

interface Endpoint {
  /** Without credentials or a trailing slash. */
  readonly url: string;
  readonly auth: RegistryAuth | undefined;
}

const MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";
const DEFAULTS = { timeoutMs: 10_000, retries: 4 };
const NOT_CONNECTED = /^(?:(?:connect|getaddrinfo) E[A-Z_]+\b|ECONNREFUSED$)/;
const BACKOFF_MS = { first: 100, max: 5000 };

export class RestClient {
  readonly #options: SchemaRegistryOptions;
  /** The first is the one that responded last. */
  #endpoints: readonly Endpoint[];

  constructor(urls: string | readonly string[], options: SchemaRegistryOptions) {
    const list = [urls].flat().flatMap((url) => String(url).split(","));
    // A comma in a password splits the URL, so even a part without "@" may be secret.
    const isSecret = list.some((url) => url.includes("@"));
    this.#endpoints = (list.length === 0 ? [""] : list).map((url) =>
      endpointOf(url, options, isSecret),
    );
    this.#options = options;
  }

  /** Returns the parsed response. Throws SchemaRegistryError or RegistryUnavailable. */
  async call<T>(call: RestCall): Promise<T> {
    // A deletion may have succeeded without a response. Repeated, it could delete another version.
    const isDeletion = call.method === "DELETE";
    const retries = isDeletion ? 0 : (call.retries ?? this.#options.retries ?? DEFAULTS.retries);
    const target = targetOf(call);
    for (let round = 0; ; round++) {
      const failures: string[] = [];
      let cause: unknown;
      for (const endpoint of this.#endpoints) {
        try {
          return (await this.#attempt(endpoint, target, call)) as T;
        } catch (error) {
          if (error instanceof SchemaRegistryError && !isTransient(error.status)) throw error;
          failures.push(`${endpoint.url}: ${describe(error)}`);
          cause = error;
          if (isDeletion && !NOT_CONNECTED.test(describe(error))) break;
        }
      }
      if (round >= retries) {
        throw new RegistryUnavailable(
          `Cannot reach the schema registry at ${failures.join("; ")}`,
          { cause },
        );
      }
      await sleep(systemClock, exponentialBackoff(round, BACKOFF_MS.first, BACKOFF_MS.max));
    }
  }

  async #attempt(endpoint: Endpoint, target: string, call: RestCall): Promise<unknown> {
    const options = this.#options;
    const signal = AbortSignal.timeout(options.timeoutMs ?? DEFAULTS.timeoutMs);
    const authorization =
      endpoint.auth && (await unlessAborted(credentials(endpoint.auth), signal));
    const request: RegistryRequest = {
      method: call.method ?? "GET",
      headers: {
        accept: `${MEDIA_TYPE}, application/json`,
        ...(call.body === undefined ? {} : { "content-type": MEDIA_TYPE }),
        ...(authorization === undefined ? {} : { authorization }),
        ...options.headers,
      },
      body: call.body === undefined ? null : JSON.stringify(call.body),
      signal,
    };
    const { status, body } = await sendRequest(endpoint.url + target, request, options);
    if (!isTransient(status)) {
      this.#endpoints = [endpoint, ...this.#endpoints.filter((other) => other !== endpoint)];
    }
    const json = parsedOrUndefined(body);
    if (status >= 300) throw errorOf(status, json, endpoint);
    if (json === undefined) throw new Error("the response is not JSON");
    return json;
  }
}

function endpointOf(
  given: string,
  { auth, tls }: SchemaRegistryOptions,
  isSecret: boolean,
): Endpoint {
  const url = URL.parse(given.trim());
  const protocols = tls === undefined ? ["http:", "https:"] : ["https:"];
  if (url === null || !protocols.includes(url.protocol)) {
    const shown = isSecret ? "with credentials" : `"${given}"`;
    const expected = protocols.map((protocol) => `${protocol}//HOST:PORT`).join(" or ");
    throw new Fault("configuration", `Invalid schema registry URL ${shown}: expected ${expected}`);
  }
  const [username = "", password = ""] = [url.username, url.password].map(decodeURIComponent);
  return {
    url: url.origin + url.pathname.replace(/\/$/, ""),
    auth: auth ?? (username === "" ? undefined : { username, password }),
  };
}

function targetOf({ path, query = {} }: RestCall): string {
  // A URL cannot hold these as a segment: the request would go to another resource.
  const invalid = path.find((segment) => /^\.{0,2}$/.test(String(segment)));
  if (invalid !== undefined) throw new Fault("configuration", `Invalid subject "${invalid}"`);
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== false);
  const parameters = given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`);
  const search = parameters.length === 0 ? "" : `?${parameters.join("&")}`;
  return `/${path.map(encodeURIComponent).join("/")}${search}`;
}

async function credentials(auth: RegistryAuth): Promise<string> {
  if (!("token" in auth)) {
    return `Basic ${Buffer.from(`${auth.username}:${auth.password}`).toString("base64")}`;
  }
  const token = (typeof auth.token === "function" ? await auth.token() : auth.token).trim();
  // The error of `fetch` for an invalid header would show the token.
  if (/[^ -~]/.test(token)) throw new Error("the bearer token has invalid characters");
  return `Bearer ${token}`;
}

function isTransient(status: number): boolean {
  return status >= 500 || status === 408 || status === 429;
}

function parsedOrUndefined(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function errorOf(status: number, body: unknown, { url }: Endpoint): SchemaRegistryError {
  const { error_code: code, message } = (body ?? {}) as Record<string, unknown>;
  if (typeof code === "number" && typeof message === "string") {
    return new SchemaRegistryError(message, { status, code });
  }
  return new SchemaRegistryError(`Unexpected HTTP status ${status} from ${url}`, {
    status,
    code: 0,
  });
}

/** `fetch` reports every network error as "fetch failed", with the reason as its cause. */
function describe(error: unknown): string {
  const { cause } = error as { cause?: { message?: string; code?: string } };
  const text = cause?.message || cause?.code || reason(error);
  return text.includes("wrong version number") ? "it does not use TLS; try http://" : text;
}
