// What brokers and controllers check of requests for delegation tokens (KIP-48, KIP-373).

import { errors } from "@odradek/protocol/errors";
import type {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
} from "@odradek/protocol/messages/create_delegation_token";
import { Refusal } from "@odradek/protocol/refusal";
import {
  ANONYMOUS,
  type ConnectionFacts,
  type Hooks,
  type Principal,
  type RequestContext,
} from "../context.ts";

type ClientFacts = Pick<ConnectionFacts, "securityProtocol" | "principal">;

/**
 * Refuses clients that have not authenticated, and those that did so by a token: a token that
 * an attacker has found would otherwise bring ever new ones.
 */
export function checkMayUseTokens({ securityProtocol, principal }: ClientFacts): void {
  const isAnonymous = securityProtocol === "SSL" && principal.name === ANONYMOUS.name;
  if (securityProtocol !== "PLAINTEXT" && !isAnonymous && principal.isByToken !== true) return;
  throw new Refusal("DELEGATION_TOKEN_REQUEST_NOT_ALLOWED");
}

/** The owner of a new token: the client, unless it names another principal. */
export function ownerOf(
  { ownerPrincipalType: type, ownerPrincipalName: name }: CreateDelegationTokenRequest,
  { connection: { principal } }: RequestContext,
): Principal {
  return name === null || name === undefined || name === ""
    ? principal
    : { type: type ?? "", name };
}

/** Refuses a token for another owner without the right to it, and renewers that are no users. */
export function checkNewToken(
  request: CreateDelegationTokenRequest,
  context: RequestContext,
  hooks: Pick<Hooks, "authorize">,
): void {
  const owner = principalText(ownerOf(request, context));
  const isOwn = owner === principalText(context.connection.principal);
  if (!isOwn && !hooks.authorize(context, "CreateTokens", { type: "User", name: owner })) {
    throw new Refusal("DELEGATION_TOKEN_AUTHORIZATION_FAILED");
  }
  if (request.renewers.every(({ principalType }) => principalType === ANONYMOUS.type)) return;
  throw new Refusal("INVALID_PRINCIPAL_TYPE");
}

/**
 * The answer that refuses a token. As in Kafka, times are -1 if the node that was asked has refused
 * it by itself, and 0 if the controller's decision has.
 */
export function refusedToken(
  request: CreateDelegationTokenRequest,
  context: RequestContext,
  { error, timestamp }: { readonly error: Refusal["error"]; readonly timestamp: bigint },
): CreateDelegationTokenResponse {
  return {
    errorCode: errors[error].code,
    ...principalsOf(request, context),
    ...noToken(timestamp),
  };
}

/** The fields of an answer without a token. */
export function noToken(timestamp: bigint) {
  return {
    issueTimestampMs: timestamp,
    expiryTimestampMs: timestamp,
    maxTimestampMs: timestamp,
    tokenId: "",
    hmac: new Uint8Array(0),
  };
}

/** From this version on answers tell who has asked for a token, beside its owner. */
export const REQUESTER_SINCE = 3;

type PrincipalField =
  "principalType" | "principalName" | "tokenRequesterPrincipalType" | "tokenRequesterPrincipalName";

/** The fields of an answer with the owner of a new token and who has asked for it. */
export function principalsOf(
  request: CreateDelegationTokenRequest,
  context: RequestContext,
): Pick<CreateDelegationTokenResponse, PrincipalField> {
  const { type: principalType, name: principalName } = ownerOf(request, context);
  const owner = { principalType, principalName };
  if (context.version < REQUESTER_SINCE) return owner;
  const { type, name } = context.connection.principal;
  return { ...owner, tokenRequesterPrincipalType: type, tokenRequesterPrincipalName: name };
}

/** A principal as ACLs and tokens name it, such as `User:alice`. */
export function principalText({ type, name }: Principal): string {
  return `${type}:${name}`;
}
