// Creates, renews, expires and describes delegation tokens (KIP-48, KIP-373).

import { CreateDelegationToken } from "@odradek/protocol/messages/create_delegation_token";
import { DescribeDelegationToken } from "@odradek/protocol/messages/describe_delegation_token";
import { ExpireDelegationToken } from "@odradek/protocol/messages/expire_delegation_token";
import { RenewDelegationToken } from "@odradek/protocol/messages/renew_delegation_token";
import type { Connections } from "../../cluster/connections.ts";
import { checkOptions } from "../../options/check_options.ts";
import { throwIfRefused } from "../../refused.ts";
import { wrongArgument } from "../../settings.ts";

/** A token with which a client authenticates as the token's owner. Principals are `User:name`. */
export interface DelegationToken {
  readonly tokenId: string;
  /** The secret. Any client that has it can authenticate. */
  readonly hmac: Uint8Array;
  readonly owner: string;
  readonly requester: string;
  /** The principals, besides the owner, that may renew or expire the token. */
  readonly renewers: readonly string[];
  /** Issue time in epoch ms. */
  readonly issuedMs: number;
  /** Expiry time in epoch ms, unless the token is renewed. */
  readonly expiresMs: number;
  /** The time, in epoch ms, beyond which the token cannot be renewed. */
  readonly endsMs: number;
}

export interface NewDelegationToken {
  /** Default: the caller's principal. */
  readonly owner?: string;
  readonly renewers?: readonly string[];
  /** Default: the brokers' `delegation.token.max.lifetime.ms`. */
  readonly lifetimeMsMax?: number;
}

/** In periods: what the brokers are configured for. */
const AS_CONFIGURED = -1;

export function createDelegationToken(
  cluster: Connections,
  token: NewDelegationToken = {},
): Promise<DelegationToken> {
  const known = { owner: true, renewers: true, lifetimeMsMax: true };
  checkOptions(token, { of: "createDelegationToken()", known });
  const { owner, renewers = [], lifetimeMsMax = AS_CONFIGURED } = token;
  const [ownerType, ownerName] = owner === undefined ? [null, null] : partsOf(owner);
  const request = {
    ownerPrincipalType: ownerType,
    ownerPrincipalName: ownerName,
    renewers: renewers.map(principalOf),
    maxLifetimeMs: BigInt(lifetimeMsMax),
  };
  return cluster.persist(async () => {
    const answer = await cluster.ask("any", CreateDelegationToken, request);
    throwIfRefused(answer.errorCode);
    const asOwner = `${answer.principalType}:${answer.principalName}`;
    const requester =
      answer.tokenRequesterPrincipalName === ""
        ? // Older brokers give tokens only to who asks.
          asOwner
        : `${answer.tokenRequesterPrincipalType}:${answer.tokenRequesterPrincipalName}`;
    return {
      tokenId: answer.tokenId,
      hmac: answer.hmac,
      owner: asOwner,
      requester,
      renewers,
      issuedMs: Number(answer.issueTimestampMs),
      expiresMs: Number(answer.expiryTimestampMs),
      endsMs: Number(answer.maxTimestampMs),
    };
  });
}

/** Puts off the end of a token. Returns its new end, wall clock, ms. */
export function renewDelegationToken(
  cluster: Connections,
  hmac: Uint8Array,
  periodMs = AS_CONFIGURED,
): Promise<number> {
  return cluster.persist(async () => {
    const renewPeriodMs = BigInt(periodMs);
    const answer = await cluster.ask("any", RenewDelegationToken, { hmac, renewPeriodMs });
    throwIfRefused(answer.errorCode);
    return Number(answer.expiryTimestampMs);
  });
}

/** Ends a token after a time, or at once if it is negative. Returns its new end, wall clock, ms. */
export function expireDelegationToken(
  cluster: Connections,
  hmac: Uint8Array,
  periodMs = -1,
): Promise<number> {
  return cluster.persist(async () => {
    const expiryTimePeriodMs = BigInt(periodMs);
    const answer = await cluster.ask("any", ExpireDelegationToken, { hmac, expiryTimePeriodMs });
    throwIfRefused(answer.errorCode);
    return Number(answer.expiryTimestampMs);
  });
}

/** The tokens of some owners, or all that the sender may see. */
export function describeDelegationTokens(
  cluster: Connections,
  owners?: readonly string[],
): Promise<DelegationToken[]> {
  const request = { owners: owners?.map(principalOf) ?? null };
  return cluster.persist(async () => {
    const answer = await cluster.ask("any", DescribeDelegationToken, request);
    throwIfRefused(answer.errorCode);
    return answer.tokens.map((token) => {
      const owner = `${token.principalType}:${token.principalName}`;
      const { tokenRequesterPrincipalType: type, tokenRequesterPrincipalName: name } = token;
      return {
        tokenId: token.tokenId,
        hmac: token.hmac,
        owner,
        requester: name === "" ? owner : `${type}:${name}`,
        renewers: token.renewers.map((one) => `${one.principalType}:${one.principalName}`),
        issuedMs: Number(token.issueTimestamp),
        expiresMs: Number(token.expiryTimestamp),
        endsMs: Number(token.maxTimestamp),
      };
    });
  });
}

function principalOf(principal: string): { principalType: string; principalName: string } {
  const [principalType, principalName] = partsOf(principal);
  return { principalType, principalName };
}

/** Throws Fault "configuration" unless it has a type and a name. */
function partsOf(principal: string): [type: string, name: string] {
  const at = principal.indexOf(":");
  if (at <= 0) throw wrongArgument("principal", principal, "a type and a name, such as User:alice");
  return [principal.slice(0, at), principal.slice(at + 1)];
}
