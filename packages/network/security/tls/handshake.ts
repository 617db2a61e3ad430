// TLS handshakes over connections that are already open. Until one is done, nothing else reads or
// writes the connection.

import { isIP } from "node:net";
import { checkServerIdentity, connect, type TLSSocket } from "node:tls";
import {
  type Address,
  addressText,
  type Clock,
  Fault,
  type FaultKind,
  reason,
  type Socket,
  systemClock,
} from "@odradek/base";
import { HAS_HANDLES, TcpSocket } from "../../sockets/tcp_socket.ts";
import { ALERTS } from "./alert.ts";
import { contextOf, type TlsMaterial } from "./material.ts";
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

/** Accepts a client. Rejects with HandshakeFailed, after which the connection is closed. */
export function acceptTls(
  socket: Socket,
  material: TlsMaterial,
  clock: Pick<Clock, "now"> = systemClock,
): Promise<Socket> {
  const options = serverOptions(material);
  const make = (tcp: TcpSocket) => coverOf(tcp, options);
  return shakeHands(socket, { make, done: "secure" }, (stream) => {
    const certificate = stream.getPeerX509Certificate();
    if (certificate === undefined) {
      return material.clientAuth === "required" ? "the client sent no certificate" : undefined;
    }
    // A resumed session carries the verification result of its first handshake.
    const hasExpired = stream.isSessionReused() && certificate.validToDate.getTime() < clock.now();
    const problem = hasExpired ? "CERT_HAS_EXPIRED" : stream.certificateProblem;
    if (problem === undefined) return undefined;
    const { certificateExpired, certificateUnknown } = ALERTS;
    stream.sendAlert(problem === "CERT_HAS_EXPIRED" ? certificateExpired : certificateUnknown);
    return `the client's certificate is not trusted (${problem})`;
  });
}

export interface ConnectTlsOptions {
  /** The name that the server's certificate must have, if `checksHost`. */
  readonly address: Address;
  readonly checksHost: boolean;
}

/** Begins TLS as the client. Rejects with HandshakeFailed; then the connection has ended. */
export function connectTls(
  socket: Socket,
  material: TlsMaterial,
  { address: { host }, checksHost }: ConnectTlsOptions,
): Promise<Socket> {
  const secureContext = contextOf(material);
  // An address is no name that a server could choose its certificate by (RFC 6066).
  const servername = isIP(host) === 0 ? host : undefined;
  const judge = (stream: TLSSocket, problem: string | undefined): string | undefined => {
    if (problem === "INVALID_PURPOSE") {
      const remedy = "the server needs one with the extended key usage serverAuth";
      return `the server's certificate does not allow server authentication; ${remedy}`;
    }
    if (problem !== undefined) return `the server's certificate is not trusted (${problem})`;
    const other = checksHost && checkServerIdentity(host, stream.getPeerCertificate());
    return other ? other.message : undefined;
  };
  if (HAS_HANDLES) {
    const options = { isServer: false, secureContext, servername };
    const make = (tcp: TcpSocket) => coverOf(tcp, options);
    const problemOf = (stream: TlsStream) => judge(stream, stream.certificateProblem);
    return shakeHands(socket, { make, done: "secure" }, problemOf);
  }
  // The certificate is judged here, as on Node.
  const own = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
  const options = { secureContext, ...(servername !== undefined && { servername }), ...own };
  const make = (tcp: TcpSocket) =>
    tcp.coverWhole((below) => connect({ socket: below, ...options }));
  return shakeHands(socket, { make, done: "secureConnect" }, (stream) =>
    judge(stream, stream.authorized ? undefined : String(stream.authorizationError)),
  );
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
    const fail = (why: string, kind: FaultKind, cause?: Error): void => {
      const message = `TLS handshake failed with ${addressText(socket.remote)}: ${why}`;
      reject(new HandshakeFailed(kind, message, { cause }));
      socket.destroy(cause);
    };
    const stream = make(socket);
    if (stream === undefined) return fail("the connection has ended", "network");
    stream.once("error", (error: NodeJS.ErrnoException) => {
      fail(handshakeErrorText(error), isOfTls(error) ? "configuration" : "network", error);
    });
    stream.once("close", () => fail("the peer closed the connection", "network"));
    stream.once(done, () => {
      const why = problemOf(stream);
      if (why === undefined) resolve(socket);
      else fail(why, "configuration");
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
