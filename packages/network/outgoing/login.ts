// Logs in on a connection by SASL (KIP-43, KIP-152), and again on the same connection before the
// login ends (KIP-368).

import type { Address, Clock } from "@odradek/base";
import { errorName, errors } from "@odradek/protocol/errors";
import { SaslAuthenticate } from "@odradek/protocol/messages/sasl_authenticate";
import { SaslHandshake } from "@odradek/protocol/messages/sasl_handshake";
import type { Peer } from "../peer.ts";
import type { SaslLogin } from "../security/sasl/client/exchange.ts";
import { PeerRefused } from "./peer_refused.ts";

export interface LoginTerms {
  /** The node's, as it was connected to. */
  readonly address: Address;
  readonly clock: Clock;
  /** Time limit for each response. */
  readonly timeoutMs: number;
  /** The version of SaslAuthenticate. From 1 on a node tells when the login ends. */
  readonly version: number;
}

/** Kafka's clients repeat a login after 85 to 95 % of its lifetime. */
const RENEWAL_PART_MIN = 0.85;
const RENEWAL_PARTS = 0.1;
/** In 1.0, tokens come as requests; in 0 they are frames without a header. */
const HANDSHAKE_VERSION = 1;
const NOTHING = new Uint8Array(0);

/**
 * Logs in, and has that repeated before the login ends. Throws PeerRefused if the node refuses the
 * mechanism or the credentials, and Fault "network".
 */
export async function logIn(peer: Peer, sasl: SaslLogin, terms: LoginTerms): Promise<void> {
  const lifetimeMs = await authenticate(peer, sasl, terms);
  if (lifetimeMs <= 0) return;
  const part = RENEWAL_PART_MIN + (RENEWAL_PARTS * sasl.random.below(1001)) / 1000;
  peer.renewal = {
    dueMs: terms.clock.monotonic() + part * lifetimeMs,
    run: () => logIn(peer, sasl, terms),
  };
}

/** Returns the ms for which the login lasts; 0: for as long as the connection. */
async function authenticate(
  peer: Peer,
  { mechanism, begin }: SaslLogin,
  { address, timeoutMs, version }: LoginTerms,
): Promise<number> {
  const asked = { timeoutMs, isLogin: true };
  const handshake = { version: HANDSHAKE_VERSION, body: { mechanism } };
  const { errorCode, mechanisms } = await peer.ask(SaslHandshake, handshake, asked);
  if (errorCode === errors.ILLEGAL_SASL_STATE.code) {
    throw new PeerRefused("ILLEGAL_SASL_STATE", "The listener on this port does not use SASL");
  }
  if (errorCode !== 0) throw refusedMechanism(mechanism, { errorCode, mechanisms });
  const exchange = begin(address);
  let token = await exchange.step(NOTHING);
  for (let lifetimeMs = 0; ;) {
    if (token === undefined) return lifetimeMs;
    const answer = await peer.ask(SaslAuthenticate, { version, body: { authBytes: token } }, asked);
    if (answer.errorCode !== 0) {
      const detail = answer.errorMessage || undefined;
      const refusal = new PeerRefused(errorName(answer.errorCode), detail);
      throw (await exchange.refused?.(refusal)) ?? refusal;
    }
    lifetimeMs = Number(answer.sessionLifetimeMs);
    token = await exchange.step(answer.authBytes);
  }
}

function refusedMechanism(
  mechanism: string,
  { errorCode, mechanisms }: { readonly errorCode: number; readonly mechanisms: readonly string[] },
): PeerRefused {
  const offered = mechanisms.length === 0 ? "none" : mechanisms.join(", ");
  const why = `SASL mechanism ${mechanism} is not enabled on the node; it offers ${offered}`;
  return new PeerRefused(errorName(errorCode), why);
}
