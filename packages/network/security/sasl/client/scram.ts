// The client's end of SCRAM (RFC 5802). The password stays here: the broker gets a proof that the
// client knows it, and proves in turn that it knows the user.

import { timingSafeEqual } from "node:crypto";
import type { Random } from "@odradek/base";
import { PeerRefused } from "../../../outgoing/peer_refused.ts";
import {
  clientProof,
  saltedPassword,
  saslNameOf,
  SCRAM_ITERATIONS,
  type ScramMechanism,
  scramKeys,
  serverSignature,
} from "../scram.ts";
import type { ClientExchange } from "./exchange.ts";

export interface ScramUser {
  readonly username: string;
  readonly password: () => Promise<string>;
  /** Whether these are the id and the HMAC of a delegation token (KIP-48). */
  readonly isToken: boolean;
}

/** Without channel binding, as base64: the only kind that brokers take. */
const BINDING = "biws";
/** A broker that wants more would keep the client busy for seconds. */
const ITERATIONS_MAX = 1_000_000;
const NONCE_BYTES = 18;

export function scramExchange(
  mechanism: ScramMechanism,
  user: ScramUser,
  random: Random,
): ClientExchange {
  const nonce = base64(random.bytes(NONCE_BYTES));
  const first = `n=${saslNameOf(user.username)},r=${nonce}${user.isToken ? ",tokenauth=true" : ""}`;
  let signature: Uint8Array | undefined;
  const steps: ((challenge: string) => string | undefined | Promise<string>)[] = [
    () => `n,,${first}`,
    async (challenge) => {
      const salting = readSalting(challenge, nonce);
      const salted = saltedPassword(mechanism, await user.password(), salting);
      const last = `c=${BINDING},r=${salting.nonce}`;
      const talk = `${first},${challenge},${last}`;
      signature = serverSignature(mechanism, scramKeys(mechanism, salted).serverKey, talk);
      return `${last},p=${base64(clientProof(mechanism, salted, talk))}`;
    },
    (challenge) => {
      checkSignature(challenge, signature);
      return undefined;
    },
  ];
  return {
    async step(challenge) {
      const text = await steps.shift()?.(new TextDecoder().decode(challenge));
      return text === undefined ? undefined : new TextEncoder().encode(text);
    },
  };
}

/** Reads the broker's first message. Its nonce continues that of the client. */
function readSalting(challenge: string, clientNonce: string) {
  const [, nonce = "", salt = "", count = ""] =
    /^(?:m=[^,]*,)?r=([^,]+),s=([A-Za-z0-9+/=]+),i=(\d+)(?:,|$)/.exec(challenge) ?? [];
  if (!nonce.startsWith(clientNonce) || nonce === clientNonce) {
    throw unproven("its response does not belong to this SCRAM exchange");
  }
  const iterations = Number(count);
  if (iterations < SCRAM_ITERATIONS.min || iterations > ITERATIONS_MAX) {
    throw unproven(`it requests ${count} iterations, below the minimum of ${SCRAM_ITERATIONS.min}`);
  }
  return { nonce, salt: new Uint8Array(Buffer.from(salt, "base64")), iterations };
}

function checkSignature(challenge: string, expected: Uint8Array | undefined): void {
  const [, error] = /^e=([^,]*)/.exec(challenge) ?? [];
  if (error !== undefined) throw new PeerRefused("SASL_AUTHENTICATION_FAILED", error);
  const [, text = ""] = /^v=([A-Za-z0-9+/=]+)(?:,|$)/.exec(challenge) ?? [];
  const signature = Buffer.from(text, "base64");
  const isRight = signature.length === expected?.length && timingSafeEqual(signature, expected);
  if (!isRight) throw unproven("it does not know the password");
}

function unproven(why: string): PeerRefused {
  return new PeerRefused(
    "SASL_AUTHENTICATION_FAILED",
    `The node failed SCRAM server authentication: ${why}`,
  );
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}
