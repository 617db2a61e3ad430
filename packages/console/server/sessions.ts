// The signed-in users, in memory. Each session has Kafka connections of its own, authenticated as
// its user. Without authentication all browsers share one anonymous session.

import type { Timer } from "@odradek/base";
import type { Cluster, SaslCredentials } from "@odradek/client";
import { type AppContext, HttpError, type HttpRequest, type UserSecret } from "@odradek/http";
import type { Principal } from "@odradek/network";
import { actorOf } from "@odradek/network/audit/event";
import { cookieHeader, cookieIn } from "./cookies.ts";
import type { OidcGrant } from "./oidc/grant.ts";
import { SessionPlans } from "./plans.ts";
import { ClusterReadings } from "./readings/cluster_readings.ts";
import { GroupReadings } from "./readings/group_readings.ts";
import { ReadingShares } from "./readings/reading_shares.ts";
import { SchemaAccess } from "./records/schemas.ts";
import type { BrowserRequest } from "./reverse_proxy.ts";
import { ConsoleTasks, type TaskOwner, type TaskStatus } from "./tasks.ts";

const CLIENT_SETTINGS = {
  clientId: "odradek-console",
  connectTimeoutMs: 3000,
  requestTimeoutMs: 10_000,
  callTimeoutMs: 10_000,
};
const IDLE_MS = 30 * 60_000;
const LIFETIME_MS = 12 * 3_600_000;
const SWEEP_MS = 10_000;
const SESSIONS_MAX = 64;
const SESSIONS_PER_USER_MAX = 8;
const ANONYMOUS_ID = "";

interface SessionIdentity {
  readonly principal: Principal;
  /** The browser's address at the sign-in. */
  readonly clientAddress: string;
  readonly credentials?: SaslCredentials;
  readonly secret?: UserSecret;
  /** Replaces `secret` after a single sign-on. */
  readonly grant?: OidcGrant;
}

export class ConsoleSession implements TaskOwner {
  /** `User:name` */
  readonly user: string;
  readonly identity: SessionIdentity;
  readonly cluster: Cluster;
  /** Routes use `ConsoleSessions.readingsFor` instead of these two. */
  readonly readings: ClusterReadings;
  readonly groupReadings: GroupReadings;
  readonly plans: SessionPlans;
  readonly schemas: SchemaAccess;
  /** Monotonic ms. */
  usedAtMs: number;
  readonly #createdAtMs: number;
  readonly #context: AppContext;
  /** The session itself, and the calls of other sessions that use its connections. */
  #references = 1;

  constructor(context: AppContext, identity: SessionIdentity) {
    this.#context = context;
    this.user = `${identity.principal.type}:${identity.principal.name}`;
    this.identity = identity;
    this.cluster = context.connect(identity.credentials, CLIENT_SETTINGS);
    this.readings = new ClusterReadings(this.cluster);
    this.groupReadings = new GroupReadings(this.cluster);
    this.plans = new SessionPlans(context);
    this.schemas = new SchemaAccess(context, identity);
    this.#createdAtMs = this.usedAtMs = context.clock.monotonic();
  }

  get isExpired(): boolean {
    const nowMs = this.#context.clock.monotonic();
    return nowMs - this.usedAtMs > IDLE_MS || nowMs - this.#createdAtMs > LIFETIME_MS;
  }

  /** A task has the client's default timeouts, since no page waits for its requests. */
  connect(): Cluster {
    return this.#context.connect(this.identity.credentials, { clientId: CLIENT_SETTINGS.clientId });
  }

  auditFailure({ command, resources }: TaskStatus): void {
    this.#context.logger.audit?.record({
      kind: "change",
      api: "console task",
      ...actorOf(this.identity),
      // A task can fail after some of its requests have succeeded.
      outcome: "unknown",
      error: "failed",
      details: { change: command },
      resources,
    });
  }

  /** Keeps the connections open until a matching `close`, even if the user signs out. */
  retain(): void {
    this.#references++;
  }

  close(): void {
    if (--this.#references > 0) return;
    this.readings[Symbol.dispose]();
    this.cluster.destroy();
  }
}

/** The readings that one call uses. */
export interface BorrowedReadings extends Disposable {
  readonly readings: ClusterReadings;
  readonly groupReadings: GroupReadings;
}

export class ConsoleSessions {
  readonly tasks: ConsoleTasks = new ConsoleTasks((status, bug) => this.#taskEnded(status, bug));
  readonly #context: AppContext;
  /** Browsers send a host's cookies to all its ports, so nodes on one host need different names. */
  readonly #cookieName: string;
  readonly #cookiePath: string;
  readonly #byId = new Map<string, ConsoleSession>();
  readonly #shares: ReadingShares<ConsoleSession>;
  #sweep: Timer;

  constructor(context: AppContext, basePath = "") {
    this.#context = context;
    this.#shares = new ReadingShares(context);
    this.#cookiePath = `${basePath}/api`;
    this.#cookieName = `odradek-console-${context.nodeId}-${context.address.port}`;
    this.#sweep = this.#scheduleSweep();
  }

  get needsSignIn(): boolean {
    return this.#context.access.mechanisms.length > 0;
  }

  /** Throws HttpError 401 without a valid session, and 403 if host ACLs exclude the user. */
  async of(request: HttpRequest): Promise<ConsoleSession> {
    const id = this.needsSignIn ? this.#idOf(request) : ANONYMOUS_ID;
    if (this.#byId.get(id)?.isExpired) this.#end(id);
    const session = this.needsSignIn
      ? await this.#signedIn(id, request)
      : await this.#anonymous(request);
    this.#checkHostRules(session.identity.principal);
    session.usedAtMs = this.#context.clock.monotonic();
    return session;
  }

  readingsFor(session: ConsoleSession): BorrowedReadings {
    // The session may have ended while the body of its request was read.
    if (!this.#byId.values().some((one) => one === session))
      throw new HttpError(401, "Sign in first");
    const ofCluster = this.#shares.readerFor(session, "cluster");
    const ofGroups = this.#shares.readerFor(session, "groups");
    const others = [ofCluster, ofGroups].filter((reader) => reader !== session);
    for (const reader of others) reader.retain();
    return {
      readings: ofCluster.readings,
      groupReadings: ofGroups.groupReadings,
      [Symbol.dispose]() {
        for (const reader of others) reader.close();
      },
    };
  }

  /** Returns the new session and its Set-Cookie header. Throws HttpError 401, 403 or 429. */
  async signIn(secret: UserSecret, request: BrowserRequest): Promise<[ConsoleSession, string]> {
    if (!this.needsSignIn) throw new HttpError(400, "This cluster does not use authentication");
    const identity = await this.#context.access.signIn(secret, request);
    return this.#open({ ...identity, secret, clientAddress: request.clientAddress }, request);
  }

  /** Like `signIn`. The session's connections re-authenticate with the grant's latest token. */
  signInWith(grant: OidcGrant, request: BrowserRequest): [ConsoleSession, string] {
    const credentials = { mechanism: "OAUTHBEARER", token: () => grant.token() } as const;
    const { clientAddress } = request;
    return this.#open({ principal: grant.principal, credentials, grant, clientAddress }, request);
  }

  #open(identity: SessionIdentity, request: BrowserRequest): [ConsoleSession, string] {
    this.#checkHostRules(identity.principal);
    this.#end(this.#idOf(request));
    this.#makeSpace(identity.principal);
    const id = Buffer.from(this.#context.random.bytes(32)).toString("base64url");
    const session = new ConsoleSession(this.#context, identity);
    this.#byId.set(id, session);
    return [session, this.#cookie(id, request)];
  }

  /** Returns the Set-Cookie header that removes the cookie, and the provider's sign-out page. */
  async signOut(request: BrowserRequest): Promise<[cookie: string, url: string | undefined]> {
    const id = this.#idOf(request);
    const grant = this.#byId.get(id)?.identity.grant;
    if (this.needsSignIn) this.#end(id);
    return [`${this.#cookie("", request)}; Max-Age=0`, await grant?.signOut()];
  }

  close(): void {
    this.#sweep.cancel();
    this.tasks.stopAll();
    for (const id of this.#byId.keys()) this.#end(id);
  }

  async #anonymous(request: HttpRequest): Promise<ConsoleSession> {
    const principal = await this.#context.access.authenticate(request);
    if (principal.name !== "ANONYMOUS") {
      throw new HttpError(403, "The console cannot act as a certificate: it needs a SASL listener");
    }
    const session =
      this.#byId.get(ANONYMOUS_ID) ??
      new ConsoleSession(this.#context, { principal, clientAddress: request.clientAddress });
    this.#byId.set(ANONYMOUS_ID, session);
    return session;
  }

  /** The secret is checked on each request, so deleting a user ends the user's sessions. */
  async #signedIn(id: string, request: HttpRequest): Promise<ConsoleSession> {
    const session = this.#byId.get(id);
    if (session === undefined) throw new HttpError(401, "Sign in first");
    const { identity } = session;
    try {
      const secret = identity.secret ?? { token: (await identity.grant?.token()) ?? "" };
      await this.#context.access.signIn(secret, request);
    } catch (error) {
      if (!(error instanceof HttpError) || error.status !== 401) throw error;
      this.#end(id);
      throw new HttpError(401, "Your credentials have changed or expired: sign in again");
    }
    // The user may have signed out during a refresh.
    if (!this.#byId.has(id)) throw new HttpError(401, "Sign in first");
    return session;
  }

  /** Brokers see this node's address instead of the browser's, which would defeat such ACLs. */
  #checkHostRules(principal: Principal): void {
    if (!this.#context.access.hasHostRules(principal)) return;
    const what = `An ACL for ${principal.type}:${principal.name} or User:* names a host`;
    throw new HttpError(403, `${what}, which the console cannot enforce: use the command line`);
  }

  /** A user's new session replaces the same user's oldest, never that of another user. */
  #makeSpace({ type, name }: Principal): void {
    const own = [...this.#byId].filter(([, { user }]) => user === `${type}:${name}`);
    if (own.length < SESSIONS_PER_USER_MAX && this.#byId.size < SESSIONS_MAX) return;
    const [oldest] = own.sort(([, a], [, b]) => a.usedAtMs - b.usedAtMs);
    if (oldest === undefined) throw new HttpError(429, "Too many sessions: try again later");
    this.#end(oldest[0]);
  }

  #taskEnded({ user, command, state, message }: TaskStatus, bug: unknown): void {
    const { logger } = this.#context;
    for (const { readings, groupReadings } of this.#byId.values()) {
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
    const session = this.#byId.get(id);
    if (session === undefined) return;
    this.#shares.remove(session);
    session.close();
    this.#byId.delete(id);
  }

  #scheduleSweep(): Timer {
    const { clock } = this.#context;
    return clock.schedule(SWEEP_MS, () => {
      for (const [id, { isExpired, readings, groupReadings }] of this.#byId) {
        readings.releaseIdle();
        groupReadings.releaseIdle();
        if (isExpired) this.#end(id);
      }
      this.#sweep = this.#scheduleSweep();
    });
  }
}
