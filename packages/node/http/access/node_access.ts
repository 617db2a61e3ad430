// Authenticates HTTP requests as the service's security listener would, and evaluates the cluster's
// ACLs with the broker's authorizer, on the service's own thread.

import {
  type AppAccess,
  type Caller,
  HttpError,
  type HttpRequest,
  type UserSecret,
  type SignedIn,
} from "@odradek/http";
import { type ClusterImage, scramLogins, tokenLogins } from "@odradek/metadata";
import type { AccessDecision } from "@odradek/metadata/access/authorizer";
import { hasAuthorizer, LiveAuthorizer } from "@odradek/metadata/access/live_authorizer";
import {
  followPlainUsers,
  type HttpListener,
  type ListenerTlsKeys,
  type NodeConfig,
  type ResolvedConfig,
  readListenerTls,
  readUsableLogins,
} from "@odradek/metadata/configs/mod";
import { authenticates } from "@odradek/metadata/configs/node/exposure";
import {
  ANONYMOUS,
  type Logger,
  type Operation,
  type Principal,
  type Resource,
  withTokens,
} from "@odradek/network";
import { auditAuthentication } from "@odradek/network/audit/event";
import { AccessLog } from "@odradek/network/security/access_log";
import { offeredLogins } from "@odradek/network/security/sasl/server/offered_logins";
import { subjectOf } from "@odradek/network/security/tls/distinguished_name";
import type { NodePorts } from "../../ports.ts";
import { SignIns } from "./sign_ins.ts";

export interface NodeAccessOptions {
  readonly node: NodeConfig;
  readonly clusterId: string;
  readonly listener: HttpListener;
  readonly config: () => ResolvedConfig;
  readonly image: () => ClusterImage;
  readonly ports: NodePorts;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export class NodeAccess implements AppAccess {
  readonly #options: NodeAccessOptions;
  /** Undefined: the listener has no SASL. */
  readonly #signIns: SignIns | undefined;
  readonly #tls: ListenerTlsKeys | undefined;
  readonly #authorizer: LiveAuthorizer | undefined;
  readonly #log: AccessLog<AccessDecision> | undefined;
  readonly #requiresCertificate = new WeakMap<ResolvedConfig, boolean>();

  private constructor(options: NodeAccessOptions, signIns: SignIns | undefined) {
    this.#options = options;
    this.#signIns = signIns;
    const { node, image, logger } = options;
    const { config } = node;
    const { name, protocol: securityProtocol } = options.listener.security;
    this.#tls = readListenerTls(config, { name, securityProtocol });
    if (!hasAuthorizer(config)) return;
    const authorizer = new LiveAuthorizer({ config, image, isLoaded: () => true });
    this.#authorizer = authorizer;
    this.#log = logger.access && new AccessLog(logger.access, (one) => authorizer.ruleText(one));
  }

  /** Throws Fault "configuration" if the keys for OAuth cannot be read. */
  static async open(options: NodeAccessOptions): Promise<NodeAccess> {
    const { node, clusterId, image, ports, logger, signal } = options;
    const { name, protocol: securityProtocol } = options.listener.security;
    const config = options.config();
    const usable = readUsableLogins({ ...node.loginSources, config }, { name, securityProtocol });
    if (usable === undefined) return new NodeAccess(options, undefined);
    const secret = config.value("delegation.token.secret.key");
    const tokens = tokenLogins(image, { secret, now: () => ports.clock.now() });
    const scramUsers = withTokens(scramLogins(image, clusterId), tokens);
    const sources = { ...node.loginSources, newest: options.config };
    const plainUsers = followPlainUsers(sources, name, (line) => logger.error(line));
    const users = { scramUsers, plainUsers };
    const logins = await offeredLogins({ ...ports, ...usable, ...users, logger, signal });
    const signIns = new SignIns({ ...ports, logins, image, config: options.config, logger });
    return new NodeAccess(options, signIns);
  }

  get mechanisms(): readonly string[] {
    return this.#signIns?.mechanisms ?? [];
  }

  get hasAuthorizer(): boolean {
    return this.#authorizer !== undefined;
  }

  get isSecured(): boolean {
    const { node, config } = this.#options;
    return this.hasAuthorizer || node.listeners.some((one) => authenticates(config(), one));
  }

  async signIn(secret: UserSecret, request: Pick<HttpRequest, "clientAddress">): Promise<SignedIn> {
    const { listener, logger } = this.#options;
    if (this.#signIns === undefined) {
      throw new HttpError(401, `Listener ${listener.security.name} does not use SASL`);
    }
    this.#rejectIfKerberosOnly();
    const client = { listener: "HTTP", clientAddress: request.clientAddress };
    try {
      const signedIn = await this.#signIns.verify(secret, request.clientAddress);
      const { mechanism } = signedIn.credentials;
      auditAuthentication(logger.audit, { ...client, mechanism, user: signedIn.principal.name });
      return signedIn;
    } catch (error) {
      const user = "username" in secret ? secret.username : undefined;
      auditAuthentication(logger.audit, { ...client, user, error: "failed authentication" });
      throw error;
    }
  }

  async authenticate(request: HttpRequest): Promise<Principal> {
    return (await this.identify(request)).principal;
  }

  async identify(request: HttpRequest): ReturnType<AppAccess["identify"]> {
    if (request.principal !== undefined) return { principal: request.principal };
    const certified = this.#certified(request);
    if (this.#signIns === undefined) return { principal: certified };
    this.#rejectIfKerberosOnly();
    try {
      const secret = secretIn(request.header("authorization"));
      return await this.signIn(secret, request);
    } catch (error) {
      if (!(error instanceof HttpError) || error.status !== 401) throw error;
      const schemes = this.mechanisms
        .filter((name) => name !== "GSSAPI")
        .map((name) => (name === "OAUTHBEARER" ? "Bearer" : "Basic"));
      const challenges = [...new Set(schemes)].map((scheme) => `${scheme} realm="odradek"`);
      throw new HttpError(401, error.message, { "www-authenticate": challenges });
    }
  }

  authorize(caller: Caller, operation: Operation, resource: Resource): boolean {
    const decision = this.#decide(caller, operation, resource);
    if (decision === undefined) return true;
    if (!decision.isAllowed || this.#options.logger.access?.isDebugOn === true) {
      const context = { connection: caller, api: caller.api };
      this.#log?.add({ context, operation, resource, decision });
    }
    return decision.isAllowed;
  }

  allows(caller: Caller, operation: Operation, resource: Resource): boolean {
    return this.#decide(caller, operation, resource)?.isAllowed ?? true;
  }

  denyingAcl(
    caller: Caller,
    operation: Operation,
    resource: Resource,
  ): ReturnType<AppAccess["denyingAcl"]> {
    const { isAllowed, rule } = this.#decide(caller, operation, resource) ?? {};
    return isAllowed || typeof rule === "string" ? undefined : rule;
  }

  allowsAll(principal: Principal, operation: Operation, type: Resource["type"]): boolean {
    return this.#authorizer?.decideForAll({ principal, operation, type }) ?? true;
  }

  hasHostRules(principal: Principal): boolean {
    return this.#authorizer?.hasHostRules(principal) ?? false;
  }

  #rejectIfKerberosOnly(): void {
    if (this.mechanisms.join() !== "GSSAPI") return;
    const { prefix, security } = this.#options.listener;
    const what = `Listener ${security.name} enables only Kerberos, which HTTP clients cannot use`;
    const remedy = `add SCRAM or OAUTHBEARER to it, or set ${prefix}.security.listener`;
    throw new HttpError(401, `${what}: ${remedy}`);
  }

  #decide(caller: Caller, operation: Operation, resource: Resource): AccessDecision | undefined {
    const { principal, clientAddress: host } = caller;
    return this.#authorizer?.decide({ principal, host, operation, resource });
  }

  #certified(request: HttpRequest): Principal {
    if (this.#tls === undefined) return ANONYMOUS;
    const { certificate } = request;
    if (certificate === undefined) {
      // The handshake enforces only the value that `ssl.client.auth` had when the thread started.
      if (!this.#isCertificateRequired(this.#tls)) return ANONYMOUS;
      throw new HttpError(401, "Authentication required: send a trusted client certificate");
    }
    if (this.#tls.mapping === undefined) return ANONYMOUS;
    const name = this.#tls.mapping(subjectOf(certificate));
    auditAuthentication(this.#options.logger.audit, {
      listener: "HTTP",
      clientAddress: request.clientAddress,
      mechanism: "SSL",
      user: name,
      error: name === undefined ? "failed authentication" : undefined,
    });
    if (name !== undefined) return { type: "User", name };
    throw new HttpError(401, "No rule in ssl.principal.mapping.rules matches the certificate");
  }

  #isCertificateRequired({ settings }: ListenerTlsKeys): boolean {
    const config = this.#options.config();
    const isRequired =
      this.#requiresCertificate.get(config) ?? settings(config).clientAuth === "required";
    this.#requiresCertificate.set(config, isRequired);
    return isRequired;
  }
}

/** Parses an Authorization header (RFC 7617, RFC 6750). Throws HttpError 401. */
function secretIn(header: string | undefined): UserSecret {
  const [, scheme = "", value = ""] = /^(\w+) +(\S+)$/.exec(header ?? "") ?? [];
  if (scheme.toLowerCase() === "bearer") return { token: value };
  const pair = Buffer.from(value, "base64").toString("utf8");
  const colon = pair.indexOf(":");
  if (scheme.toLowerCase() === "basic" && colon >= 0) {
    return { username: pair.slice(0, colon), password: pair.slice(colon + 1) };
  }
  throw new HttpError(401, "Authentication required: send a user and password, or a bearer token");
}
