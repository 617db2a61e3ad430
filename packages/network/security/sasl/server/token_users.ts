// Logins with delegation tokens (KIP-48): the name is the token's id, the password its HMAC in
// base64. The nodes compute what they check it by, since they store neither.

import { tokenHmac } from "../../token_hmacs.ts";
import {
  saltedPassword,
  SCRAM_ITERATIONS,
  scramKeys,
  type ScramMechanism,
  scramText,
  type StoredScram,
} from "../scram.ts";
import type { ScramUsers } from "./scram_exchange.ts";

/** A token that has not ended. */
export interface LiveToken {
  /** The name of the user that owns it. */
  readonly owner: string;
  readonly lifetimeMs: number;
}

export interface TokenSource {
  /** `delegation.token.secret.key` */
  readonly secret: string;
  /** Undefined: there is no such token, or it has ended. */
  readonly find: (id: string) => LiveToken | undefined;
}

/** Each takes some ms to compute, which a client could ask for again and again. */
const CREDENTIALS_KEPT = 1000;

/** The users, and the owners of delegation tokens. */
export function withTokens(users: ScramUsers, { secret, find }: TokenSource): ScramUsers {
  const kept = new Map<string, StoredScram>();
  const credentialOf = (mechanism: ScramMechanism, id: string): StoredScram => {
    const key = `${mechanism} ${id}`;
    const credential = kept.get(key) ?? computeCredential(mechanism, id, secret);
    // The one that was used longest ago is the first.
    kept.delete(key);
    kept.set(key, credential);
    const [oldest = ""] = kept.keys();
    if (kept.size > CREDENTIALS_KEPT) kept.delete(oldest);
    return credential;
  };
  return {
    inventing: users.inventing,
    find(mechanism, name, isToken) {
      if (!isToken) return users.find(mechanism, name, isToken);
      const token = find(name);
      if (token === undefined) return undefined;
      const { owner: tokenOwner, lifetimeMs } = token;
      return {
        // Open connections only check that the token exists.
        get credential() {
          return credentialOf(mechanism, name);
        },
        tokenOwner,
        lifetimeMs,
      };
    },
  };
}

function computeCredential(mechanism: ScramMechanism, id: string, secret: string): StoredScram {
  const salt = new Uint8Array(Buffer.from(scramText(tokenHmac(secret, `salt of ${id}`))));
  const salting = { salt, iterations: SCRAM_ITERATIONS.min };
  const password = Buffer.from(tokenHmac(secret, id)).toString("base64");
  return { ...salting, ...scramKeys(mechanism, saltedPassword(mechanism, password, salting)) };
}
