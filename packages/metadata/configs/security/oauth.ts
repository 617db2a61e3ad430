// Which tokens of OAuth a listener takes: signed ones, whose provider and audience are named, or
// unsecured ones, which anybody can write. A doubt closes: nothing falls back to the latter.

import { type BrokerConfigName, type BrokerConfigValue, withoutListener } from "../catalogue.ts";
import type { ResolvedConfig } from "../resolved_config.ts";
import { securityRefusal } from "./refusal.ts";

/** Tokens with the signature of an identity provider. */
export interface SignedTokenConfig {
  readonly kind: "signed";
  /** Where the provider publishes its keys. */
  readonly keysUrl: string;
  readonly refreshMs: number;
  readonly retryMs: number;
  readonly retryMsMax: number;
  /** Empty: a token may be for anybody. */
  readonly audiences: readonly string[];
  /** Undefined: anybody may have issued it. */
  readonly issuer: string | undefined;
  readonly clockSkewMs: number;
  readonly subjectClaim: string;
  readonly scopeClaim: string;
}

/** Tokens without a signature, for tests. */
export interface UnsecuredTokenConfig {
  readonly kind: "unsecured";
  readonly subjectClaim: string;
  readonly scopeClaim: string;
  readonly requiredScopes: readonly string[];
  readonly clockSkewMs: number;
}

type IdentityConfig = Readonly<
  Partial<
    Record<"groupsClaim" | "prefix" | "fallbackClaim" | "fallbackPrefix" | "displayClaim", string>
  >
>;

export type TokenConfig = (SignedTokenConfig | UnsecuredTokenConfig) & IdentityConfig;

export const GROUPS_CLAIM_KEY = "odradek.oauth.groups.claim";

/** Whether any listener of the node reads groups from tokens. */
export function usesGroups({ settings }: ResolvedConfig): boolean {
  return [...settings.values()].some(
    ({ name, text }) => withoutListener(name) === GROUPS_CLAIM_KEY && text.trim() !== "",
  );
}

export interface TokenSources {
  /** The value of a key for the mechanism of the listener. */
  readonly value: <N extends BrokerConfigName>(name: N) => BrokerConfigValue<N>;
  /** The class that checks tokens; null: none is named. */
  readonly handler: string | null;
  /** The key that names it. */
  readonly handlerKey: string;
  /** Options of the JAAS entry. */
  readonly options: ReadonlyMap<string, string>;
  /** URLs that may be called. */
  readonly allowedUrls: readonly string[];
}

const PACKAGE = "org.apache.kafka.common.security.oauthbearer";
const SIGNED = `${PACKAGE}.OAuthBearerValidatorCallbackHandler`;
const SIGNED_ALSO = [SIGNED, `${PACKAGE}.secured.OAuthBearerValidatorCallbackHandler`];
const UNSECURED = `${PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`;
/** These have an effect only on signed tokens. */
const SIGNED_KEYS = [
  "sasl.oauthbearer.jwks.endpoint.url",
  "sasl.oauthbearer.expected.issuer",
  "sasl.oauthbearer.expected.audience",
] as const;

/** Throws Fault "configuration". */
export function readTokens(sources: TokenSources): TokenConfig {
  const { value } = sources;
  const identity = {
    groupsClaim: value("odradek.oauth.groups.claim"),
    prefix: value("odradek.oauth.username.prefix"),
    fallbackClaim: value("odradek.oauth.fallback.username.claim"),
    fallbackPrefix: value("odradek.oauth.fallback.username.prefix"),
    displayClaim: value("odradek.oauth.display.name.claim"),
  } satisfies Record<keyof IdentityConfig, unknown>;
  const given = Object.entries(identity).filter(([, text]) => text);
  return { ...readValidation(sources), ...Object.fromEntries(given) };
}

function readValidation(sources: TokenSources): TokenConfig {
  const { handler, handlerKey, value } = sources;
  if (handler !== null && SIGNED_ALSO.includes(handler)) return readSigned(sources);
  if (handler !== null && handler !== UNSECURED) {
    throw securityRefusal(handlerKey, `Java classes cannot be loaded; use ${SIGNED}`);
  }
  const signedKey = SIGNED_KEYS.find((key) => String(value(key) ?? "").trim() !== "");
  if (signedKey !== undefined) {
    const why = `without it, unsigned tokens are accepted although ${signedKey} is set`;
    throw securityRefusal(handlerKey, `${why}; set it to ${SIGNED}`);
  }
  const options = [...sources.options.keys()].filter((name) => name !== "debug");
  const isForTests = options.length > 0 && options.every((name) => name.startsWith("unsecured"));
  if (handler === null && !isForTests) {
    const why = "without it, any client can authenticate under any name with an unsigned token";
    throw securityRefusal(handlerKey, `${why}; set it to ${SIGNED}, or for tests to ${UNSECURED}`);
  }
  return readUnsecured(sources);
}

function readSigned({ value, options, allowedUrls }: TokenSources): SignedTokenConfig {
  const urlKey = "sasl.oauthbearer.jwks.endpoint.url";
  const keysUrl = value(urlKey);
  if (keysUrl === null || !/^(https?|file):/i.test(keysUrl)) {
    throw securityRefusal(urlKey, "it must be the http, https or file URL of the provider's JWKS");
  }
  if (!allowedUrls.includes(keysUrl)) {
    const option = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${keysUrl}`;
    throw securityRefusal(urlKey, `${keysUrl} is not allowed; add ${option} to KAFKA_OPTS`);
  }
  const audiences = value("sasl.oauthbearer.expected.audience").filter((one) => one !== "");
  if (audiences.length === 0 && !value("sasl.oauthbearer.allow.unverified.audience")) {
    const other = "sasl.oauthbearer.allow.unverified.audience=true";
    const why = `set it to the audience of the tokens, or set ${other}`;
    throw securityRefusal("sasl.oauthbearer.expected.audience", why);
  }
  const issuer = value("sasl.oauthbearer.expected.issuer")?.trim() || undefined;
  if (issuer === undefined && !value("sasl.oauthbearer.allow.unverified.issuer")) {
    const why =
      "set it to the issuer of the tokens, or set sasl.oauthbearer.allow.unverified.issuer=true";
    throw securityRefusal("sasl.oauthbearer.expected.issuer", why);
  }
  const store = [...options.keys()].find((name) => name.startsWith("ssl."));
  if (store !== undefined) {
    const remedy = "set NODE_EXTRA_CA_CERTS to the CA of the provider's certificate";
    throw securityRefusal(`the option ${store} of the JAAS entry`, `it has no effect; ${remedy}`);
  }
  return {
    kind: "signed",
    keysUrl,
    refreshMs: value("sasl.oauthbearer.jwks.endpoint.refresh.ms"),
    retryMs: value("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
    retryMsMax: value("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"),
    audiences,
    issuer,
    clockSkewMs: 1000 * value("sasl.oauthbearer.clock.skew.seconds"),
    subjectClaim: value("sasl.oauthbearer.sub.claim.name"),
    scopeClaim: value("sasl.oauthbearer.scope.claim.name"),
  };
}

function readUnsecured({ options }: TokenSources): UnsecuredTokenConfig {
  const option = (name: string): string => options.get(`unsecuredValidator${name}`)?.trim() ?? "";
  const skew = option("AllowableClockSkewMs") || "0";
  if (!/^\d{1,9}$/.test(skew)) {
    throw securityRefusal(
      "unsecuredValidatorAllowableClockSkewMs",
      "it must be a number of milliseconds",
    );
  }
  return {
    kind: "unsecured",
    subjectClaim: option("PrincipalClaimName") || "sub",
    scopeClaim: option("ScopeClaimName") || "scope",
    requiredScopes: option("RequiredScope")
      .split(" ")
      .filter((scope) => scope !== ""),
    clockSkewMs: Number(skew),
  };
}
