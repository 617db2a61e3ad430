// TLS handshakes over connections that are already open. Until one is done, nothing else reads or
// writes the connection.

import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity, connect, type PeerCertificate, type TLSSocket } from "node:tls";
import {
  type Address,
  addressText,
  type Clock,
  Fault,
  reason,
  type Socket,
  systemClock,
} from "@odradek/base";
import type { TlsEngineOptions, TlsError } from "@odradek/base/tls_engine";
import { HAS_HANDLES, TcpSocket } from "../../sockets/tcp_socket.ts";
import { TlsSocket } from "../../sockets/tls_socket.ts";
import { ALERTS } from "./alert.ts";
import { contextOf, engineContextOf, type TlsMaterial } from "./material.ts";
import { pemOf } from "./stores/store.ts";
import { TlsStream, type TlsStreamOptions } from "./tls_stream.ts";

/**
 * The TLS handshake failed. The kind is "configuration" if the peer does not use TLS, or one side
 * does not trust the other: a retry would fail too.
 */
export class HandshakeFailed extends Fault {}

/** The options of the server side of a handshake. */
export function serverOptions(material: TlsMaterial): Omit<TlsStreamOptions, "onread"> {
  return {
    isServer: true,
    secureContext: contextOf(material),
    requestCert: material.clientAuth !== "none",
    rejectUnauthorized: material.clientAuth === "required",
  };
}

/** What a handshake has established about the peer. */
interface PeerIdentity {
  readonly certificate: X509Certificate | undefined;
  /** OpenSSL's reason for not trusting the certificate. */
  readonly problem: string | undefined;
  readonly isSessionReused: boolean;
}

/**
 * Accepts a client, and returns the socket to use from now on. Rejects with HandshakeFailed, after
 * which the connection is closed.
 */
export function acceptTls(
  socket: Socket,
  material: TlsMaterial,
  clock: Pick<Clock, "now"> = systemClock,
): Promise<Socket> {
  const { clientAuth } = material;
  const problemOf = ({ certificate, problem, isSessionReused }: PeerIdentity) => {
    // A resumed session carries the verification result of its first handshake.
    const expiryMs = isSessionReused ? certificate?.validToDate.getTime() : undefined;
    return expiryMs !== undefined && expiryMs < clock.now() ? "CERT_HAS_EXPIRED" : problem;
  };
  const rejection = (peer: PeerIdentity): string | undefined => {
    const problem = problemOf(peer);
    if (problem !== undefined) return `the client's certificate is not trusted (${problem})`;
    const isMissing = peer.certificate === undefined && clientAuth === "required";
    return isMissing ? "the client sent no certificate" : undefined;
  };
  const secured = underEngine(socket, material, { isServer: true, peerCertificate: clientAuth });
  if (secured !== undefined) return engineHandshake(secured, rejection);
  const options = serverOptions(material);
  const make = (tcp: TcpSocket) => coverOf(tcp, options);
  return shakeHands(socket, { make, done: "secure" }, (stream) => {
    const certificate = stream.getPeerX509Certificate();
    const isSessionReused = stream.isSessionReused();
    const peer = {
      certificate,
      isSessionReused,
      problem: certificate && stream.certificateProblem,
    };
    const problem = problemOf(peer);
    if (problem === "CERT_HAS_EXPIRED") stream.sendAlert(ALERTS.certificateExpired);
    else if (problem !== undefined) stream.sendAlert(ALERTS.certificateUnknown);
    return rejection(peer);
  });
}

export interface ConnectTlsOptions {
  /** The name that the server's certificate must have, if `checksHost`. */
  readonly address: Address;
  readonly checksHost: boolean;
}

/** Like `acceptTls`, for the client side. */
export function connectTls(
  socket: Socket,
  material: TlsMaterial,
  { address: { host }, checksHost }: ConnectTlsOptions,
): Promise<Socket> {
  const secureContext = contextOf(material);
  // Server name indication does not allow IP addresses (RFC 6066).
  const servername = isIP(host) === 0 ? host : undefined;
  const rejection = (problem: string | undefined, certificate: PeerCertificate | undefined) => {
    if (problem === "INVALID_PURPOSE") {
      const remedy = "the server needs one with the extended key usage serverAuth";
      return `the server's certificate does not allow server authentication; ${remedy}`;
    }
    if (problem !== undefined) return `the server's certificate is not trusted (${problem})`;
    if (certificate === undefined) return "the server sent no certificate";
    return checksHost ? checkServerIdentity(host, certificate)?.message : undefined;
  };
  const role = { isServer: false, servername };
  const secured = underEngine(socket, material, { ...role, peerCertificate: "required" });
  if (secured !== undefined) {
    return engineHandshake(secured, ({ problem, certificate }) =>
      rejection(problem, certificate?.toLegacyObject()),
    );
  }
  if (HAS_HANDLES) {
    const make = (tcp: TcpSocket) => coverOf(tcp, { ...role, secureContext });
    return shakeHands(socket, { make, done: "secure" }, (stream) =>
      rejection(stream.certificateProblem, stream.getPeerCertificate()),
    );
  }
  // `rejection` verifies the certificate, as on Node.js.
  const own = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
  const options = { secureContext, ...(servername !== undefined && { servername }), ...own };
  const make = (tcp: TcpSocket) =>
    tcp.coverWhole((below) => connect({ socket: below, ...options }));
  return shakeHands(socket, { make, done: "secureConnect" }, (stream) => {
    const problem = stream.authorized ? undefined : String(stream.authorizationError);
    return rejection(problem, stream.getPeerCertificate());
  });
}

/** Undefined if the connection has to use `node:tls`. */
function underEngine(
  socket: Socket,
  material: TlsMaterial,
  options: TlsEngineOptions,
): TlsSocket | undefined {
  if (!(socket instanceof TcpSocket)) return undefined;
  // The default CAs depend on options of Node.js, such as --use-openssl-ca.
  if (options.peerCertificate !== "none" && material.trusted === undefined) return undefined;
  const engine = socket.tlsEngines?.create(engineContextOf(material), options);
  return engine && new TlsSocket(socket, engine);
}

/** `rejection` returns the reason if the peer is not acceptable. */
async function engineHandshake(
  socket: TlsSocket,
  rejection: (peer: PeerIdentity) => string | undefined,
): Promise<Socket> {
  const handshake = socket.handshake(({ peerCertificate: der, isSessionReused }) => {
    // Given DER, X509Certificate would prefer a PEM certificate that is embedded in an extension.
    const certificate = der && new X509Certificate(pemOf("CERTIFICATE", der));
    const why = rejection({ certificate, isSessionReused, problem: undefined });
    if (why !== undefined) throw failure(socket, why);
  });
  await handshake.catch((error: TlsError) => {
    if (error instanceof HandshakeFailed) throw error;
    const problem = error.certificateProblem;
    const why = problem && rejection({ problem, certificate: undefined, isSessionReused: false });
    throw failure(socket, why || error);
  });
  return socket;
}

/** A string is the reason why this side rejects the peer. */
function failure({ remote }: Socket, cause: string | NodeJS.ErrnoException): HandshakeFailed {
  const what = `TLS handshake failed with ${addressText(remote)}`;
  if (typeof cause === "string") return new HandshakeFailed("configuration", `${what}: ${cause}`);
  const kind = isOfTls(cause) ? "configuration" : "network";
  return new HandshakeFailed(kind, `${what}: ${handshakeErrorText(cause)}`, { cause });
}

function coverOf(
  socket: TcpSocket,
  options: Omit<TlsStreamOptions, "onread">,
): TlsStream | undefined {
  return socket.cover((handle, onread) => new TlsStream(handle, { ...options, onread }));
}

interface Handshake<Stream extends TLSSocket> {
  /** Undefined: the connection has ended. */
  readonly make: (socket: TcpSocket) => Stream | undefined;
  /** The event that tells its end. */
  readonly done: "secure" | "secureConnect";
}

/** `problemOf`: why the other end is turned away after all. */
function shakeHands<Stream extends TLSSocket>(
  socket: Socket,
  { make, done }: Handshake<Stream>,
  problemOf: (stream: Stream) => string | undefined,
): Promise<Socket> {
  if (!(socket instanceof TcpSocket)) {
    throw new Fault("configuration", "TLS requires a TCP connection");
  }
  return new Promise((resolve, reject) => {
    const fail = (cause: string | Error): void => {
      reject(failure(socket, cause));
      socket.destroy();
    };
    const stream = make(socket);
    if (stream === undefined) return fail(new Error("the connection has ended"));
    stream.once("error", fail);
    stream.once("close", () => fail(new Error("the peer closed the connection")));
    stream.once(done, () => {
      const why = problemOf(stream);
      if (why === undefined) resolve(socket);
      else fail(why);
    });
  });
}

const WORDS: Readonly<Record<string, string>> = {
  ERR_SSL_WRONG_VERSION_NUMBER: "the peer does not use TLS",
  ERR_SSL_HTTP_REQUEST: "the peer sent HTTP, not TLS",
  ERR_SSL_UNSUPPORTED_PROTOCOL: "the peers have no TLS version in common",
  ERR_SSL_NO_SHARED_CIPHER: "the peers have no cipher suite in common",
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: "the client sent no certificate",
};

/** Else the connection broke. */
function isOfTls({ code = "" }: NodeJS.ErrnoException): boolean {
  return code.startsWith("ERR_SSL_");
}

/** A short text for an OpenSSL error, whose own message is full of source file names. */
export function handshakeErrorText(
  error: NodeJS.ErrnoException & { readonly reason?: string },
): string {
  return WORDS[error.code ?? ""] ?? error.reason ?? reason(error);
}
