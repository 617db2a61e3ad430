// A client's SASL credentials, from an application or a configuration.

import { Fault, type Random } from "@odradek/base";
import { isScramMechanism, type ScramMechanism } from "../scram.ts";
import type { ClientExchange, SaslLogin } from "./exchange.ts";
import { oauthBearerExchange } from "./oauthbearer.ts";
import { plainExchange } from "./plain.ts";
import { scramExchange } from "./scram.ts";

/** A secret, or a function that returns it. It is called for each login: secrets may change. */
export type Secret = string | (() => string | Promise<string>);

/** A user with a password. */
export interface PasswordCredentials {
  readonly mechanism: "PLAIN" | ScramMechanism;
  readonly username: string;
  readonly password: Secret;
  /**
   * Whether `username` is the id of a delegation token and `password` its HMAC in base64 (KIP-48).
   * For SCRAM only. Default: false.
   */
  readonly isDelegationToken?: boolean | undefined;
}

/** A token that identifies a principal. */
export interface TokenCredentials {
  readonly mechanism: "OAUTHBEARER";
  /** A JSON Web Token, as its issuer wrote it. */
  readonly token: Secret;
  /** Sent along with the token, by name (KIP-342). */
  readonly extensions?: Readonly<Record<string, string>> | undefined;
}

export type SaslCredentials = PasswordCredentials | TokenCredentials;

export const CLIENT_MECHANISMS = [
  "PLAIN",
  "SCRAM-SHA-256",
  "SCRAM-SHA-512",
  "OAUTHBEARER",
] as const;

/** How to log in with them. Throws Fault "configuration" if something is missing or unknown. */
export function saslLogin(credentials: SaslCredentials, random: Random): SaslLogin {
  const { mechanism } = credentials;
  const isToken = mechanism === "OAUTHBEARER" || credentials.isDelegationToken === true;
  const username = !isToken && "username" in credentials ? credentials.username : undefined;
  return { mechanism, username, begin: exchangeOf(credentials, random), random };
}

function exchangeOf(credentials: SaslCredentials, random: Random): () => ClientExchange {
  const { mechanism } = credentials;
  if (mechanism === "OAUTHBEARER") {
    const { token, extensions } = credentials;
    check(token, "token", mechanism);
    return () => oauthBearerExchange(async () => ({ value: await reveal(token), extensions }));
  }
  if (mechanism !== "PLAIN" && !isScramMechanism(mechanism)) throw unknownMechanism(mechanism);
  const { username, password: secret, isDelegationToken: isToken = false } = credentials;
  check(username, "username", mechanism);
  check(secret, "password", mechanism);
  const password = () => reveal(secret);
  if (mechanism !== "PLAIN") {
    return () => scramExchange(mechanism, { username, password, isToken }, random);
  }
  if (isToken) {
    throw new Fault("configuration", "Delegation tokens require SCRAM, not PLAIN");
  }
  return () => plainExchange(username, password);
}

async function reveal(secret: Secret): Promise<string> {
  return typeof secret === "function" ? await secret() : secret;
}

/** The message names no value: it may be a secret in the wrong place. */
function check(value: unknown, name: string, mechanism: string): void {
  const isGiven = typeof value === "function" || (typeof value === "string" && value !== "");
  if (isGiven) return;
  throw new Fault("configuration", `sasl.${name} is missing: ${mechanism} requires it as a string`);
}

function unknownMechanism(mechanism: unknown): Fault {
  const known = CLIENT_MECHANISMS.join(", ");
  const text = `Cannot use sasl.mechanism ${JSON.stringify(mechanism)}: expected one of ${known}`;
  const isKerberos = mechanism === "GSSAPI";
  const hint = isKerberos ? "; in this client library, Kerberos is not supported" : "";
  return new Fault("configuration", text + hint);
}
