// Decides whether a peer's certificate is acceptable: on every server and client, with an engine or
// with `node:tls`.

import { X509Certificate } from "node:crypto";
import { checkServerIdentity, type PeerCertificate, type TLSSocket } from "node:tls";
import { reason } from "@odradek/base";
import { ALERTS, alertsFor } from "./alert.ts";
import { anchorsOf, type TlsMaterial } from "./material.ts";
import { pemOf } from "./stores/store.ts";
import type { Undeclared } from "./tls_stream.ts";
import type { PeerRole } from "./trust/path.ts";

/** The check of one handshake. A `problem` is OpenSSL's reason for not trusting the chain. */
export class PeerCheck {
  readonly material: TlsMaterial;
  readonly #role: PeerRole;
  readonly #ids = new Set<string>();
  #revocation: string | undefined;

  constructor(material: TlsMaterial, role: PeerRole) {
    this.material = material;
    this.#role = role;
  }

  /** For `Socket.certificateIds`. */
  get certificateIds(): string[] | undefined {
    return this.#ids.size === 0 ? undefined : [...this.#ids];
  }

  /** The problem that counts, given OpenSSL's. `read` returns the certificates of the peer. */
  review(problem: string | undefined, read: () => readonly X509Certificate[]): string | undefined {
    const { revocations } = this.material;
    if (problem === undefined && revocations === undefined) return undefined;
    try {
      const sent = read();
      const context = { role: this.#role, nowMs: Date.now() };
      const remaining = problem && anchorsOf(this.material).review(problem, sent, context);
      if (remaining !== undefined || revocations === undefined) return remaining;
      const [leaf, ...others] = sent;
      if (leaf === undefined) return "CERT_REVOKED";
      for (const id of revocations.idsOf(leaf, others)) this.#ids.add(id);
      this.#revocation = revocations.find(this.#ids);
      return this.#revocation && "CERT_REVOKED";
    } catch (error) {
      return problem ?? `cannot check its revocation: ${reason(error)}`;
    }
  }

  /**
   * The problem of a stream whose peer has sent a certificate. In some versions of Node.js, such as
   * 26.8, only the first `getPeerX509Certificate` returns the chain: pass its result as `peer`.
   */
  problemOf(stream: TLSSocket, peer?: X509Certificate): string | undefined {
    const error = (stream as unknown as Undeclared)._handle?.verifyError();
    const read = () => [...sentCertificates(peer ?? stream.getPeerX509Certificate())];
    return this.review(error ? (error.code ?? error.message) : undefined, read);
  }

  /** Why a client is rejected, if it is. */
  clientRejection(problem: string | undefined, hasCertificate: boolean): string | undefined {
    if (problem !== undefined) return this.#untrusted("client", problem);
    const isMissing = !hasCertificate && this.material.clientAuth === "required";
    return isMissing ? "the client sent no certificate" : undefined;
  }

  /** Why a server is rejected, if it is. `host`: undefined if any name is accepted. */
  serverRejection(
    problem: string | undefined,
    certificate: PeerCertificate | undefined,
    host: string | undefined,
  ): string | undefined {
    if (problem === "INVALID_PURPOSE") {
      const remedy = "the server needs one with the extended key usage serverAuth";
      return `the server's certificate does not allow server authentication; ${remedy}`;
    }
    if (problem !== undefined) return this.#untrusted("server", problem);
    if (certificate === undefined) return "the server sent no certificate";
    return host === undefined ? undefined : checkServerIdentity(host, certificate)?.message;
  }

  /**
   * Prepares a server's new stream. Call the result while "secure" is emitted: it returns why the
   * client is rejected, after passing an alert to `send`.
   */
  guard(stream: TLSSocket, send: (record: Uint8Array) => void): () => string | undefined {
    if (this.material.clientAuth === "none") return () => undefined;
    deferVerificationErrors(stream);
    const alertOf = alertsFor(stream);
    return () => {
      const peer = stream.getPeerX509Certificate();
      const problem = peer && this.problemOf(stream, peer);
      stream.authorized = peer !== undefined && problem === undefined;
      const record = problem && alertOf(ALERT_CODES[problem] ?? ALERTS.certificateUnknown);
      if (record) send(record);
      return this.clientRejection(problem, peer !== undefined);
    };
  }

  #untrusted(peer: "client" | "server", problem: string): string {
    if (this.#revocation) return `the ${peer}'s certificate is revoked (${this.#revocation})`;
    const { trustRemedy } = this.material;
    const remedy = trustRemedy && /^UNABLE_TO|SELF_SIGNED/.test(problem) ? `; ${trustRemedy}` : "";
    return `the ${peer}'s certificate is not trusted (${problem})${remedy}`;
  }
}

/**
 * A failed signature check of a client's chain stays in OpenSSL's error queue. Node.js would take
 * it for a fatal error while it waits for the rest of the handshake, before the chain is reviewed.
 */
export function deferVerificationErrors(stream: TLSSocket): void {
  const handle = (stream as unknown as Undeclared)._handle;
  if (handle === null) return;
  const { onerror } = handle;
  // Only the first error can be that one. If it is fatal after all, OpenSSL does not continue, and
  // the handshake times out. `verifyError` cannot tell: in mid-handshake it crashes Node.js.
  handle.onerror = (error) => {
    handle.onerror = onerror;
    if ((error.library ?? "SSL routines") === "SSL routines") onerror.call(handle, error);
  };
  stream.once("secure", () => (handle.onerror = onerror));
}

const ALERT_CODES: Readonly<Record<string, number>> = {
  CERT_HAS_EXPIRED: ALERTS.certificateExpired,
  CERT_REVOKED: ALERTS.certificateRevoked,
};

/** Node links the certificates in the order in which they were sent, not by their issuers. */
export function* sentCertificates(leaf: X509Certificate | undefined): Generator<X509Certificate> {
  for (let next = leaf; next; next = next.issuerCertificate) yield next;
}

/** Given DER, X509Certificate would prefer a PEM certificate that is embedded in an extension. */
export function parseCertificate(der: Uint8Array): X509Certificate {
  return new X509Certificate(pemOf("CERTIFICATE", der));
}
