// Tokens for OAUTHBEARER from the one who issues them (RFC 6749, section 4.4): the client shows its
// id and secret, or a JWT assertion (RFC 7523), and gets a token that is good for a while.

import { type Clock, Fault, reason } from "@odradek/base";
import { PeerRefused } from "../../../outgoing/peer_refused.ts";
import { boundedText } from "../tokens/bounded_text.ts";

export interface TokenEndpoint {
  readonly url: string;
  readonly clientId: string;
  readonly clientSecret: string;
  /** What the token is to allow; undefined: whatever the issuer grants. */
  readonly scope?: string | undefined;
  /** Whether id and secret are URL-encoded, as the RFC wants it and few issuers do. */
  readonly isUrlEncoded?: boolean | undefined;
  /** Time for the issuer's whole answer. */
  readonly timeoutMs: number;
}

export interface AssertionEndpoint extends Pick<TokenEndpoint, "url" | "scope" | "timeoutMs"> {
  /** The assertion is either the grant, or authenticates the client (RFC 7523, 2.1 and 2.2). */
  readonly grant: "jwt-bearer" | "client_credentials";
  readonly clientId: string | undefined;
  readonly assertion: () => Promise<string>;
}

type Issuer = TokenEndpoint | AssertionEndpoint;

interface Issued {
  readonly token: string;
  /** Monotonic ms. */
  readonly renewAtMs: number;
}

/** The part of its lifetime after which a token is renewed, as in Kafka. */
const RENEWAL_PART = 0.8;
/** Refusals that say to come back: too slow, too early, too many. */
const LATER: ReadonlySet<number> = new Set([408, 425, 429]);
/** How much of the provider's error text a message shows. */
const SHOWN_CHARACTERS_MAX = 200;

/**
 * Returns a function for the token to log in with, which asks for another one when that is about to
 * expire. It throws PeerRefused if the issuer refuses the client, and Fault "network".
 */
export function issuedTokens(
  endpoint: Issuer,
  clock: Pick<Clock, "monotonic">,
): () => Promise<string> {
  let known: Issued | undefined;
  let asking: Promise<Issued> | undefined;
  return async () => {
    if (known !== undefined && clock.monotonic() < known.renewAtMs) return known.token;
    asking ??= askFor(endpoint, clock).finally(() => {
      asking = undefined;
    });
    known = await asking;
    return known.token;
  };
}

async function askFor(endpoint: Issuer, clock: Pick<Clock, "monotonic">): Promise<Issued> {
  const askedMs = clock.monotonic();
  const answer = await post(endpoint);
  const { access_token: token, expires_in: lifetimeSeconds } = answer;
  if (typeof token !== "string" || token === "") {
    throw failed(endpoint, "its response has no access_token");
  }
  const lifetimeMs = typeof lifetimeSeconds === "number" ? lifetimeSeconds * 1000 : 0;
  return { token, renewAtMs: askedMs + RENEWAL_PART * lifetimeMs };
}

async function post(endpoint: Issuer): Promise<Record<string, unknown>> {
  const { url, scope, timeoutMs } = endpoint;
  const grant = new URLSearchParams(await grantOf(endpoint));
  if (scope !== undefined) grant.set("scope", scope);
  let text: string;
  let status: number;
  try {
    const response = await fetch(url, {
      method: "POST",
      headers: {
        accept: "application/json",
        ...("clientSecret" in endpoint && { authorization: authorizationOf(endpoint) }),
      },
      body: grant,
      // The secret is for this address alone.
      redirect: "error",
      signal: AbortSignal.timeout(timeoutMs),
    });
    status = response.status;
    text = response.body === null ? "" : await boundedText(response.body);
  } catch (error) {
    const { cause } = error as Error;
    throw failed(endpoint, reason(cause ?? error));
  }
  if (status !== 200 && status !== 201) {
    const fault = failed(endpoint, `status ${status}, ${text.slice(0, SHOWN_CHARACTERS_MAX)}`);
    const isFinal = status >= 400 && status < 500 && !LATER.has(status);
    throw isFinal ? new PeerRefused("SASL_AUTHENTICATION_FAILED", fault.message) : fault;
  }
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch {
    throw failed(endpoint, "its response is not JSON");
  }
}

async function grantOf(endpoint: Issuer): Promise<Record<string, string>> {
  if ("clientSecret" in endpoint) return { grant_type: "client_credentials" };
  const assertion = await endpoint.assertion();
  if (endpoint.grant === "jwt-bearer") {
    return { grant_type: "urn:ietf:params:oauth:grant-type:jwt-bearer", assertion };
  }
  return {
    grant_type: "client_credentials",
    client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    client_assertion: assertion,
    ...(endpoint.clientId && { client_id: endpoint.clientId }),
  };
}

function authorizationOf({ clientId, clientSecret, isUrlEncoded }: TokenEndpoint): string {
  const parts = [clientId, clientSecret];
  const written = isUrlEncoded === true ? parts.map(encodeURIComponent) : parts;
  return `Basic ${Buffer.from(written.join(":")).toString("base64")}`;
}

function failed({ url }: Issuer, why: string): Fault {
  return new Fault("network", `Cannot get a token at "${url}": ${why}`);
}
