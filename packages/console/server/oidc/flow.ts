// Sign-in by the authorization code flow with PKCE. Loaded at the first attempt.
//
//   1. The page calls `session.redirect`, and gets the provider's URL and a cookie with a secret.
//   2. The provider sends the browser to /oidc/callback, which serves the ordinary page.
//   3. The page posts its query to `session.callback`, with the cookie.
//
// The state, nonce and code verifier are hashes of the secret, so the node stores nothing for an
// anonymous browser. Each attempt has its own cookie, so that several tabs can sign in at once.

import { createHmac, timingSafeEqual } from "node:crypto";
import { reason } from "@odradek/base";
import { type AppContext, HttpError, type HttpRequest } from "@odradek/http";
import type { OidcSettings } from "@odradek/metadata/configs/node/http/console";
import { RareLines } from "@odradek/network";
import { auditAuthentication } from "@odradek/network/audit/event";
import { cookieHeader, cookieIn } from "../cookies.ts";
import { OidcGrant, type VerifiedTokens } from "./grant.ts";
import { type AttemptProofs, type IssuedTokens, OidcProvider } from "./provider.ts";

export interface CompletedSignIn {
  readonly grant: OidcGrant;
  /** The path at which the sign-in began, without the base path. */
  readonly returnTo: string;
  /** The Set-Cookie header that removes the attempt's cookie. */
  readonly cookie: string;
}

const COOKIE_PREFIX = "odradek-oidc-";
const ATTEMPT_SECONDS = 600;
const TOKEN_REJECTED =
  "The brokers reject the provider's token; the node's log has the reason. It must be a JWT that " +
  "matches sasl.oauthbearer.expected.audience and sasl.oauthbearer.expected.issuer";

export class OidcFlow {
  readonly #context: AppContext;
  readonly #publicUrl: string;
  readonly #provider: OidcProvider;
  readonly #lines: RareLines;

  constructor(context: AppContext, settings: OidcSettings, publicUrl: string) {
    this.#context = context;
    this.#publicUrl = publicUrl;
    this.#provider = new OidcProvider(settings, publicUrl, context.clock);
    this.#lines = new RareLines(context.clock, context.logger);
  }

  /** Returns the provider's URL and a Set-Cookie header. Throws HttpError 400 or 503. */
  async begin(returnTo: string, request: HttpRequest): Promise<Record<"url" | "cookie", string>> {
    const { origin } = new URL(this.#publicUrl);
    if ((request.header("origin") ?? origin) !== origin) {
      throw new HttpError(400, `Single sign-on works only at ${this.#publicUrl}/: open that URL`);
    }
    checkReturnPath(returnTo);
    const parts = [Buffer.from(this.#context.random.bytes(32)), Buffer.from(returnTo)];
    const secret = parts.map((part) => part.toString("base64url")).join(".");
    const proofs = proofsOf(secret);
    const url = await this.#provider.authorizationUrl(proofs).catch((error: unknown) => {
      this.#warn("discovery", reason(error));
      throw error;
    });
    return { url, cookie: this.#cookie(proofs.state, secret) };
  }

  /** Throws HttpError 400, 401, 429 or 503. */
  async complete(query: string, request: HttpRequest): Promise<CompletedSignIn> {
    const { clientAddress } = request;
    const { issued, ...result } = await this.#redeem(query, request).catch((error: unknown) => {
      const attempt = {
        listener: "HTTP",
        clientAddress,
        mechanism: "OAUTHBEARER",
        user: undefined,
      };
      const { audit } = this.#context.logger;
      auditAuthentication(audit, { ...attempt, error: "failed authentication" });
      this.#warn("sign-in", `Console sign-in from ${clientAddress}: ${reason(error)}`);
      throw error;
    });
    const verify = (tokens: IssuedTokens) => this.#verify(tokens, clientAddress);
    const warn = (message: string): void => this.#warn("grant", message);
    const context = { clock: this.#context.clock, provider: this.#provider, verify, warn };
    return { ...result, grant: new OidcGrant(await verify(issued), context) };
  }

  async #redeem(query: string, request: HttpRequest) {
    const state = new URLSearchParams(query).get("state") ?? "";
    const secret = /^[\w-]{43}$/.test(state) ? cookieIn(request, COOKIE_PREFIX + state) : "";
    const proofs = proofsOf(secret);
    if (secret === "" || !timingSafeEqual(Buffer.from(state), Buffer.from(proofs.state))) {
      const cause = "it has expired, or began in another browser";
      throw new HttpError(401, `The state of this sign-in is unknown: ${cause}. Sign in again`);
    }
    const returnTo = Buffer.from(secret.split(".")[1] ?? "", "base64url").toString();
    checkReturnPath(returnTo);
    const issued = await this.#provider.redeem(query, proofs);
    return { issued, returnTo, cookie: this.#cookie(state, "") };
  }

  /** The listener determines the principal, exactly as for a Kafka client with this token. */
  async #verify(tokens: IssuedTokens, clientAddress: string): Promise<VerifiedTokens> {
    const { access, clock } = this.#context;
    const { principal } = await access
      .signIn({ token: tokens.bearer }, { clientAddress })
      .catch((error: unknown) => {
        const isRejected = error instanceof HttpError && error.status === 401;
        throw isRejected ? new HttpError(401, TOKEN_REJECTED) : error;
      });
    const claims = Buffer.from(tokens.bearer.split(".")[1] ?? "", "base64url").toString();
    const expiresAtMs = 1000 * (JSON.parse(claims) as { readonly exp: number }).exp;
    if (expiresAtMs > clock.now()) return { ...tokens, principal, expiresAtMs };
    throw new HttpError(401, "The provider's token has already expired: check both clocks");
  }

  #cookie(state: string, secret: string): string {
    const { pathname: path, protocol } = new URL(`${this.#publicUrl}/api/session.callback`);
    const maxAgeSeconds = secret === "" ? 0 : ATTEMPT_SECONDS;
    const scope = { path, isSecure: protocol === "https:", maxAgeSeconds };
    return cookieHeader(COOKIE_PREFIX + state, secret, scope);
  }

  #warn(kind: string, text: string): void {
    this.#lines.write(kind, { level: "warn", fields: {}, text: text.replace(/\p{Cc}/gu, " ") });
  }
}

function proofsOf(secret: string): AttemptProofs {
  const derive = (use: string) => createHmac("sha256", secret).update(use).digest("base64url");
  return { state: derive("state"), nonce: derive("nonce"), verifier: derive("verifier") };
}

/** A path that URL parsing leaves unchanged has no host, backslash or dot segment. */
function checkReturnPath(path: string): void {
  const url = URL.parse(path, "http://console");
  if (url !== null && url.pathname + url.search === path) return;
  throw new HttpError(400, "Invalid returnTo: expected a path of the console, such as /topics");
}
