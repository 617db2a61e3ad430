// The server's side of a SASL mechanism: tokens go to and fro until the server knows who the client
// is. What carries them is not its concern.

import type { PrincipalGroups } from "@odradek/protocol/acls";

/** The result of processing a client's token. */
export type ExchangeStep =
  /** The client must respond to `token`. */
  | { readonly kind: "challenge"; readonly token: Uint8Array }
  | LoggedIn
  /** The connection ends, and the client learns why. Absent: its credentials are bad. */
  | {
      readonly kind: "failed";
      readonly text?: string;
      /** Replaces `text` in the log. The client does not see it. */
      readonly detail?: string;
    }
  /** A malformed token, or a transient failure: the connection closes without a response. */
  | { readonly kind: "malformed"; readonly text: string };

/** A successful authentication. */
export interface LoggedIn {
  readonly kind: "done";
  /** The last token for the client; it may be empty. */
  readonly token: Uint8Array;
  /** The name of its principal, which is of type User. */
  readonly user: string;
  /** Ms until the credentials expire. Absent: they do not. */
  readonly lifetimeMs?: number | undefined;
  /** Whether a delegation token was shown (KIP-48). */
  readonly isByToken?: boolean | undefined;
  /** The id of that token. */
  readonly tokenId?: string | undefined;
  readonly groups?: PrincipalGroups | undefined;
  readonly displayName?: string | undefined;
}

/** Each authentication makes a new object, which ends the verdicts cached for the last. */
export function principalAfter({ user: name, isByToken, groups, displayName }: LoggedIn) {
  return {
    type: "User",
    name,
    ...(isByToken === true && { isByToken }),
    ...(groups !== undefined && { groups }),
    ...(displayName !== undefined && { displayName }),
  };
}

/** The server side of one SASL exchange. */
export interface ServerExchange {
  /** Who the client says it is, for the log. Absent: it has named no user yet. */
  readonly user?: string | undefined;
  step(token: Uint8Array): ExchangeStep | Promise<ExchangeStep>;
}

export const NO_TOKEN: Uint8Array = new Uint8Array(0);
