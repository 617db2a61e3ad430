// Verifies the passwords and tokens of HTTP clients. It runs the listener's own SASL exchanges in
// memory, so that the same secrets are accepted as on the Kafka port.

import { createHmac } from "node:crypto";
import type { Clock, Random } from "@odradek/base";
import { Turns } from "@odradek/base/turns";
import { HttpError, type UserSecret, type SignedIn } from "@odradek/http";
import type { ClusterImage } from "@odradek/metadata";
import { type LoggedIn, type Logger, type OfferedLogins, RareLines } from "@odradek/network";
import { RateLimiter } from "@odradek/network/bounds/rate_limiter";
import { type SaslCredentials, saslLogin } from "@odradek/network/security/sasl/client/credentials";
import { principalAfter } from "@odradek/network/security/sasl/mechanism";

export interface SignInOptions {
  readonly logins: OfferedLogins;
  readonly image: () => Pick<ClusterImage, "scramUsers" | "delegationTokens">;
  /** A new object after each change, which may have changed the users of PLAIN. */
  readonly config?: () => object;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

interface Verified extends SignedIn {
  /** Monotonic. */
  readonly expiresAtMs: number;
}

const CACHED_MAX = 10_000;
/** A bearer token is verified again after this time, because its signing key may be revoked. */
const TOKEN_CACHE_MS = 60_000;
/** A wrong SCRAM password costs several ms of CPU time. Cached successes are never limited. */
const FAILURES_PER_SECOND = { perAddress: 10, total: 50 };
const FAILURE_MEMORY_MS = 60_000;
const ADDRESSES_MAX = 10_000;
const USER_SHOWN_MAX = 100;
const PASSWORD_MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] as const;

export class SignIns {
  readonly #options: SignInOptions;
  readonly #lines: RareLines;
  readonly #cacheKey: Uint8Array;
  /** By an HMAC of the secret, oldest first. Pending entries merge concurrent requests. */
  readonly #cache = new Map<string, Promise<Verified>>();
  /** When each bearer token was cached, oldest first. Tokens are large, and soon replaced. */
  readonly #tokenTimes = new Map<string, number>();
  #users: ReturnType<SignInOptions["image"]>;
  #config: object | undefined;
  readonly #turns = new Turns();
  readonly #allFailures = new RateLimiter();
  /** By address. `lastMs` is monotonic. */
  readonly #failures = new Map<string, { readonly rate: RateLimiter; readonly lastMs: number }>();

  constructor(options: SignInOptions) {
    this.#options = options;
    this.#lines = new RareLines(options.clock, options.logger);
    this.#cacheKey = options.random.bytes(32);
    this.#users = options.image();
  }

  get mechanisms(): readonly string[] {
    return [...this.#options.logins.mechanisms.keys()];
  }

  /** Throws HttpError 401 or 429. */
  async verify(secret: UserSecret, clientAddress: string): Promise<SignedIn> {
    this.#followUsers();
    const parts = "token" in secret ? [secret.token] : [secret.username, secret.password];
    const key = createHmac("sha256", this.#cacheKey).update(JSON.stringify(parts)).digest("base64");
    const cached = this.#cache.get(key);
    if (cached !== undefined) {
      const verified = await cached;
      if (verified.expiresAtMs > this.#options.clock.monotonic()) return verified;
    }
    // One at a time, or a burst would pass the rate check before its first failure is counted.
    // A token can wait for a provider that hangs, so passwords have their own queue.
    const queue = "token" in secret ? `token ${clientAddress}` : clientAddress;
    const verifying = this.#turns.take(queue, () => this.#verify(secret, clientAddress));
    this.#cache.delete(key);
    this.#cache.set(key, verifying);
    if ("token" in secret) this.#expireTokens(key);
    if (this.#cache.size > CACHED_MAX) this.#cache.delete(this.#cache.keys().next().value ?? "");
    verifying.catch(() => this.#cache.delete(key));
    return await verifying;
  }

  #expireTokens(added: string): void {
    const nowMs = this.#options.clock.monotonic();
    this.#tokenTimes.delete(added);
    for (const [key, cachedAtMs] of this.#tokenTimes.set(added, nowMs)) {
      if (nowMs - cachedAtMs < TOKEN_CACHE_MS && this.#tokenTimes.size <= CACHED_MAX) return;
      this.#tokenTimes.delete(key);
      this.#cache.delete(key);
    }
  }

  #followUsers(): void {
    const { scramUsers, delegationTokens } = this.#options.image();
    const before = this.#users;
    const config = this.#options.config?.();
    const isSame = scramUsers === before.scramUsers && delegationTokens === before.delegationTokens;
    if (isSame && config === this.#config) return;
    this.#config = config;
    this.#users = { scramUsers, delegationTokens };
    this.#cache.clear();
  }

  async #verify(secret: UserSecret, clientAddress: string): Promise<Verified> {
    this.#checkRate(clientAddress);
    for (const credentials of this.#candidates(secret)) {
      const done = await this.#exchange(credentials);
      if (done === undefined) continue;
      const { lifetimeMs = Number.POSITIVE_INFINITY } = done;
      const validMs = "token" in secret ? Math.min(lifetimeMs, TOKEN_CACHE_MS) : lifetimeMs;
      const principal = principalAfter(done);
      return { principal, credentials, expiresAtMs: this.#options.clock.monotonic() + validMs };
    }
    this.#countFailure(clientAddress);
    const user = "token" in secret ? undefined : secret.username.slice(0, USER_SHOWN_MAX);
    const what = user === undefined ? "a bearer token" : `user ${JSON.stringify(user)}`;
    const text = `HTTP request from ${clientAddress}: failed authentication of ${what}`;
    this.#lines.write("failed", { level: "info", fields: { client: clientAddress }, text });
    throw new HttpError(401, "Authentication failed: invalid credentials");
  }

  #candidates(secret: UserSecret): SaslCredentials[] {
    if (Object.values(secret).includes("")) return [];
    if ("token" in secret) return [{ mechanism: "OAUTHBEARER", token: secret.token }];
    const { username, password } = secret;
    const isDelegationToken = this.#users.delegationTokens.has(username);
    return PASSWORD_MECHANISMS.filter((name) => name !== "PLAIN" || !isDelegationToken).map(
      (mechanism) => ({ mechanism, username, password, isDelegationToken }),
    );
  }

  /** Undefined: the mechanism is not enabled, or rejects the credentials. */
  async #exchange(credentials: SaslCredentials): Promise<LoggedIn | undefined> {
    const { logins, random } = this.#options;
    const server = logins.mechanisms.get(credentials.mechanism)?.begin();
    if (server === undefined) return undefined;
    const client = saslLogin(credentials, random).begin({ host: "local", port: 0 });
    let token = await client.step(new Uint8Array(0));
    while (token !== undefined) {
      const step = await server.step(token);
      if (step.kind !== "challenge") return step.kind === "done" ? step : undefined;
      token = await client.step(step.token);
    }
    return undefined;
  }

  #checkRate(clientAddress: string): void {
    const nowMs = this.#options.clock.monotonic();
    const { perAddress, total } = FAILURES_PER_SECOND;
    const own = this.#failures.get(clientAddress);
    // The total limits only addresses that have failed, so that they cannot lock out the others.
    if (own === undefined || nowMs - own.lastMs > FAILURE_MEMORY_MS) return;
    if (own.rate.waitMs(nowMs, perAddress) + this.#allFailures.waitMs(nowMs, total) === 0) return;
    throw new HttpError(429, "Too many failed authentications; retry", { "retry-after": "1" });
  }

  #countFailure(clientAddress: string): void {
    const nowMs = this.#options.clock.monotonic();
    if (this.#failures.size >= ADDRESSES_MAX) this.#failures.clear();
    const rate = this.#failures.get(clientAddress)?.rate ?? new RateLimiter();
    this.#failures.set(clientAddress, { rate, lastMs: nowMs });
    rate.took(nowMs, FAILURES_PER_SECOND.perAddress);
    this.#allFailures.took(nowMs, FAILURES_PER_SECOND.total);
  }
}
