// The option `sasl` of `connect`. A failure to obtain a secret counts as a failed connection, which
// the client retries.

import { type Clock, Fault, type Random, reason } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { PeerRefused } from "@odradek/network/outgoing/peer_refused";
import {
  type PasswordCredentials,
  type Secret,
  saslLogin,
  type TokenCredentials,
} from "@odradek/network/security/sasl/client/credentials";
import type { SaslLogin } from "@odradek/network/security/sasl/client/exchange";
import { issuedTokens } from "@odradek/network/security/sasl/client/token_endpoint";
import type { WarningListener } from "../warning.ts";

/** OAuth client credentials (RFC 6749, section 4.4): the client fetches and renews its tokens. */
export interface OAuthClientCredentials {
  readonly mechanism: "OAUTHBEARER";
  /** The URL of the identity provider's token endpoint. */
  readonly tokenEndpoint: string;
  readonly clientId: string;
  readonly clientSecret: string;
  /** Default: none is requested. */
  readonly scope?: string | undefined;
  /** URL-encodes the id and the secret, which some providers require. Default: false. */
  readonly urlEncode?: boolean | undefined;
  /** SASL extensions, sent to the broker with the token (KIP-342). */
  readonly extensions?: Readonly<Record<string, string>> | undefined;
}

export type ClientCredentials = PasswordCredentials | TokenCredentials | OAuthClientCredentials;

export interface CredentialsContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly settings: { readonly requestTimeoutMs: number; readonly onWarning: WarningListener };
}

/** The shortest time between two warnings. */
const QUIET_MS = 15_000;

/** Throws Fault "configuration" if a value is missing or invalid. */
export function loginOf(credentials: ClientCredentials, context: CredentialsContext): SaslLogin {
  const { random } = context;
  if (credentials.mechanism !== "OAUTHBEARER") {
    const { mechanism, username, isDelegationToken } = credentials;
    const password = guarded(credentials.password, "password", context);
    return saslLogin({ mechanism, username, isDelegationToken, password }, random);
  }
  const { mechanism, extensions } = credentials;
  const hasEndpoint = (credentials as Partial<OAuthClientCredentials>).tokenEndpoint !== undefined;
  const source = hasEndpoint
    ? tokensOf(credentials as OAuthClientCredentials, context)
    : (credentials as TokenCredentials).token;
  return saslLogin({ mechanism, extensions, token: guarded(source, "token", context) }, random);
}

/** The messages show no values, which may be secrets. */
function tokensOf(credentials: OAuthClientCredentials, context: CredentialsContext): Secret {
  const { tokenEndpoint: url, clientId, clientSecret, scope, urlEncode } = credentials;
  if ((credentials as Partial<TokenCredentials>).token !== undefined) {
    throw new Fault("configuration", "Pass either sasl.token or sasl.tokenEndpoint, not both");
  }
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (!/^https?:$/.test(parsed?.protocol ?? "") || `${parsed?.username}${parsed?.password}`) {
    const expected = "an https or http URL without a user or password";
    throw new Fault("configuration", `Invalid sasl.tokenEndpoint: expected ${expected}`);
  }
  for (const [name, value] of Object.entries({ clientId, clientSecret })) {
    if (typeof value === "string" && value !== "") continue;
    const why = "sasl.tokenEndpoint requires it as a string";
    throw new Fault("configuration", `sasl.${name} is missing: ${why}`);
  }
  const timeoutMs = Math.ceil(context.settings.requestTimeoutMs);
  const endpoint = { url, clientId, clientSecret, scope, isUrlEncoded: urlEncode, timeoutMs };
  return issuedTokens(endpoint, context.clock);
}

/** Turns an error or a hang of the function into a warning and a retriable error. */
function guarded(secret: Secret, name: string, { clock, settings }: CredentialsContext): Secret {
  if (typeof secret !== "function") return secret;
  const { requestTimeoutMs, onWarning } = settings;
  let quietUntilMs = Number.NEGATIVE_INFINITY;
  const failed = (cause: unknown): never => {
    // The identity provider has rejected the credentials, so a retry cannot succeed.
    if (cause instanceof PeerRefused) throw cause;
    const message = `Cannot get the SASL ${name}: ${reason(cause)}`;
    if (clock.monotonic() >= quietUntilMs) {
      quietUntilMs = clock.monotonic() + QUIET_MS;
      onWarning({ code: "ODRADEK_CREDENTIALS_FAILED", message: `${message}. Still trying.` });
    }
    throw new Fault("network", message, { cause });
  };
  return async () => {
    const result = (async () => await secret())();
    const isInTime = await within(clock, requestTimeoutMs, result).catch(failed);
    if (!isInTime) failed(new Error(`no result within ${requestTimeoutMs} ms`));
    const value: unknown = await result;
    if (typeof value === "string") return value;
    const what = `The function sasl.${name} returned a value of type ${typeof value}`;
    throw new Fault("configuration", `${what}: expected a string`);
  };
}
