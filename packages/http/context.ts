// What a node gives to an application. `packages/node/http/` implements it.

import type { Address, Clock, Random } from "@odradek/base";
import type { Cluster, ClusterSettings } from "@odradek/client";
import type { Logger, Operation, Principal, Resource } from "@odradek/network";
import type { SaslCredentials } from "@odradek/network/security/sasl/client/credentials";
import type { HttpRequest } from "./app.ts";

export interface AppContext {
  readonly nodeId: number;
  readonly clusterId: string;
  /** The bound address. */
  readonly address: Address;
  /** Whether the service uses HTTPS. */
  readonly isSecure: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly access: AppAccess;
  /**
   * Creates a Kafka client that authenticates on the security listener with `credentials`, or is
   * anonymous without them. It never has the node's own identity. The caller closes it.
   */
  connect(credentials: SaslCredentials | undefined, settings?: ClusterSettings): Cluster;
  /**
   * Returns a `fetch` that reaches this node's schema registry as `caller`, whatever host its URLs
   * name. Undefined: the registry is disabled on this node.
   */
  registryFetch(caller: Pick<Caller, "principal" | "clientAddress">): typeof fetch | undefined;
}

export type UserSecret =
  { readonly username: string; readonly password: string } | { readonly token: string };

export interface SignedIn {
  readonly principal: Principal;
  /** For `AppContext.connect`, with the mechanism that accepted the secret. */
  readonly credentials: SaslCredentials;
}

/** The subject of an authorization decision. */
export interface Caller {
  readonly principal: Principal;
  readonly clientAddress: string;
  /** The request's name in the authorizer's log. */
  readonly api: string;
}

/** The users of the service's security listener, and the cluster's ACLs. */
export interface AppAccess {
  /** The listener's SASL mechanisms; empty if it has none. */
  readonly mechanisms: readonly string[];
  readonly hasAuthorizer: boolean;
  /** Whether the node has an authorizer, or any listener that requires authentication. */
  readonly isSecured: boolean;
  /**
   * Verifies a secret. Successes are cached until the users change, so it may be called for each
   * request. Throws HttpError 401, or 429 after many failures.
   */
  signIn(secret: UserSecret, request: Pick<HttpRequest, "clientAddress">): Promise<SignedIn>;
  /**
   * The principal that the listener would assign: by the Authorization header with SASL, by the
   * client certificate with SSL, and otherwise ANONYMOUS. Throws like `signIn`.
   */
  authenticate(request: HttpRequest): Promise<Principal>;
  /** Like `authenticate`, with the credentials if the listener has SASL. */
  identify(request: HttpRequest): Promise<Partial<SignedIn> & Pick<SignedIn, "principal">>;
  /** Whether the ACLs allow an operation. A denial is logged. */
  authorize(caller: Caller, operation: Operation, resource: Resource): boolean;
  /** Like `authorize` without logging, for filtering lists. */
  allows(caller: Caller, operation: Operation, resource: Resource): boolean;
  /** The Deny ACL that decides against an operation, if there is one. */
  denyingAcl(caller: Caller, operation: Operation, resource: Resource): DenyingAcl | undefined;
  /** Whether the ACLs allow an operation on every resource of a type, from every host. */
  allowsAll(principal: Principal, operation: Operation, type: Resource["type"]): boolean;
  /** Whether an ACL that applies to the principal names a host. */
  hasHostRules(principal: Principal): boolean;
}

/** The numbers are those of the protocol. */
export interface DenyingAcl {
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly resourceName: string;
  readonly patternType: number;
}
