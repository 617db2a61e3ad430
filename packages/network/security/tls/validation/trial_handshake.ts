// A complete TLS handshake in memory, with the options that `acceptTls` uses on real connections.
// The host name is not verified: only the peer knows by which name it connects.

import { duplexPair } from "node:stream";
import { connect, TLSSocket } from "node:tls";
import { handshakeErrorText, serverOptions } from "../handshake.ts";
import { contextOf, type TlsMaterial } from "../material.ts";
import { deferVerificationErrors, PeerCheck } from "../peer_check.ts";
import type { PeerRole } from "../trust/path.ts";

export interface TrialFailure {
  /** "handshake": it did not complete. Otherwise the end whose certificate is not trusted. */
  readonly of: "handshake" | "server" | "client";
  /** For a certificate, OpenSSL's verification code, such as CERT_HAS_EXPIRED. */
  readonly reason: string;
}

/** Resolves to undefined if the handshake completes and each end trusts the other. */
export async function trialHandshake(
  server: TlsMaterial,
  client: TlsMaterial,
): Promise<TrialFailure | undefined> {
  const [near, far] = duplexPair();
  const accepting = new TLSSocket(far, serverOptions(server));
  deferVerificationErrors(accepting);
  const connecting = connect({
    socket: near,
    secureContext: contextOf(client),
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  try {
    await Promise.all([completion(accepting, "secure"), completion(connecting, "secureConnect")]);
    return untrusted(connecting, client, "server") ?? untrusted(accepting, server, "client");
  } catch (error) {
    return { of: "handshake", reason: handshakeErrorText(error as Error) };
  } finally {
    connecting.destroy();
    accepting.destroy();
  }
}

function completion(socket: TLSSocket, event: string): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once(event, resolve);
    socket.on("error", reject);
    socket.once("close", () => reject(new Error("the connection was closed")));
  });
}

function untrusted(
  verifier: TLSSocket,
  material: TlsMaterial,
  of: PeerRole,
): TrialFailure | undefined {
  const peer = verifier.getPeerX509Certificate();
  // A client may present no certificate; where one is required, the handshake has failed already.
  if (of === "client" && peer === undefined) return undefined;
  const check = new PeerCheck({ ...material, revocations: undefined }, of);
  const reason = check.problemOf(verifier, peer);
  return reason === undefined ? undefined : { of, reason };
}
