// The tokens of one sign-in. They are refreshed on demand, by a request of the browser or by a
// Kafka connection that authenticates, so an unused session causes no requests to the provider.

import { type Clock, reason } from "@odradek/base";
import { HttpError } from "@odradek/http";
import type { Principal } from "@odradek/network";
import type { IssuedTokens, OidcProvider } from "./provider.ts";

export interface VerifiedTokens extends IssuedTokens {
  readonly principal: Principal;
  /** Epoch ms. */
  readonly expiresAtMs: number;
}

export interface GrantContext {
  readonly clock: Pick<Clock, "now">;
  readonly provider: Pick<OidcProvider, "refresh" | "revoke" | "signOutUrl">;
  /** Throws HttpError unless the brokers accept the bearer token. */
  verify(tokens: IssuedTokens): Promise<VerifiedTokens>;
  warn(message: string): void;
}

const RETRY_MS = 5000;

export class OidcGrant {
  readonly principal: Principal;
  readonly #context: GrantContext;
  #tokens: VerifiedTokens;
  #refreshToken: string | undefined;
  #refreshAtMs: number;
  #refreshing: Promise<void> | undefined;
  #lastRefresh: "succeeded" | "unavailable" | "rejected" = "succeeded";

  constructor(tokens: VerifiedTokens, context: GrantContext) {
    this.principal = tokens.principal;
    this.#context = context;
    this.#tokens = tokens;
    this.#refreshToken = tokens.refreshToken;
    this.#refreshAtMs = this.#halfwayMs();
  }

  /** Throws HttpError 401 if the token has expired, or the provider has rejected a refresh. */
  async token(): Promise<string> {
    const isDue = this.#context.clock.now() >= this.#refreshAtMs || this.#isExpired();
    if (isDue && this.#refreshToken !== undefined) {
      // One at a time: a provider that rotates refresh tokens treats a second use as theft.
      this.#refreshing ??= this.#refresh(this.#refreshToken).finally(() => {
        this.#refreshing = undefined;
      });
      // During an outage of the provider, retries must not delay requests that have a valid token.
      if (this.#lastRefresh === "succeeded" || this.#isExpired()) await this.#refreshing;
    }
    if (this.#lastRefresh !== "rejected" && !this.#isExpired()) return this.#tokens.bearer;
    throw new HttpError(401, "Your single sign-on session has ended: sign in again");
  }

  /** Returns the provider's sign-out page. Running tasks keep the token until it expires. */
  async signOut(): Promise<string | undefined> {
    const { provider, warn } = this.#context;
    await this.#refreshing;
    const refreshToken = this.#refreshToken;
    this.#refreshToken = undefined;
    const report = (error: unknown): undefined => {
      warn(`Cannot sign out ${this.principal.name} at the provider. ${reason(error)}`);
    };
    if (refreshToken !== undefined) await provider.revoke(refreshToken).catch(report);
    return await provider.signOutUrl(this.#tokens.idToken).catch(report);
  }

  async #refresh(refreshToken: string): Promise<void> {
    const { provider, verify, warn, clock } = this.#context;
    try {
      const issued = await provider.refresh(refreshToken);
      this.#refreshToken = issued.refreshToken ?? refreshToken;
      const tokens = await verify({ ...issued, idToken: issued.idToken ?? this.#tokens.idToken });
      if (tokens.principal.name !== this.principal.name) {
        throw new HttpError(401, "The new token has another principal");
      }
      this.#tokens = tokens;
      this.#lastRefresh = "succeeded";
      this.#refreshAtMs = this.#halfwayMs();
    } catch (error) {
      const isRejected = error instanceof HttpError && error.status === 401;
      if (isRejected) this.#refreshToken = undefined;
      this.#lastRefresh = isRejected ? "rejected" : "unavailable";
      this.#refreshAtMs = clock.now() + RETRY_MS;
      warn(`Cannot refresh the token of ${this.principal.name}. ${reason(error)}`);
    }
  }

  #isExpired(): boolean {
    return this.#context.clock.now() >= this.#tokens.expiresAtMs;
  }

  #halfwayMs(): number {
    return (this.#context.clock.now() + this.#tokens.expiresAtMs) / 2;
  }
}
