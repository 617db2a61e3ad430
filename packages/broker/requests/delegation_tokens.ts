// Delegation tokens at a broker: it describes them, and forwards what changes them to the
// controller.

import { partiesTo } from "@odradek/metadata";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { tokenHmac } from "@odradek/network/security/token_hmacs";
import {
  checkMayUseTokens,
  checkNewToken,
  noToken,
  principalText,
  refusedToken,
  REQUESTER_SINCE,
} from "@odradek/network/security/token_requests";
import { errors } from "@odradek/protocol/errors";
import { CreateDelegationToken } from "@odradek/protocol/messages/create_delegation_token";
import { DescribeDelegationToken } from "@odradek/protocol/messages/describe_delegation_token";
import { ExpireDelegationToken } from "@odradek/protocol/messages/expire_delegation_token";
import { RenewDelegationToken } from "@odradek/protocol/messages/renew_delegation_token";
import { Refusal } from "@odradek/protocol/refusal";
import type { DelegationTokenRecord } from "@odradek/protocol/schemas/metadata/mod";
import { forwardedFor } from "./forwarded_for.ts";
import type { Services } from "./services.ts";

type TokenServices = Pick<Services, "config" | "image" | "controller" | "hooks">;

/** The time in an answer that refuses a change. */
const NO_TIME = -1n;

export function delegationTokenEndpoints(services: TokenServices): Endpoint[] {
  const { controller, hooks } = services;
  const refuse = (_: unknown, { code: errorCode }: Refusal) => ({
    errorCode,
    expiryTimestampMs: NO_TIME,
  });
  return [
    endpoint(CreateDelegationToken, {
      async handle(body, context) {
        try {
          checkMayUseTokens(context.connection);
          checkNewToken(body, context, hooks);
          const asked = { version: context.version, body };
          return await controller.forward(CreateDelegationToken, asked, forwardedFor(context));
        } catch (error) {
          if (!(error instanceof Refusal)) throw error;
          return refusedToken(body, context, { error: error.error, timestamp: NO_TIME });
        }
      },
      refuse: (_, { code: errorCode }) => ({
        errorCode,
        principalType: "",
        principalName: "",
        ...noToken(NO_TIME),
      }),
    }),
    endpoint(RenewDelegationToken, {
      async handle(body, context) {
        checkMayUseTokens(context.connection);
        const asked = { version: context.version, body };
        return await controller.forward(RenewDelegationToken, asked, forwardedFor(context));
      },
      refuse,
    }),
    endpoint(ExpireDelegationToken, {
      async handle(body, context) {
        checkMayUseTokens(context.connection);
        const asked = { version: context.version, body };
        return await controller.forward(ExpireDelegationToken, asked, forwardedFor(context));
      },
      refuse,
    }),
    describeEndpoint(services),
  ];
}

function describeEndpoint(services: TokenServices): Endpoint {
  const { image, hooks } = services;
  return endpoint(DescribeDelegationToken, {
    handle({ owners }, context) {
      checkMayUseTokens(context.connection);
      const secret = services.config.value("delegation.token.secret.key");
      if (secret === null || secret === "") throw new Refusal("DELEGATION_TOKEN_AUTH_DISABLED");
      // A client may name very many, and there may be as many tokens.
      const asked =
        owners &&
        new Set(
          owners.map(({ principalType: type, principalName: name }) =>
            principalText({ type, name }),
          ),
        );
      const tokens = [...image().delegationTokens.values()]
        .filter((token) => asked === null || partiesTo(token).some((one) => asked.has(one)))
        .filter((token) => maySee(token, context, hooks))
        .map((token) => describe(token, { secret, version: context.version }));
      return { errorCode: errors.NONE.code, tokens };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode, tokens: [] }),
  });
}

/**
 * Those whom a token concerns see it, and principals that may describe it or the tokens of its
 * owner.
 */
function maySee(
  token: DelegationTokenRecord,
  context: RequestContext,
  hooks: Services["hooks"],
): boolean {
  return (
    partiesTo(token).includes(principalText(context.connection.principal)) ||
    hooks.allows(context, "Describe", { type: "DelegationToken", name: token.tokenId }) ||
    hooks.allows(context, "DescribeTokens", { type: "User", name: token.owner })
  );
}

function describe(
  token: DelegationTokenRecord,
  { secret, version }: { readonly secret: string; readonly version: number },
) {
  const [requesterType, requesterName] = partsOf(token.requester);
  const [principalType, principalName] = partsOf(token.owner);
  return {
    principalType,
    principalName,
    ...(version < REQUESTER_SINCE
      ? {}
      : {
          tokenRequesterPrincipalType: requesterType,
          tokenRequesterPrincipalName: requesterName,
        }),
    issueTimestamp: token.issueTimestamp,
    expiryTimestamp: token.expirationTimestamp,
    maxTimestamp: token.maxTimestamp,
    tokenId: token.tokenId,
    hmac: tokenHmac(secret, token.tokenId),
    renewers: token.renewers.map((renewer) => {
      const [type, name] = partsOf(renewer);
      return { principalType: type, principalName: name };
    }),
  };
}

/** Type and name of a principal such as `User:alice`. */
function partsOf(principal: string): [type: string, name: string] {
  const at = principal.indexOf(":");
  return [principal.slice(0, at), principal.slice(at + 1)];
}
