// The client's side of a SASL mechanism. `outgoing/login.ts` carries the tokens.

import type { Address, Random } from "@odradek/base";
import type { PeerRefused } from "../../../outgoing/peer_refused.ts";

/** The client's end of one login. */
export interface ClientExchange {
  /**
   * The next token, for what the server has sent: nothing at first. Undefined: the login is over.
   * Throws PeerRefused if the server is not the one that it should be.
   */
  step(challenge: Uint8Array): Uint8Array | undefined | Promise<Uint8Array | undefined>;
  /** Told that the server refuses the login. Returns what to throw. Absent: `refusal`. */
  refused?(refusal: PeerRefused): unknown;
}

/** How this process logs in to nodes. */
export interface SaslLogin {
  /** As SaslHandshake names it, such as SCRAM-SHA-512. */
  readonly mechanism: string;
  /** Undefined if a token determines the principal. */
  readonly username?: string | undefined;
  /** Begins an exchange with the node at this address: a new one for each login. */
  readonly begin: (to: Address) => ClientExchange;
  /** Spreads logins that are repeated, so that not all come at the same time. */
  readonly random: Random;
}
