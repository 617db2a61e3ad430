// Delegation tokens are created, renewed and ended (KIP-48).

import { ageOf, randomUuid, type WallTime } from "@odradek/base";
import { type ClusterImage, hasDelegationTokens, isExpired, ownsOrRenews } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type {
  DelegationTokenRecord,
  MetadataRecordDraft,
} from "@odradek/protocol/schemas/metadata/mod";
import { BATCH_RECORDS_MAX, type Circumstances, type MetadataDecision } from "./decision.ts";

type Given = Pick<Circumstances, "now" | "random" | "config">;

const INT64_MAX = 2n ** 63n - 1n;

/** Principals are texts such as `User:alice`. */
export interface NewToken {
  readonly owner: string;
  readonly requester: string;
  readonly renewers: readonly string[];
  /** 0 or less: as long as a token may live at most. */
  readonly lifetimeMs: bigint;
}

export interface TokenChange {
  /** The token that the client's HMAC belongs to. */
  readonly tokenOf: (image: ClusterImage) => DelegationTokenRecord | undefined;
  readonly principal: string;
  /** From now on. */
  readonly periodMs: bigint;
}

export function decideCreateToken(
  next: ClusterImage,
  { now, random, config }: Given,
  { owner, requester, renewers, lifetimeMs }: NewToken,
): MetadataDecision<DelegationTokenRecord> {
  checkSupported(next);
  const lifetimeMsMax = exactLong(config, "delegation.token.max.lifetime.ms");
  const issueTimestamp = BigInt(now);
  const maxTimestamp = least(issueTimestamp + shorter(lifetimeMs, lifetimeMsMax), INT64_MAX);
  const token = {
    owner,
    requester,
    renewers: [...renewers],
    issueTimestamp,
    maxTimestamp,
    expirationTimestamp: least(maxTimestamp, issueTimestamp + renewalMs(config)),
    tokenId: randomUuid(random),
  };
  return { records: [recordOf(token)], reply: token };
}

/** The reply: when the token ends now. */
export function decideRenewToken(
  next: ClusterImage,
  { now, config }: Given,
  { tokenOf, principal, periodMs }: TokenChange,
): MetadataDecision<bigint> {
  checkSupported(next);
  const token = found(tokenOf(next));
  if (isExpired(token, now)) throw new Refusal("DELEGATION_TOKEN_EXPIRED");
  checkOwner(token, principal);
  return endingAt(token, BigInt(now) + shorter(periodMs, renewalMs(config)));
}

/** The reply: when the token ends now. A negative period ends it at once. */
export function decideExpireToken(
  next: ClusterImage,
  { now }: Given,
  { tokenOf, principal, periodMs }: TokenChange,
): MetadataDecision<bigint> {
  checkSupported(next);
  const token = found(tokenOf(next));
  checkOwner(token, principal);
  if (periodMs < 0n) return { records: [removalOf(token)], reply: BigInt(now) };
  if (isExpired(token, now)) throw new Refusal("DELEGATION_TOKEN_EXPIRED");
  return endingAt(token, BigInt(now) + periodMs);
}

/** Removes tokens whose lifetime has elapsed, and replies with their number. */
export function decideRemoveExpiredTokens(
  next: ClusterImage,
  time: WallTime,
): MetadataDecision<number> {
  // A token that only a clock step has expired works again when the clock is corrected.
  const expired = [...next.delegationTokens.values()].filter((token) => {
    const issuedMs = Number(token.issueTimestamp);
    return isExpired(token, Math.min(time.now, issuedMs + ageOf(issuedMs, time)));
  });
  const records = expired.slice(0, BATCH_RECORDS_MAX).map(removalOf);
  return { records, reply: records.length };
}

function endingAt(token: DelegationTokenRecord, endMs: bigint): MetadataDecision<bigint> {
  const expirationTimestamp = least(token.maxTimestamp, endMs);
  return { records: [recordOf({ ...token, expirationTimestamp })], reply: expirationTimestamp };
}

function recordOf(token: DelegationTokenRecord): MetadataRecordDraft {
  return { type: "DelegationTokenRecord", ...token };
}

function removalOf({ tokenId }: DelegationTokenRecord): MetadataRecordDraft {
  return { type: "RemoveDelegationTokenRecord", tokenId };
}

function renewalMs(config: Given["config"]): bigint {
  return exactLong(config, "delegation.token.expiry.time.ms");
}

/** `config.value` saturates at the largest safe integer. */
function exactLong(config: Given["config"], name: string): bigint {
  return BigInt(config.read(name).text ?? 0);
}

/** What a client asks for, unless it is nothing or too long. */
function shorter(asked: bigint, max: bigint): bigint {
  return asked > 0n ? least(asked, max) : max;
}

function least(one: bigint, other: bigint): bigint {
  return one < other ? one : other;
}

function checkSupported(image: ClusterImage): void {
  if (!hasDelegationTokens(image)) throw new Refusal("UNSUPPORTED_VERSION");
}

function found(token: DelegationTokenRecord | undefined): DelegationTokenRecord {
  if (token === undefined) throw new Refusal("DELEGATION_TOKEN_NOT_FOUND");
  return token;
}

function checkOwner(token: DelegationTokenRecord, principal: string): void {
  if (!ownsOrRenews(token, principal)) throw new Refusal("DELEGATION_TOKEN_OWNER_MISMATCH");
}
