// The console as an HTTP application. GET serves the page; every call of the API is a POST to
// `/api/NAME` with a JSON body. The console has no permissions of its own: each route uses the
// Kafka connections of the caller's session, and readings that the caller may see.

import { VERSION } from "@odradek/base/version";
import {
  type AppContext,
  type HttpApp,
  HttpError,
  type HttpHeaders,
  type HttpRequest,
  type HttpResponse,
  jsonResponse,
} from "@odradek/http";
import { CLUSTER } from "@odradek/network";
import { COMMANDS } from "@odradek/operations/commands";
import type { PrincipalGroups } from "@odradek/protocol/acls";
import { loadAssets, type WebAssets } from "./assets.ts";
import { auditEventOf, RecentReads } from "./audit.ts";
import { type ApiFailure, explainedErrorOf, PermissionDenied } from "./failures.ts";
import { checkApiRequest, checkHost, checkOrigin, securityHeaders } from "./guards.ts";
import { name, object, optional, text } from "./input.ts";
import type { OidcFlow } from "./oidc/flow.ts";
import type { ConsoleOptions } from "./options.ts";
import { PrintedCommands } from "./printed_commands.ts";
import { type BrowserRequest, ReverseProxy } from "./reverse_proxy.ts";
import { type ApiRoute, commandLine } from "./route.ts";
import { ROUTES } from "./routes/mod.ts";
import { RunOnce } from "./run_once.ts";
import { ConsoleSessions, type SignIn } from "./sessions.ts";

/** The response of `session.get`, `session.open` and `session.close`. */
export type SessionView =
  | {
      readonly user: null;
      readonly mechanisms: readonly string[];
      readonly hasSingleSignOn: boolean;
      readonly clusterName: string | null;
    }
  | {
      readonly user: string;
      readonly displayName?: string | undefined;
      readonly groups?: PrincipalGroups | undefined;
      /** Whether the user has the permissions that the overview needs. */
      readonly mayInspect: boolean;
      readonly canSignOut: boolean;
      readonly isReadOnly: boolean;
      readonly nodeId: number;
      readonly clusterId: string;
      readonly clusterName: string | null;
      readonly version: string;
      /** The routes whose requests need an Idempotency-Key to be repeated safely. */
      readonly changeRoutes: readonly string[];
      /** The commands of empty pages. In `produce`, TOPIC stands for a topic. */
      readonly commands: Readonly<Record<"produce" | "subscribeToMetrics", string>>;
    };

interface ParsedCall {
  readonly printed: PrintedCommands;
  readonly call: string;
  readonly input: unknown;
  readonly request: HttpRequest;
  readonly signIn: SignIn;
}

/** A record of 1 MiB fits, with the escapes of JSON. */
const BODY_BYTES_MAX = 3 << 20;
const SIGN_IN_BYTES_MAX = 32 << 10;
const CALLS_PER_SESSION_MAX = 24;
/** Without authentication, all users share one session. In a large cluster their calls are slow. */
const ANONYMOUS_CALLS_MAX = 16 * CALLS_PER_SESSION_MAX;
const CHANGE_ROUTES = Object.entries(ROUTES).flatMap(([call, { change }]) => (change ? call : []));
const CALLBACKS_IN_FLIGHT_MAX = 32;
/** The path must fit into a cookie. */
const REDIRECT = object({ returnTo: text(1500, 1) });
const CALLBACK = object({ query: text(16_000) });
const SECRET = object({
  username: optional(name),
  password: optional(text(10_000)),
  token: optional(text(30_000)),
});

export function createConsole(context: AppContext, options: ConsoleOptions): HttpApp {
  return new ConsoleApp(context, options);
}

class ConsoleApp implements HttpApp {
  readonly #context: AppContext;
  readonly #options: ConsoleOptions;
  readonly #proxy: ReverseProxy;
  readonly #sessions: ConsoleSessions;
  readonly #routes = new Map(Object.entries(ROUTES) as [string, ApiRoute<unknown, unknown>][]);
  readonly #callsInFlight = new WeakMap<object, number>();
  readonly #recentReads = new RecentReads();
  readonly #runOnce: RunOnce;
  #assets: Promise<WebAssets> | undefined;
  #oidcFlow: Promise<OidcFlow> | undefined;

  constructor(context: AppContext, options: ConsoleOptions) {
    this.#context = context;
    this.#options = options;
    this.#runOnce = new RunOnce(context.clock);
    this.#proxy = new ReverseProxy(options);
    this.#sessions = new ConsoleSessions(context, this.#proxy.basePath, options.requiredGroups);
  }

  async handle(received: HttpRequest): Promise<HttpResponse> {
    const request = this.#proxy.unwrap(received);
    const { publicUrl } = this.#proxy;
    const { allowedHosts, isLoopback } = this.#options;
    const names = allowedHosts.concat(publicUrl?.hostname ?? []);
    checkHost(request, { names, allowsAddresses: !isLoopback });
    checkOrigin(request, publicUrl);
    const isApi = request.segments[0] === "api";
    const allowed = isApi ? ["POST"] : ["GET", "HEAD"];
    if (!allowed.includes(request.method)) {
      throw new HttpError(405, "Method not allowed", { allow: allowed.join(", ") });
    }
    if (!isApi) return await this.#serveFile(request);
    checkApiRequest(request);
    const call = request.segments.slice(1).join("/");
    if (call.startsWith("session.")) return await this.#serveSession(call, request);
    const session = await this.#sessions.of(request);
    checkExpectedUser(request, session);
    const work = () => this.#call(call, request, session);
    const max = this.#sessions.needsSignIn ? CALLS_PER_SESSION_MAX : ANONYMOUS_CALLS_MAX;
    return json(await this.#limited(session, max, work));
  }

  errorResponse(error: HttpError): HttpResponse {
    const grants = error instanceof PermissionDenied ? error.grants : [];
    const failure: ApiFailure = { message: error.message, grants };
    // A challenge would make the browser show its own password dialog.
    const { "www-authenticate": _, ...own } = error.headers ?? {};
    return jsonResponse(failure, {
      status: error.status,
      headers: { ...own, ...securityHeaders() },
    });
  }

  async close(): Promise<void> {
    this.#sessions.close();
  }

  async #serveFile(request: HttpRequest): Promise<HttpResponse> {
    const { files, page, scriptHash } = await (this.#assets ??= loadAssets(this.#proxy.basePath));
    const asset = request.segments[0] === "assets" ? files.get(request.path) : page;
    if (asset === undefined) throw new HttpError(404, "No such file");
    const headers = {
      ...securityHeaders(scriptHash),
      "cache-control": "no-cache",
      "content-type": asset.contentType,
      "etag": asset.etag,
      "vary": "accept-encoding",
    };
    if (request.header("if-none-match") === asset.etag) return { status: 304, headers };
    return /\bgzip\b/.test(request.header("accept-encoding") ?? "")
      ? { status: 200, headers: { ...headers, "content-encoding": "gzip" }, body: asset.gzipped }
      : { status: 200, headers, body: asset.bytes };
  }

  async #serveSession(call: string, request: BrowserRequest): Promise<HttpResponse> {
    const sessions = this.#sessions;
    if (call === "session.close") {
      const [cookie, signOutUrl] = await sessions.signOut(request);
      return json({ ...this.#viewOf(undefined), signOutUrl }, { "set-cookie": cookie });
    }
    if (call === "session.redirect" || call === "session.callback") {
      return await this.#serveSingleSignOn(call, request);
    }
    if (call === "session.open") {
      const {
        username = "",
        password = "",
        token,
      } = SECRET.parse(await request.json(SIGN_IN_BYTES_MAX), "");
      const secret = token === undefined ? { username, password } : { token };
      const [session, cookie] = await sessions.signIn(secret, request);
      this.#logSignIn(session);
      return json(this.#viewOf(session), { "set-cookie": cookie });
    }
    if (call !== "session.get") throw new HttpError(404, "No such route");
    const session = await sessions.of(request).catch((error: unknown) => {
      // After any other error the session is still alive, so the sign-in page would mislead.
      if (sessions.needsSignIn && error instanceof HttpError && error.status === 401)
        return undefined;
      throw error;
    });
    return json(this.#viewOf(session));
  }

  async #serveSingleSignOn(call: string, request: BrowserRequest): Promise<HttpResponse> {
    const { oidc, publicUrl } = this.#options;
    if (oidc === undefined || publicUrl === undefined) {
      throw new HttpError(404, "Single sign-on is off: set odradek.console.oidc.issuer.url");
    }
    const input = await request.json(SIGN_IN_BYTES_MAX);
    const flow = await (this.#oidcFlow ??= import("./oidc/flow.ts").then(
      ({ OidcFlow }) => new OidcFlow(this.#context, oidc, publicUrl),
    ));
    if (call === "session.redirect") {
      const { url, cookie } = await flow.begin(REDIRECT.parse(input, "").returnTo, request);
      return json({ url }, { "set-cookie": cookie });
    }
    const complete = () => flow.complete(CALLBACK.parse(input, "").query, request);
    const completed = await this.#limited(flow, CALLBACKS_IN_FLIGHT_MAX, complete);
    const [session, cookie] = this.#sessions.signInWith(completed.grant, request);
    this.#logSignIn(session);
    return json({ returnTo: completed.returnTo }, { "set-cookie": [cookie, completed.cookie] });
  }

  #logSignIn({ user, identity }: SignIn): void {
    this.#context.logger.info({ user, address: identity.clientAddress }, "Console sign-in");
  }

  #viewOf(session: SignIn | undefined): SessionView {
    const { access, nodeId, clusterId } = this.#context;
    const { isReadOnly, clusterName = null } = this.#options;
    if (session === undefined) {
      const hasSingleSignOn = this.#options.oidc !== undefined;
      return { user: null, mechanisms: access.mechanisms, hasSingleSignOn, clusterName };
    }
    const commands = {
      produce: `echo hello | ${commandLine(this.#options, COMMANDS.produce("TOPIC"))}`,
      subscribeToMetrics: commandLine(this.#options, COMMANDS.subscribeToMetrics()),
    };
    const cluster = { nodeId, clusterId, clusterName, version: VERSION, commands };
    const { principal, clientAddress } = session.identity;
    const mayInspect = (["Describe", "DescribeConfigs"] as const).every((operation) =>
      access.allows({ principal, clientAddress, api: "console" }, operation, CLUSTER),
    );
    const { displayName, groups } = principal;
    const account = { user: session.user, displayName, groups, mayInspect };
    const changes = { isReadOnly, changeRoutes: CHANGE_ROUTES };
    return { ...account, canSignOut: this.#sessions.needsSignIn, ...changes, ...cluster };
  }

  /** `owner` is a session, a route or the sign-in flow. */
  async #limited<T>(owner: object, max: number, work: () => Promise<T>): Promise<T> {
    const inFlight = (): number => this.#callsInFlight.get(owner) ?? 0;
    if (inFlight() >= max) throw new HttpError(429, "Too many requests are in flight: try again");
    this.#callsInFlight.set(owner, inFlight() + 1);
    try {
      return await work();
    } finally {
      this.#callsInFlight.set(owner, inFlight() - 1);
    }
  }

  async #call(call: string, request: HttpRequest, signIn: SignIn): Promise<unknown> {
    const route = this.#routes.get(call);
    if (route === undefined) throw new HttpError(404, "No such route");
    if (route.change !== undefined && this.#options.isReadOnly) {
      throw new HttpError(403, "This console is read-only (odradek.console.read.only)");
    }
    const input = route.input.parse(await request.json(BODY_BYTES_MAX), "");
    const printed = new PrintedCommands(this.#context.access, this.#options, signIn.identity);
    const run = () => this.#run(route, { call, input, request, signIn, printed });
    const key =
      route.change && (route.idempotencyKey?.(input) ?? request.header("idempotency-key"));
    if (key === undefined) return printed.inResponse(await run());
    // A load balancer may send a repeat to another node, which knows as little as after a restart.
    const own = `${this.#context.nodeId}`;
    const isOwn = (request.header("odradek-attempt-node") ?? own) === own;
    const ageMs = isOwn ? Number(request.header("odradek-attempt-age-ms") ?? 0) : Infinity;
    const { signal } = request;
    const change = { user: signIn.user, key, content: [call, input], ageMs, signal };
    // A repeated confirmation gets the current status of its task, so the copy is made last.
    return printed.inResponse((await this.#runOnce.run(change, run)) as object);
  }

  async #run(route: ApiRoute<unknown, unknown>, parsed: ParsedCall) {
    const { call, input, request, signIn, printed } = parsed;
    const options = this.#options;
    using borrowed = this.#sessions.borrow(signIn);
    const { session, readings, groupReadings } = borrowed;
    const { cluster } = session;
    const { clientAddress: address, signal } = request;
    const { nodeId, logger, clock } = this.#context;
    const { tasks } = this.#sessions;
    const context = { session, cluster, readings, groupReadings, tasks, options, nodeId, signal };
    let output: unknown;
    let failure: unknown;
    try {
      const max = route.concurrencyMax ?? Infinity;
      output = await this.#limited(route, max, () => route.run(input, context));
      return output ?? {};
    } catch (error) {
      const grants = () => printed.grants(route.needs?.(input) ?? []);
      failure = await explainedErrorOf(error, grants, readings);
      if (failure instanceof HttpError) failure.message = printed.inText(failure.message);
      throw failure;
    } finally {
      if (route.change !== undefined) {
        for (const cache of [cluster, readings, groupReadings]) cache.invalidate();
      }
      const event = auditEventOf(route, { call, input, context, address, output, failure });
      if (event && !this.#recentReads.repeats(event, clock.monotonic()))
        logger.audit?.record(event);
    }
  }
}

/** The tabs of a browser share the cookie, so a tab may still show an earlier user. */
function checkExpectedUser(request: HttpRequest, { user }: SignIn): void {
  const expected = request.header("odradek-user");
  if (expected === undefined || expected === encodeURIComponent(user.toWellFormed())) return;
  throw new HttpError(401, `${user} has signed in in another tab, so nothing was done`);
}

function json(value: unknown, headers: HttpHeaders = {}): HttpResponse {
  return jsonResponse(value, { headers: { ...securityHeaders(), ...headers } });
}
