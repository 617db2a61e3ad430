// The options of a registry client.

import { Fault } from "@odradek/base";
import { checkOptions } from "@odradek/client/internal";
import type { SerdeWarningListener } from "../warning.ts";

/** HTTP Basic authentication, or a bearer token. A function is called for every request. */
export type RegistryAuth =
  | { readonly username: string; readonly password: string }
  | { readonly token: string | (() => string | Promise<string>) };

/** Each is the content of a PEM file. */
export interface RegistryTls {
  /** Default: the CAs of Node.js. */
  readonly ca?: string | Uint8Array | undefined;
  readonly cert?: string | Uint8Array | undefined;
  readonly key?: string | Uint8Array | undefined;
  /** The password of `key`. */
  readonly passphrase?: string | undefined;
}

export interface SchemaRegistryOptions {
  /** Default: the user and password in the URL, if it has any. */
  readonly auth?: RegistryAuth | undefined;
  readonly tls?: RegistryTls | undefined;
  /** Added to every request. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The time limit of one attempt. Default: 10 s. */
  readonly timeoutMs?: number | undefined;
  /** How often to retry when all URLs have failed. The backoff doubles from 100 ms. Default: 4. */
  readonly retries?: number | undefined;
  /** Whether serdes register their schema. If false, it must already exist. Default: true. */
  readonly register?: boolean | undefined;
  /** Whether the registry normalizes schemas that are registered or looked up. Default: false. */
  readonly normalize?: boolean | undefined;
  /** Receives the warnings of all serdes of this registry. Default: `process.emitWarning`. */
  readonly onWarning?: SerdeWarningListener | undefined;
  /** Replaces the global `fetch`, for example to use a proxy. It takes precedence over `tls`. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
}

/** Returns the options. Throws Fault "configuration" for an unknown name. */
export function checkOptionNames<Options extends object>(
  options: Options,
  names: readonly string[],
  of: string,
): Options {
  checkOptions<object>(options, { of, known: Object.fromEntries(names.map((one) => [one, true])) });
  return options;
}

export function checkRegistryOptions(options: SchemaRegistryOptions): void {
  const names = [
    "auth",
    "tls",
    "headers",
    "timeoutMs",
    "retries",
    "register",
    "normalize",
    "fetch",
    "onWarning",
  ];
  checkOptionNames(options, names, "schemaRegistry()");
  const { auth, tls, timeoutMs = 1, retries = 0 } = options;
  if (auth !== undefined) checkOptionNames(auth, ["username", "password", "token"], "auth");
  if (tls !== undefined) checkOptionNames(tls, ["ca", "cert", "key", "passphrase"], "tls");
  const isAuth =
    auth === undefined || Object.hasOwn(auth, "token") || Object.hasOwn(auth, "password");
  const problem = [
    isAuth || "auth: expected { username, password } or { token }",
    (Number.isInteger(timeoutMs) && timeoutMs > 0) || `timeoutMs ${timeoutMs}: expected 1 or more`,
    (Number.isInteger(retries) && retries >= 0) || `retries ${retries}: expected 0 or more`,
    ["undefined", "function"].includes(typeof options.onWarning) ||
      "onWarning: expected a function",
  ].find((check) => check !== true);
  if (problem !== undefined) throw new Fault("configuration", `Invalid ${problem}`);
}
