// Who a process is when it logs in to others by SASL, from an entry of JAAS and the keys beside it.
// Clients and nodes name it in the same way. What only a Java class could do is refused by name.

import { Fault } from "@odradek/base";
import type { BrokerConfigName, BrokerConfigValue } from "../catalogue.ts";
import { ALLOWED_URLS } from "../sources/java_properties.ts";
import { type AssertionOrigin, hasClientAssertion, readAssertion } from "./assertion.ts";
import type { JaasEntry } from "./jaas.ts";
import {
  KERBEROS_MODULE,
  type KerberosIdentity,
  readKerberosIdentity,
} from "./kerberos/login_module.ts";

export interface PasswordIdentity {
  readonly mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
  readonly username: string;
  readonly password: string;
  /** Whether these are the id and the HMAC of a delegation token. */
  readonly isDelegationToken: boolean;
}

export interface TokenIdentity {
  readonly mechanism: "OAUTHBEARER";
  readonly source: TokenOrigin;
  /** Sent along with the token. */
  readonly extensions: Readonly<Record<string, string>>;
}

export type TokenOrigin =
  | {
      readonly kind: "unsecured";
      readonly claims: Readonly<Record<string, unknown>>;
      readonly lifetimeSeconds: number;
    }
  | {
      readonly kind: "endpoint";
      readonly url: string;
      readonly clientId: string;
      readonly clientSecret: string;
      readonly scope: string | undefined;
      readonly isUrlEncoded: boolean;
      readonly timeoutMs: number;
    }
  | {
      readonly kind: "assertion";
      readonly url: string;
      readonly grant: "jwt-bearer" | "client_credentials";
      readonly assertion: AssertionOrigin;
      readonly clientId: string | undefined;
      readonly scope: string | undefined;
      readonly timeoutMs: number;
    }
  /** Read for each login: others may write a new token into it. */
  | { readonly kind: "file"; readonly path: string };

export type SaslIdentity = PasswordIdentity | TokenIdentity | KerberosIdentity;

export interface IdentityKeys {
  readonly mechanism: SaslIdentity["mechanism"];
  readonly entry: JaasEntry;
  /** Returns the name of a key as the user writes it here, for messages. */
  readonly nameOf: (name: BrokerConfigName) => string;
  readonly value: <N extends BrokerConfigName>(name: N) => BrokerConfigValue<N>;
  /** The URLs that may be called. */
  readonly allowedUrls: readonly string[];
}

const KAFKA = "org.apache.kafka.common.security";
const PASSWORD_MODULES = [
  `${KAFKA}.plain.PlainLoginModule`,
  `${KAFKA}.scram.ScramLoginModule`,
] as const;
const TOKEN_MODULE = `${KAFKA}.oauthbearer.OAuthBearerLoginModule`;
const ISSUED = [
  `${KAFKA}.oauthbearer.OAuthBearerLoginCallbackHandler`,
  `${KAFKA}.oauthbearer.secured.OAuthBearerLoginCallbackHandler`,
];
const RETRIEVERS = ["Default", "ClientCredentials", "JwtBearer", "File"].map(
  (name) => `${KAFKA}.oauthbearer.${name}JwtRetriever`,
);
/** With the login module that stands for each. */
const MECHANISMS = {
  "PLAIN": PASSWORD_MODULES[0],
  "SCRAM-SHA-256": PASSWORD_MODULES[1],
  "SCRAM-SHA-512": PASSWORD_MODULES[1],
  "OAUTHBEARER": TOKEN_MODULE,
  "GSSAPI": KERBEROS_MODULE,
} as const;
const TOKEN_TIMEOUT_MS = 10_000;
const LIFETIME_SECONDS = "3600";

/**
 * Returns the login module that a client of this mechanism names. `key`: which property names the
 * mechanism. Throws Fault "configuration" for one that is not there.
 */
export function loginModule(mechanism: string, key: string): string {
  if (isClientMechanism(mechanism)) return MECHANISMS[mechanism];
  const known = Object.keys(MECHANISMS).join(", ");
  throw wrong(key, `unknown SASL mechanism ${mechanism}; set it to one of ${known}`);
}

/** Throws Fault "configuration", with the key, for what is missing or cannot be honoured. */
export function readIdentity(keys: IdentityKeys): SaslIdentity {
  const {
    mechanism,
    entry: { module, options },
    nameOf,
  } = keys;
  const jaas = nameOf("sasl.jaas.config");
  const hasPassword = mechanism !== "OAUTHBEARER" && mechanism !== "GSSAPI";
  const known: readonly string[] = hasPassword ? PASSWORD_MODULES : [MECHANISMS[mechanism]];
  if (!known.includes(module)) {
    const why = `${mechanism} does not match the login module ${module}`;
    throw wrong(jaas, `${why}; use ${MECHANISMS[mechanism]}`);
  }
  if (mechanism === "OAUTHBEARER") {
    const source = tokenSource(keys);
    const prefix = source.kind === "unsecured" ? "unsecuredLoginExtension_" : "extension_";
    return { mechanism, source, extensions: optionsFrom(options, prefix) };
  }
  const handler = keys.value("sasl.login.callback.handler.class");
  if (handler !== null) throw javaClass(nameOf("sasl.login.callback.handler.class"), handler);
  if (mechanism === "GSSAPI") {
    const service = keys.value("sasl.kerberos.service.name");
    return readKerberosIdentity(options, service, (problem) => wrong(jaas, problem));
  }
  const [username, password] = [options.get("username"), options.get("password")];
  if (username === undefined || password === undefined) {
    const missing = username === undefined ? "username" : "password";
    throw wrong(jaas, `the entry has no ${missing}; add ${missing}="…"`);
  }
  const isDelegationToken = options.get("tokenauth")?.toLowerCase() === "true";
  if (isDelegationToken && mechanism === "PLAIN") {
    throw wrong(jaas, "delegation tokens (tokenauth) require SCRAM, not PLAIN");
  }
  return { mechanism, username, password, isDelegationToken };
}

export function isClientMechanism(name: string): name is SaslIdentity["mechanism"] {
  return Object.hasOwn(MECHANISMS, name);
}

type CredentialKey =
  | "sasl.oauthbearer.client.credentials.client.id"
  | "sasl.oauthbearer.client.credentials.client.secret";

function tokenSource(keys: IdentityKeys): TokenOrigin {
  const { entry, value, nameOf } = keys;
  const handler = value("sasl.login.callback.handler.class");
  if (handler === null) return unsecuredSource(keys);
  if (!ISSUED.includes(handler)) {
    const key = nameOf("sasl.login.callback.handler.class");
    throw javaClass(key, handler, ISSUED);
  }
  const retriever = value("sasl.oauthbearer.jwt.retriever.class");
  if (retriever !== null && !RETRIEVERS.includes(retriever)) {
    throw javaClass(nameOf("sasl.oauthbearer.jwt.retriever.class"), retriever, RETRIEVERS);
  }
  const url = allowedUrl(keys);
  if (url.protocol === "file:") return { kind: "file", path: decodeURIComponent(url.pathname) };
  const endpoint = {
    url: url.href,
    scope: value("sasl.oauthbearer.scope") ?? entry.options.get("scope"),
    timeoutMs: value("sasl.login.read.timeout.ms") ?? TOKEN_TIMEOUT_MS,
  };
  const grant = retriever?.endsWith(".JwtBearerJwtRetriever") ? "jwt-bearer" : "client_credentials";
  if (grant === "jwt-bearer" || hasClientAssertion(keys)) {
    const clientId =
      value("sasl.oauthbearer.client.credentials.client.id") ?? entry.options.get("clientId");
    return { kind: "assertion", ...endpoint, grant, clientId, assertion: readAssertion(keys) };
  }
  const credential = (key: CredentialKey, option: string): string => {
    const found = value(key) ?? entry.options.get(option);
    if (found) return found;
    throw wrong(nameOf(key), "it is missing, and the token endpoint requires it");
  };
  return {
    kind: "endpoint",
    ...endpoint,
    clientId: credential("sasl.oauthbearer.client.credentials.client.id", "clientId"),
    clientSecret: credential("sasl.oauthbearer.client.credentials.client.secret", "clientSecret"),
    isUrlEncoded: false,
  };
}

/** A user who can set the URL must not be able to send secrets to any address. */
function allowedUrl({ value, nameOf, allowedUrls }: IdentityKeys): URL {
  const key = nameOf("sasl.oauthbearer.token.endpoint.url");
  const text = value("sasl.oauthbearer.token.endpoint.url");
  if (text === null) throw wrong(key, "it is missing; set it to the URL of the token endpoint");
  const url = URL.parse(text);
  if (url === null || !["http:", "https:", "file:"].includes(url.protocol)) {
    throw wrong(key, `"${text}" is not an http, https or file URL`);
  }
  if (allowedUrls.includes(text)) return url;
  const remedy = `add -D${ALLOWED_URLS}=${text} to KAFKA_OPTS`;
  throw wrong(key, `"${text}" is not an allowed URL; ${remedy}`);
}

function javaClass(key: string, name: string, [known]: readonly string[] = []): Fault {
  const remedy = known === undefined ? "remove the key" : `use ${known}, or remove the key`;
  return wrong(key, `the Java class ${name} cannot be loaded; ${remedy}`);
}

/** A token without a signature, as the options describe it: for tests. */
function unsecuredSource({ entry: { options }, nameOf }: IdentityKeys): TokenOrigin {
  const strings = optionsFrom(options, "unsecuredLoginStringClaim_");
  const numbers = Object.entries(optionsFrom(options, "unsecuredLoginNumberClaim_")).map(
    ([name, text]) => [name, Number(text)],
  );
  // The first sign separates the others.
  const lists = Object.entries(optionsFrom(options, "unsecuredLoginListClaim_")).map(
    ([name, text]) => [name, text.length > 1 ? text.slice(1).split(text.slice(0, 1)) : []],
  );
  const claims = { ...strings, ...Object.fromEntries([...numbers, ...lists]) };
  const subject = options.get("unsecuredLoginPrincipalClaimName") || "sub";
  if (!claims[subject]) {
    const remedy =
      `add unsecuredLoginStringClaim_${subject}="…", or set ` +
      `${nameOf("sasl.login.callback.handler.class")} to ${ISSUED[0]} for signed tokens`;
    throw wrong(nameOf("sasl.jaas.config"), `the entry does not name a principal; ${remedy}`);
  }
  const seconds = Number(options.get("unsecuredLoginLifetimeSeconds") ?? LIFETIME_SECONDS);
  return { kind: "unsecured", claims, lifetimeSeconds: seconds };
}

/** The options whose names begin with a prefix, by what follows it. */
function optionsFrom(options: JaasEntry["options"], prefix: string): Record<string, string> {
  const found = [...options].filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(found.map(([name, text]) => [name.slice(prefix.length), text]));
}

/** Never with the value of a secret. */
function wrong(key: string, why: string): Fault {
  return new Fault("configuration", `Cannot use ${key}: ${why}`);
}
