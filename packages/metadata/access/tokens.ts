// Delegation tokens (KIP-48): who owns them, and when they end. Their secrets are in no record:
// each node computes them from `delegation.token.secret.key`.

import type { DelegationTokenRecord, MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import type { ClusterImage } from "../image.ts";

const USER = "User:";

type StoredToken = Extract<MetadataRecord, { readonly type: "DelegationTokenRecord" }>;

export function applyDelegationToken(
  image: ClusterImage,
  { type: _, version: __, ...token }: StoredToken,
): ClusterImage {
  return { ...image, delegationTokens: image.delegationTokens.with(token.tokenId, token) };
}

export function applyRemoveDelegationToken(image: ClusterImage, tokenId: string): ClusterImage {
  return { ...image, delegationTokens: image.delegationTokens.without(tokenId) };
}

/** Whether a token has expired. It may still be in the image, since removal is periodic. */
export function isExpired(
  { expirationTimestamp, maxTimestamp }: DelegationTokenRecord,
  nowMs: number,
): boolean {
  return expirationTimestamp < nowMs || maxTimestamp < nowMs;
}

/** Whether a principal, such as `User:alice`, may renew and expire a token. */
export function ownsOrRenews(
  { owner, renewers }: DelegationTokenRecord,
  principal: string,
): boolean {
  return owner === principal || renewers.includes(principal);
}

/** The principals that may always describe a token: its owner, renewers and requester. */
export function partiesTo({ requester, owner, renewers }: DelegationTokenRecord): string[] {
  return [requester, owner, ...renewers];
}

/**
 * The token lookup for authentication. `secret`: `delegation.token.secret.key`; null disables
 * tokens.
 */
export function tokenLogins(
  image: () => Pick<ClusterImage, "delegationTokens">,
  { secret, now }: { readonly secret: string | null; readonly now: () => number },
) {
  return {
    secret: secret ?? "",
    find: (id: string) => {
      const token = secret ? image().delegationTokens.get(id) : undefined;
      const nowMs = now();
      if (token === undefined || isExpired(token, nowMs)) return undefined;
      // An authenticated client is a user: a group's token would make its client the user of that
      // name.
      if (!token.owner.startsWith(USER)) return undefined;
      const owner = token.owner.slice(USER.length);
      // 0 would be a session without an end.
      return { owner, lifetimeMs: Math.max(1, Number(token.expirationTimestamp) - nowMs) };
    },
  };
}
