// The signed-in users, in memory. A sign-in is cheap, and only those in recent use have Kafka
// connections, authenticated as their user. Without authentication all browsers share one.

import type { Timer } from "@odradek/base";
import { type AppContext, HttpError, type HttpRequest, type UserSecret } from "@odradek/http";
import { type Principal, RareLines } from "@odradek/network";
import { actorOf } from "@odradek/network/audit/event";
import { accessKey } from "@odradek/network/context";
import { cookieHeader, cookieIn } from "./cookies.ts";
import type { OidcGrant } from "./oidc/grant.ts";
import { ReadingShares } from "./readings/reading_shares.ts";
import type { BrowserRequest } from "./reverse_proxy.ts";
import { ConsoleSession, type SessionIdentity } from "./session.ts";
import { ConsoleTasks, type TaskStatus } from "./tasks.ts";

const IDLE_MS = 30 * 60_000;
const LIFETIME_MS = 12 * 3_600_000;
const SWEEP_MS = 10_000;
const SIGN_INS_MAX = 5000;
const SIGN_INS_PER_USER_MAX = 8;
/** Sign-ins that keep their connections between calls. */
const CONNECTED_MAX = 64;
const ANONYMOUS_ID = "";

export interface SignIn {
  readonly id: string;
  /** `User:name` */
  readonly user: string;
  /** Has the groups of the latest token. */
  identity: SessionIdentity;
  /** Monotonic ms. */
  readonly createdAtMs: number;
  usedAtMs: number;
}

/** What one call uses. The readings may be those of another session. */
export interface BorrowedSession
  extends Disposable,
    Pick<ConsoleSession, "readings" | "groupReadings"> {
  readonly session: ConsoleSession;
}

export class ConsoleSessions {
  readonly tasks: ConsoleTasks;
  readonly #context: AppContext;
  /** Browsers send a host's cookies to all its ports, so nodes on one host need different names. */
  readonly #cookieName: string;
  readonly #cookiePath: string;
  readonly #requiredGroups: readonly string[];
  readonly #lines: RareLines;
  /** In both maps, the least recently used entry comes first. */
  readonly #byId = new Map<string, SignIn>();
  readonly #connected = new Map<SignIn, ConsoleSession>();
  readonly #shares: ReadingShares<ConsoleSession>;
  #sweep: Timer;

  constructor(context: AppContext, basePath = "", requiredGroups: readonly string[] = []) {
    this.tasks = new ConsoleTasks(context.nodeId, (status, bug) => this.#taskEnded(status, bug));
    this.#requiredGroups = requiredGroups;
    this.#lines = new RareLines(context.clock, context.logger);
    this.#context = context;
    this.#shares = new ReadingShares(context);
    this.#cookiePath = `${basePath}/api`;
    this.#cookieName = `odradek-console-${context.nodeId}-${context.address.port}`;
    this.#sweep = this.#scheduleSweep();
  }

  get needsSignIn(): boolean {
    return this.#context.access.mechanisms.length > 0;
  }

  /** Throws HttpError 401 without a valid session, and 403 if the user may not use the console. */
  async of(request: HttpRequest): Promise<SignIn> {
    const id = this.needsSignIn ? this.#idOf(request) : ANONYMOUS_ID;
    this.#endIfExpired(id);
    const signIn = this.needsSignIn
      ? await this.#signedIn(id, request)
      : await this.#anonymous(request);
    this.#checkHostRules(signIn.identity.principal);
    signIn.usedAtMs = this.#context.clock.monotonic();
    if (this.#byId.delete(id)) this.#byId.set(id, signIn);
    return signIn;
  }

  borrow(signIn: SignIn): BorrowedSession {
    // The session may have ended while the body of its request was read.
    if (this.#byId.get(signIn.id) !== signIn) throw new HttpError(401, "Sign in first");
    const session = this.#connect(signIn);
    const ofCluster = this.#shares.readerFor(session, "cluster");
    const ofGroups = this.#shares.readerFor(session, "groups");
    const used = [session, ofCluster, ofGroups];
    for (const one of used) one.retain();
    return {
      session,
      readings: ofCluster.readings,
      groupReadings: ofGroups.groupReadings,
      [Symbol.dispose]() {
        for (const one of used) one.close();
      },
    };
  }

  #connect(signIn: SignIn): ConsoleSession {
    const connected = this.#connected;
    const session = connected.get(signIn) ?? new ConsoleSession(this.#context, signIn.identity);
    connected.delete(signIn);
    if (connected.size >= CONNECTED_MAX) {
      const all = [...connected.keys()];
      const oldest = all.find((one) => connected.get(one)?.isIdle) ?? all[0];
      if (oldest !== undefined) this.#disconnect(oldest);
    }
    connected.set(signIn, session);
    session.usedAtMs = signIn.usedAtMs;
    return session;
  }

  /** Calls in flight keep the connections until they complete. */
  #disconnect(signIn: SignIn): void {
    const session = this.#connected.get(signIn);
    if (session === undefined) return;
    this.#connected.delete(signIn);
    this.#shares.remove(session);
    session.close();
  }

  /** Returns the new session and its Set-Cookie header. Throws HttpError 401, 403 or 429. */
  async signIn(secret: UserSecret, request: BrowserRequest): Promise<[SignIn, string]> {
    if (!this.needsSignIn) throw new HttpError(400, "This cluster does not use authentication");
    const identity = await this.#context.access.signIn(secret, request);
    return this.#open({ ...identity, secret, clientAddress: request.clientAddress }, request);
  }

  /** Like `signIn`. The session's connections re-authenticate with the grant's latest token. */
  signInWith(grant: OidcGrant, request: BrowserRequest): [SignIn, string] {
    const credentials = { mechanism: "OAUTHBEARER", token: () => grant.token() } as const;
    const { clientAddress } = request;
    return this.#open({ principal: grant.principal, credentials, grant, clientAddress }, request);
  }

  #open(identity: SessionIdentity, request: BrowserRequest): [SignIn, string] {
    try {
      this.#checkGroups(identity.principal);
      this.#checkHostRules(identity.principal);
    } catch (error) {
      this.#audit("open", identity, "403");
      throw error;
    }
    this.#end(this.#idOf(request));
    this.#makeSpace(identity.principal);
    const id = Buffer.from(this.#context.random.bytes(32)).toString("base64url");
    this.#audit("open", identity);
    return [this.#add(id, identity), this.#cookie(id, request)];
  }

  #add(id: string, identity: SessionIdentity): SignIn {
    const { type, name } = identity.principal;
    const nowMs = this.#context.clock.monotonic();
    const signIn = { id, user: `${type}:${name}`, identity, createdAtMs: nowMs, usedAtMs: nowMs };
    this.#byId.set(id, signIn);
    return signIn;
  }

  #audit(verb: "open" | "close", identity: SessionIdentity, error?: string): void {
    this.#context.logger.audit?.record({
      kind: "session",
      api: `console session.${verb}`,
      ...actorOf(identity),
      outcome: error === undefined ? "success" : "failure",
      error,
    });
  }

  /** Returns the Set-Cookie header that removes the cookie, and the provider's sign-out page. */
  async signOut(request: BrowserRequest): Promise<[cookie: string, url: string | undefined]> {
    const id = this.#idOf(request);
    const identity = this.#byId.get(id)?.identity;
    if (this.needsSignIn && identity !== undefined) {
      this.#audit("close", { ...identity, clientAddress: request.clientAddress });
      this.#end(id);
    }
    return [`${this.#cookie("", request)}; Max-Age=0`, await identity?.grant?.signOut()];
  }

  close(): void {
    this.#sweep.cancel();
    this.tasks.stopAll();
    for (const id of this.#byId.keys()) this.#end(id);
  }

  async #anonymous(request: HttpRequest): Promise<SignIn> {
    const principal = await this.#context.access.authenticate(request);
    if (principal.name !== "ANONYMOUS") {
      throw new HttpError(403, "The console cannot act as a certificate: it needs a SASL listener");
    }
    const { clientAddress } = request;
    return this.#byId.get(ANONYMOUS_ID) ?? this.#add(ANONYMOUS_ID, { principal, clientAddress });
  }

  /** The secret is checked on each request, so deleting a user ends the user's sessions. */
  async #signedIn(id: string, request: HttpRequest): Promise<SignIn> {
    const signIn = this.#byId.get(id);
    if (signIn === undefined) throw new HttpError(401, "Sign in first");
    const { identity } = signIn;
    try {
      const secret = identity.secret ?? { token: (await identity.grant?.token()) ?? "" };
      const { principal } = await this.#context.access.signIn(secret, request);
      this.#checkGroups(principal);
      this.#follow(signIn, principal);
    } catch (error) {
      if (!(error instanceof HttpError) || ![401, 403].includes(error.status)) throw error;
      if (this.#byId.has(id)) this.#audit("close", identity, `${error.status}`);
      this.#end(id);
      throw new HttpError(401, "Your credentials have changed or expired: sign in again");
    }
    // The user may have signed out during a refresh.
    if (!this.#byId.has(id)) throw new HttpError(401, "Sign in first");
    return signIn;
  }

  /** Connections, readings and cached schemas have the permissions of the earlier groups. */
  #follow(signIn: SignIn, principal: Principal): void {
    const { identity } = signIn;
    if (principal === identity.principal) return;
    if (accessKey(principal) !== accessKey(identity.principal)) this.#disconnect(signIn);
    signIn.identity = { ...identity, principal };
  }

  /** A password has no groups, and stays usable when the provider is not. */
  #checkGroups({ name, groups }: Principal): void {
    const required = this.#requiredGroups;
    if (groups === undefined || required.length === 0) return;
    if (groups !== "unknown" && required.some((group) => groups.includes(group))) return;
    const found = groups === "unknown" ? "has no complete list of groups" : "shows no such group";
    const rule = `This console is for members of ${required.join(" or ")}`;
    throw new HttpError(403, `${rule}, and the token of ${name} ${found}`);
  }

  /** Brokers see this node's address instead of the browser's, which would defeat such ACLs. */
  #checkHostRules(principal: Principal): void {
    if (!this.#context.access.hasHostRules(principal)) return;
    const what = `An ACL for User:${principal.name}, its groups or User:* names a host`;
    throw new HttpError(403, `${what}, which the console cannot enforce: use the command line`);
  }

  /** Replaces the user's own oldest session if possible. No limit keeps a user from signing in. */
  #makeSpace({ type, name }: Principal): void {
    const user = `${type}:${name}`;
    const own = [...this.#byId.values().filter((one) => one.user === user)];
    if (own.length < SIGN_INS_PER_USER_MAX && this.#byId.size < SIGN_INS_MAX) return;
    const [oldest] = own.length > 0 ? own : this.#byId.values();
    if (oldest !== undefined) this.#end(oldest.id);
    if (own.length > 0) return;
    const text = `The console has ${SIGN_INS_MAX} sessions, and ends the least recently used`;
    this.#lines.write("full", { level: "warn", fields: {}, text });
  }

  #taskEnded({ user, command, state, message }: TaskStatus, bug: unknown): void {
    const { logger } = this.#context;
    for (const { readings, groupReadings } of this.#connected.values()) {
      readings.invalidate();
      groupReadings.invalidate();
    }
    logger.info({ user, command, state }, `Console task ${state}: ${message}`);
    if (bug !== undefined) logger.error({ err: bug }, "Console task failed unexpectedly");
  }

  #idOf(request: HttpRequest): string {
    return cookieIn(request, this.#cookieName);
  }

  #cookie(id: string, { isHttps }: BrowserRequest): string {
    const isSecure = this.#context.isSecure || isHttps;
    return cookieHeader(this.#cookieName, id, { path: this.#cookiePath, isSecure });
  }

  #end(id: string): void {
    const signIn = this.#byId.get(id);
    if (signIn !== undefined) this.#disconnect(signIn);
    this.#byId.delete(id);
  }

  #endIfExpired(id: string): void {
    const nowMs = this.#context.clock.monotonic();
    const { usedAtMs = nowMs, createdAtMs = nowMs } = this.#byId.get(id) ?? {};
    if (nowMs - usedAtMs > IDLE_MS || nowMs - createdAtMs > LIFETIME_MS) this.#end(id);
  }

  #scheduleSweep(): Timer {
    const { clock } = this.#context;
    return clock.schedule(SWEEP_MS, () => {
      for (const id of this.#byId.keys()) this.#endIfExpired(id);
      for (const { readings, groupReadings } of this.#connected.values()) {
        readings.releaseIdle();
        groupReadings.releaseIdle();
      }
      this.#sweep = this.#scheduleSweep();
    });
  }
}
