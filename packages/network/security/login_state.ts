// How far a connection's login is (KIP-43, KIP-152), and for how long it counts (KIP-368). Only
// connections to listeners with SASL have one. `gate.ts` asks it about every request, and
// `sasl/endpoints.ts` hands it the client's tokens.

import type { Clock } from "@odradek/base";
import { ApiVersions } from "@odradek/protocol/messages/api_versions";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import type { LoginResult } from "../counters/thread_counters.ts";
import type { ExchangeStep, LoggedIn, ServerExchange } from "./sasl/mechanism.ts";

/** A mechanism that a listener offers. */
export interface OfferedMechanism {
  begin(): ServerExchange;
  /** `connections.max.reauth.ms`; 0: a session lasts as long as its credentials. */
  readonly sessionMsMax: number;
  /** Whether the user, or the delegation token, no longer exists. Absent: that is unknown. */
  readonly isRemoved?: ((user: string, tokenId: string | undefined) => boolean) | undefined;
}

/** How clients of a listener authenticate. */
export interface OfferedLogins {
  /** By name, such as SCRAM-SHA-512. */
  readonly mechanisms: ReadonlyMap<string, OfferedMechanism>;
  /** `connection.failed.authentication.delay.ms` */
  readonly failureDelayMs: number;
  readonly clock: Clock;
}

/** How a request is treated. "refused": it gets an error response, then the connection closes. */
export type Admittance = "served" | "refused" | "closed";

type Stage =
  /** Nothing has come. */
  | "new"
  /** ApiVersions was answered, which is done once. */
  | "greeted"
  /** The client has chosen a mechanism, and sends its tokens. */
  | "exchange"
  | "over";

/** The authentication state that moves to another thread. */
export interface MovedLogin {
  readonly mechanism: string;
  readonly user: string;
  readonly tokenId?: string | undefined;
  /** Until the session expires; Infinity: it does not. */
  readonly leftMs: number;
}

export interface LoginStart {
  /** The authentication state that a connection brings from another thread. */
  readonly before?: MovedLogin | undefined;
  /** Called when an authentication completes. `why`: the cause of a failure, without secrets. */
  readonly ended?: (result: LoginResult, why: string, attempt: LoginAttempt) => void;
}

export interface LoginAttempt {
  /** Empty if the client has not chosen an enabled one. */
  readonly mechanism: string;
  /** After a failure, the name that the client has claimed. */
  readonly user: string | undefined;
}

/** Less than that after the last one, a further login is refused. */
const REPEAT_MS_MIN = 1000;
/** A century. The Java client converts the lifetime to nanoseconds, in 64 bits. */
const REPORTED_SESSION_MS_MAX = 100 * 365 * 86_400_000;
/** Characters of the name that a client has sent. */
const USER_SHOWN_MAX = 100;

export class LoginState {
  readonly #offered: OfferedLogins;
  readonly #ended: LoginStart["ended"];
  #stage: Stage = "new";
  #mechanism = "";
  #exchange: ServerExchange | undefined;
  #takesBareTokens = false;
  /** Whose last login succeeded. */
  #user: string | undefined;
  /** The delegation token of that authentication. */
  #tokenId: string | undefined;
  #expiresAtMs = Number.POSITIVE_INFINITY;
  #repeatedAtMs = Number.NEGATIVE_INFINITY;
  /** Whether a SASL request is in progress. Nothing else is read meanwhile. */
  isBusy = false;

  constructor(offered: OfferedLogins, { before, ended }: LoginStart = {}) {
    this.#offered = offered;
    this.#ended = ended;
    if (before === undefined) return;
    this.#stage = "over";
    this.#mechanism = before.mechanism;
    this.#user = before.user;
    this.#tokenId = before.tokenId;
    this.#expiresAtMs = offered.clock.monotonic() + before.leftMs;
  }

  /** Whether the client has authenticated, and is not re-authenticating. */
  get isOver(): boolean {
    return this.#stage === "over";
  }

  /** Whether the user or the delegation token with which the client authenticated is gone. */
  get isRemoved(): boolean {
    if (this.#user === undefined) return false;
    const mechanism = this.#offered.mechanisms.get(this.#mechanism);
    return mechanism?.isRemoved?.(this.#user, this.#tokenId) ?? false;
  }

  /** Whether tokens come as frames without a header: after version 0 of SaslHandshake. */
  get takesBareTokens(): boolean {
    return this.#stage === "exchange" && this.#takesBareTokens;
  }

  get mechanisms(): readonly string[] {
    return [...this.#offered.mechanisms.keys()];
  }

  /** How a request of an API is treated in the current state. */
  admit(key: number): Admittance {
    if (this.#stage === "over") {
      if (!this.#isExpired() || (key === SaslHandshake.key && this.mayBegin)) return "served";
      return "closed";
    }
    if (this.#stage === "exchange") return key === SaslAuthenticate.key ? "served" : "refused";
    const isGreeting = key === ApiVersions.key && this.#stage === "new";
    return isGreeting || key === SaslHandshake.key ? "served" : "closed";
  }

  /** The client has learnt which versions are served. */
  greeted(): void {
    if (this.#stage === "new") this.#stage = "greeted";
  }

  /** Whether authentication may begin: initially, or again for a session that expires. */
  get mayBegin(): boolean {
    if (this.#stage !== "over") return this.#stage !== "exchange";
    const isLongAgo = this.#offered.clock.monotonic() - this.#repeatedAtMs >= REPEAT_MS_MIN;
    return this.#expiresAtMs !== Number.POSITIVE_INFINITY && isLongAgo;
  }

  /** Begins authentication. Returns false if the mechanism is not enabled. */
  begin(mechanism: string, sendsBareTokens: boolean): boolean {
    const chosen = this.#offered.mechanisms.get(mechanism);
    if (chosen === undefined) return false;
    if (this.#isRepeated) this.#repeatedAtMs = this.#offered.clock.monotonic();
    const isOther = this.#isRepeated && mechanism !== this.#mechanism;
    this.#exchange = isOther ? otherMechanism(this.#mechanism, mechanism) : chosen.begin();
    this.#mechanism = mechanism;
    this.#takesBareTokens = sendsBareTokens;
    this.#stage = "exchange";
    return true;
  }

  /** Undefined if no authentication is in progress. */
  async step(token: Uint8Array): Promise<ExchangeStep | undefined> {
    if (this.#stage !== "exchange") return undefined;
    const step = await this.#exchange?.step(token);
    if (step?.kind === "failed") return { ...step, text: step.text ?? this.#badCredentials };
    if (step?.kind !== "done") return step;
    const [before, { user }] = [this.#user, step];
    if (before !== undefined && user !== before) {
      const what = "Cannot change principals during re-authentication";
      return { kind: "failed", text: `${what} from User.${before}: User.${user}` };
    }
    this.#finish(step);
    return step;
  }

  /** Ms until the client has to re-authenticate; 0: it does not have to. */
  get sessionMs(): number {
    if (this.#expiresAtMs === Number.POSITIVE_INFINITY) return 0;
    const leftMs = Math.round(this.#expiresAtMs - this.#offered.clock.monotonic());
    return Math.min(Math.max(0, leftMs), REPORTED_SESSION_MS_MAX);
  }

  /** The connection closes without a response. `why`: empty if the cause is logged elsewhere. */
  turnedAway(why = ""): void {
    const failure = this.#isRepeated ? "failed reauthentication" : "failed authentication";
    const user = this.#exchange?.user?.slice(0, USER_SHOWN_MAX) ?? this.#user;
    this.#ended?.(this.isOver ? "expired" : failure, why, { mechanism: this.#mechanism, user });
  }

  /** Reports that the connection closes because `isRemoved` holds. */
  reportRemoval(): void {
    const what = this.#tokenId === undefined ? "credential" : "delegation token";
    this.turnedAway(`the ${what} of user ${JSON.stringify(this.#user)} no longer exists`);
  }

  /** Fails the authentication. Resolves after the delay that slows down password guessing. */
  fail(why: string): Promise<void> {
    const { clock, failureDelayMs } = this.#offered;
    const user = this.#exchange?.user?.slice(0, USER_SHOWN_MAX);
    this.turnedAway(user === undefined ? why : `user ${JSON.stringify(user)}: ${why}`);
    return new Promise((resolve) => void clock.schedule(failureDelayMs, resolve));
  }

  /** Exports the state for another thread. Call it only after authentication has completed. */
  takeOut(): MovedLogin {
    const leftMs = this.#expiresAtMs - this.#offered.clock.monotonic();
    return { mechanism: this.#mechanism, user: this.#user ?? "", tokenId: this.#tokenId, leftMs };
  }

  #finish({ user, tokenId, lifetimeMs = Number.POSITIVE_INFINITY }: LoggedIn): void {
    const result = this.#isRepeated ? "successful reauthentication" : "successful authentication";
    this.#ended?.(result, "", { mechanism: this.#mechanism, user });
    const { mechanisms, clock } = this.#offered;
    const sessionMsMax = mechanisms.get(this.#mechanism)?.sessionMsMax || Number.POSITIVE_INFINITY;
    this.#expiresAtMs = clock.monotonic() + Math.max(0, Math.min(lifetimeMs, sessionMsMax));
    this.#exchange = undefined;
    this.#user = user;
    this.#tokenId = tokenId;
    this.#stage = "over";
  }

  get #isRepeated(): boolean {
    return this.#user !== undefined;
  }

  #isExpired(): boolean {
    if (this.#expiresAtMs === Number.POSITIVE_INFINITY) return false;
    return this.#offered.clock.monotonic() > this.#expiresAtMs;
  }

  /** The same for an unknown user and for a wrong password. */
  get #badCredentials(): string {
    const what = this.#isRepeated ? "re-authentication" : "authentication";
    const why = `due to invalid credentials with SASL mechanism ${this.#mechanism}`;
    return `Authentication failed during ${what} ${why}`;
  }
}

/** Kafka answers the handshake, and closes the connection at the first token. */
function otherMechanism(before: string, mechanism: string): ServerExchange {
  const text = `${mechanism} instead of ${before} during re-authentication`;
  return { step: () => ({ kind: "malformed", text }) };
}
