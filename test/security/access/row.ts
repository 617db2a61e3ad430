// What a request asks of a client's ACLs, and what the client sees if it lacks that.

import type { AccessOperation, AccessResourceType } from "@odradek/protocol/acls";
import type { ListenerKind } from "@odradek/protocol/apis";
import type { ErrorName } from "@odradek/protocol/errors";
import type { AnyApi, RequestDraft } from "@odradek/protocol/schema/mod";

/** What a request is about. */
export interface Names {
  readonly topic: string;
  readonly group: string;
  readonly transaction: string;
}

export type Right = `${AccessOperation} ${AccessResourceType}`;

/** One of these rights is enough. Without any the client gets an error, or finds nothing. */
export interface Need {
  readonly oneOf: readonly Right[];
  readonly without: ErrorName | "nothing";
}

export interface AccessRow {
  readonly api: AnyApi;
  readonly version: number;
  readonly listener: ListenerKind;
  /** Distinguishes the rows of one API in docs/reference/acls.md. */
  readonly variant?: string;
  readonly body: (names: Names) => unknown;
  /** In the order in which they are asked for. */
  readonly needs: readonly Need[];
}

const ERRORS = {
  Topic: "TOPIC_AUTHORIZATION_FAILED",
  Group: "GROUP_AUTHORIZATION_FAILED",
  Cluster: "CLUSTER_AUTHORIZATION_FAILED",
  TransactionalId: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  DelegationToken: "DELEGATION_TOKEN_AUTHORIZATION_FAILED",
  User: "DELEGATION_TOKEN_AUTHORIZATION_FAILED",
} as const;

/** A right, with the error of its resource. */
export function needs(right: Right): Need {
  const type = right.split(" ")[1] as AccessResourceType;
  return { oneOf: [right], without: ERRORS[type] };
}

interface Case<A extends AnyApi> extends Pick<AccessRow, "needs" | "variant"> {
  readonly body: (names: Names) => RequestDraft<A>;
}

export function broker<A extends AnyApi>(api: A, version: number, asked: Case<A>): AccessRow {
  return { api, version, listener: "broker", ...asked };
}

export function controller<A extends AnyApi>(api: A, version: number, asked: Case<A>): AccessRow {
  return { api, version, listener: "controller", ...asked };
}

/** A request that brokers forward, and controllers take as well. */
export function both<A extends AnyApi>(api: A, version: number, asked: Case<A>): AccessRow[] {
  return [broker(api, version, asked), controller(api, version, asked)];
}

export const timeoutMs = 1000;
export const producer = { producerId: 1n, producerEpoch: 0 };
/** What nodes need for everything that they ask of each other. */
export const NODE = [needs("ClusterAction Cluster")];

export const partitionsOf = ({ topic: name }: Names) => [{ name, partitions: [0] }];
