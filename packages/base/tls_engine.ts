// TLS as a transformation of bytes, without I/O. Unlike a TLS socket of Node.js, an engine can move
// to another thread.

/** The options of `tls.createSecureContext` that an engine supports. Keys and certificates: PEM. */
export interface TlsContextOptions {
  readonly key?: string | undefined;
  /** The key's certificate, followed by its chain. */
  readonly cert?: string | undefined;
  readonly ca: string;
  /** OpenSSL's cipher list, including the suites of TLS 1.3. */
  readonly ciphers: string;
  readonly dhparam?: "auto" | undefined;
  /** SSL_OP_* flags. */
  readonly secureOptions: number;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
}

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

export interface TlsEngineOptions {
  readonly isServer: boolean;
  /** A certificate that the peer sends must be trusted. The caller verifies its host name. */
  readonly peerCertificate: "required" | "requested" | "none";
  readonly servername?: string | undefined;
  readonly review?: ReviewChain | undefined;
}

/**
 * Called during the handshake with OpenSSL's problem with the peer's chain, if it has one. Returns
 * the problem that counts. `sent` returns the peer's certificates in DER, its own first.
 */
export type ReviewChain = (
  problem: string | undefined,
  sent: () => readonly Uint8Array[],
) => string | undefined;

/** A protocol error. `code` and `reason` are as in the TLS errors of Node.js. */
export interface TlsError extends Error {
  readonly code: string;
  readonly reason: string;
  /** Why the peer's certificate was rejected, such as CERT_HAS_EXPIRED. */
  readonly certificateProblem?: string | undefined;
}

/** The code of the error with which a revocation closes a connection. */
export const REVOKED_CODE = "ERR_SSL_CERTIFICATE_REVOKED";

export interface Decrypted {
  /** Valid until the next `decrypt` on this thread. */
  readonly plaintext: Uint8Array;
  /** Handshake messages or an alert for the peer. */
  readonly reply: Uint8Array;
  /** What has ended the input, after `plaintext`. After an error, the engine must be freed. */
  readonly end: "close_notify" | TlsError | undefined;
}

/** One end of a connection, until `free` or `detach`. A call takes at most 512 KB. */
export interface TlsEngine {
  readonly isHandshakeComplete: boolean;
  /** In DER; undefined if the peer has sent none. */
  readonly peerCertificate: Uint8Array | undefined;
  /** Consumes all bytes, and buffers an incomplete record. A client starts by passing none. */
  decrypt(bytes: Uint8Array): Decrypted;
  /** Returns records that are valid until the next call of any engine. Throws TlsError. */
  encrypt(bytes: Uint8Array): Uint8Array;
  /** Returns the close_notify alert. */
  shutdown(): Uint8Array;
  /** Returns a handle that exactly one thread must pass to `TlsEngines.attach`. */
  detach(): bigint;
  free(): void;
}

/** The engines of one thread. */
export interface TlsEngines {
  /** Reuse the `context` object: its first use is expensive. Throws TlsError. */
  create(context: TlsContextOptions, options: TlsEngineOptions): TlsEngine;
  attach(handle: bigint): TlsEngine;
}
