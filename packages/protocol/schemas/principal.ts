// Who sent a request, as Envelope carries it, behind its version (int16).

import { array, boolean, type MessageOf, schema, string } from "../schema/mod.ts";

export const DefaultPrincipal = schema({
  name: "DefaultPrincipalData",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** `User`. */
    type: string,
    name: string,
    /** By a delegation token, which may not ask for another. */
    tokenAuthenticated: boolean,
  },
});
export type DefaultPrincipal = MessageOf<typeof DefaultPrincipal>;

/**
 * The version that precedes a `TokenPrincipal`. Kafka rejects it with
 * PRINCIPAL_DESERIALIZATION_FAILURE. They would skip a tagged field, and with it a group's Deny.
 */
export const TOKEN_PRINCIPAL_VERSION = 30_000;

export const TokenPrincipal = schema({
  name: "TokenPrincipal",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    type: string,
    name: string,
    tokenAuthenticated: boolean,
    /** Null: the groups are unknown. */
    memberOf: array(string).nullable(),
    displayName: string.nullable(),
  },
});
