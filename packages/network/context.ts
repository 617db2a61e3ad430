// The context of a request: its connection and its client. Hooks decide by it what a client may do.

import type { Lease } from "@odradek/base";
import type { AccessOperation, AccessResourceType, PrincipalGroups } from "@odradek/protocol/acls";
import type { Affinity } from "./moving/affinity.ts";
import type { LoginState } from "./security/login_state.ts";

/** The identity of a client, by which it is authorized. */
export interface Principal {
  /** `User`, unless a broker forwards the request of another kind of principal. */
  readonly type: string;
  readonly name: string;
  /** Whether the client has authenticated with a delegation token. Default: false. */
  readonly isByToken?: boolean;
  /** Absent: no `Group:` ACL applies to it. */
  readonly groups?: PrincipalGroups | undefined;
  /** For the console and the audit log. It never affects authorization. */
  readonly displayName?: string | undefined;
}

/** Equal for two principals only if the same ACLs apply to them. Caches of verdicts use it. */
export function accessKey({ type, name, groups }: Principal): string {
  return `${groups === undefined ? "" : JSON.stringify(groups)}${type}:${name}`;
}

/** The principal of connections without authentication. */
export const ANONYMOUS: Principal = { type: "User", name: "ANONYMOUS" };

/** The principal of a broker's requests to itself. No client can have this object. */
export const THIS_BROKER: Principal = { type: "Broker", name: "itself" };

/** The client's library and its version, from ApiVersions (KIP-511). */
export interface ClientSoftware {
  readonly name: string;
  readonly version: string;
}

/** What is known of a connection. */
export interface ConnectionFacts {
  /** Unique within its listener in this process. */
  readonly id: number;
  /** The listener's name. */
  readonly listener: string;
  /** The listener's security protocol, such as PLAINTEXT. */
  readonly securityProtocol: string;
  /** The client's IP address, without a port. */
  readonly clientAddress: string;
  readonly clientPort?: number;
  /** The local IP address that the client has connected to. */
  readonly localHost: string;
  principal: Principal;
  software: ClientSoftware | undefined;
  /** The client's authentication state. Absent: the listener does not use SASL. */
  login?: LoginState | undefined;
  /** Where the connection belongs. Absent: it stays on this thread. */
  affinity?: Affinity;
  /** Set by a handler that needs `DispatchOptions.connectionEnded`. It survives a move. */
  reportsEnd?: boolean;
  /** Set by a follower's fetch. Its responses do not queue behind the large ones of consumers. */
  isFollower?: boolean;
}

export interface RequestContext {
  readonly connection: ConnectionFacts;
  /** The name of the request's API, such as Fetch. */
  readonly api: string;
  readonly correlationId: number;
  readonly clientId: string | null;
  /** The API version of the request. */
  readonly version: number;
  /** Monotonic ms when the request had arrived. */
  readonly receivedAtMs: number;
  /** Aborts when the connection ends, or soon after the client has closed its side of it. */
  readonly signal: AbortSignal;
  /** The time that `runSliced` has spent on the request in later turns, for its quota. */
  slicedMs?: number;
  /** What a failed request without a response would have returned, for the error metrics. */
  unsentResponse?: object;
  /** Keeps a lease on bytes of the response until that is sent or the connection ends. */
  hold(lease: Lease): void;
  /**
   * Releases the request's reservation before its response, as soon as no write retains its frame.
   * A request that waits for other large requests must call it, or they could not be admitted.
   */
  releaseRequest?(): void;
  /** Closes the connection after this request's response. */
  closeConnection(): void;
}

/** An operation that ACLs control. */
export type Operation = AccessOperation;

/** A resource that ACLs control. */
export interface Resource {
  readonly type: AccessResourceType;
  /** The cluster's name is `kafka-cluster`; that of a user is its principal, such as `User:bob`. */
  readonly name: string;
}

export const CLUSTER: Resource = { type: "Cluster", name: "kafka-cluster" };

/** Decisions that handlers leave to the node: authorization. */
export interface Hooks {
  /**
   * Whether the request's principal may perform an operation on a resource that the request names.
   * A denial is logged. Throws Refusal while the node does not know its ACLs yet.
   */
  authorize(context: RequestContext, operation: Operation, resource: Resource): boolean;
  /**
   * Like `authorize`, for resources that the request does not name, such as all topics of a list,
   * and for operations that a response only reports. Denials are not logged.
   */
  allows(context: RequestContext, operation: Operation, resource: Resource): boolean;
  /** Whether the principal may perform an operation on at least one resource of a type. */
  allowsSome(context: RequestContext, operation: Operation, type: Resource["type"]): boolean;
  /** Changes whenever the results of the methods above may have changed. */
  revision(): number;
}

/** Allows everything. */
export const allowAll: Hooks = {
  authorize: () => true,
  allows: () => true,
  allowsSome: () => true,
  revision: () => 0,
};
