// TLS handshakes over connections that are already open. Until one is done, nothing else reads or
// writes the connection.

import { isIP, type Socket as NetSocket } from "node:net";
import { connect, type PeerCertificate, TLSSocket } from "node:tls";
import { type Address, addressText, Fault, reason, type Socket } from "@odradek/base";
import type { ReviewChain, TlsEngineOptions, TlsError } from "@odradek/base/tls_engine";
import { HAS_HANDLES, TcpSocket } from "../../sockets/tcp_socket.ts";
import { TlsSocket } from "../../sockets/tls_socket.ts";
import { contextOf, engineContextOf, type TlsMaterial } from "./material.ts";
import { parseCertificate, PeerCheck, sentCertificates } from "./peer_check.ts";
import { TlsStream, type TlsStreamOptions, type Undeclared } from "./tls_stream.ts";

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

/**
 * Accepts a client, and returns the socket to use from now on. Rejects with HandshakeFailed, after
 * which the connection is closed.
 */
export function acceptTls(socket: Socket, material: TlsMaterial): Promise<Socket> {
  const check = new PeerCheck(material, "client");
  const secured = underEngine(socket, check, {
    isServer: true,
    peerCertificate: material.clientAuth,
  });
  if (secured !== undefined) {
    return engineHandshake(secured, check, (problem, der) =>
      check.clientRejection(problem, der !== undefined),
    );
  }
  const options = serverOptions(material);
  const make = (tcp: TcpSocket) => coverOf(tcp, options);
  return shakeHands(socket, { make, done: "secure", check }, (stream) =>
    check.guard(stream, (record) => stream.sendBelow(record)),
  );
}

/**
 * Like `acceptTls`, for an HTTP server, which needs a stream. `serve` is called in the turn in
 * which the handshake ends, before the stream has data.
 */
export function acceptHttpTls(
  socket: NetSocket,
  material: TlsMaterial,
  serve: (stream: TLSSocket, certificateIds: Socket["certificateIds"]) => void,
): Promise<void> {
  const check = new PeerCheck(material, "client");
  const remote = { host: socket.remoteAddress ?? "", port: socket.remotePort ?? 0 };
  const stream = new TLSSocket(socket, { ...serverOptions(material), ALPNProtocols: ["http/1.1"] });
  const own = stream as unknown as Undeclared;
  own._releaseControl();
  stream.disableRenegotiation();
  const rejection = check.guard(stream, (record) => socket.write(record));
  // A closure would keep replaced CRLs in memory for as long as the connection is open.
  const hangUp = stream.destroy.bind(stream, undefined);
  stream.once("end", hangUp);
  return completion(stream, {
    connection: { remote, destroy: hangUp },
    done: "secure",
    rejection,
    established() {
      own.secureConnecting = false;
      serve(stream.off("end", hangUp), check.certificateIds);
    },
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
  const check = new PeerCheck(material, "server");
  const rejection = (problem: string | undefined, certificate: PeerCertificate | undefined) =>
    check.serverRejection(problem, certificate, checksHost ? host : undefined);
  const role = { isServer: false, servername };
  const secured = underEngine(socket, check, { ...role, peerCertificate: "required" });
  if (secured !== undefined) {
    return engineHandshake(secured, check, (problem, der) =>
      rejection(problem, der && parseCertificate(der).toLegacyObject()),
    );
  }
  if (HAS_HANDLES) {
    const make = (tcp: TcpSocket) => coverOf(tcp, { ...role, secureContext });
    return shakeHands(socket, { make, done: "secure", check }, (stream) => () => {
      const certificate = stream.getPeerCertificate();
      return rejection(check.problemOf(stream), certificate);
    });
  }
  // `rejection` verifies the certificate, as on Node.js.
  const own = { rejectUnauthorized: false, checkServerIdentity: () => undefined };
  const options = { secureContext, ...(servername !== undefined && { servername }), ...own };
  const make = (tcp: TcpSocket) =>
    tcp.coverWhole((below) => connect({ socket: below, ...options }));
  return shakeHands(socket, { make, done: "secureConnect", check }, (stream) => () => {
    const problem = stream.authorized ? undefined : String(stream.authorizationError);
    const certificate = stream.getPeerCertificate();
    const sent = () => [...sentCertificates(stream.getPeerX509Certificate())];
    return rejection(check.review(problem, sent), certificate);
  });
}

/** Undefined if the connection has to use `node:tls`. */
function underEngine(
  socket: Socket,
  check: PeerCheck,
  options: TlsEngineOptions,
): TlsSocket | undefined {
  const { material } = check;
  if (!(socket instanceof TcpSocket)) return undefined;
  // The default CAs depend on options of Node.js, such as --use-openssl-ca.
  if (options.peerCertificate !== "none" && material.trusted === undefined) return undefined;
  const review: ReviewChain = (problem, sent) =>
    check.review(problem, () => sent().map(parseCertificate));
  const engine = socket.tlsEngines?.create(engineContextOf(material), { ...options, review });
  return engine && new TlsSocket(socket, engine);
}

/** `rejection` returns the reason if the peer is not acceptable. */
async function engineHandshake(
  socket: TlsSocket,
  check: PeerCheck,
  rejection: (problem: string | undefined, certificate?: Uint8Array) => string | undefined,
): Promise<Socket> {
  const handshake = socket.handshake(({ peerCertificate }) => {
    socket.certificateIds = check.certificateIds;
    const why = rejection(undefined, peerCertificate);
    if (why !== undefined) throw failure(socket, why);
  });
  await handshake.catch((error: TlsError) => {
    if (error instanceof HandshakeFailed) throw error;
    const problem = error.certificateProblem;
    const why = problem && rejection(problem);
    throw failure(socket, why || error);
  });
  return socket;
}

/** A string is the reason why this side rejects the peer. */
function failure(
  { remote }: Pick<Socket, "remote">,
  cause: string | NodeJS.ErrnoException,
): HandshakeFailed {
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
  readonly check: PeerCheck;
}

/** `guard` receives the new stream, and returns its `Completion.rejection`. */
function shakeHands<Stream extends TLSSocket>(
  socket: Socket,
  { make, done, check }: Handshake<Stream>,
  guard: (stream: Stream) => Completion["rejection"],
): Promise<Socket> {
  if (!(socket instanceof TcpSocket)) {
    throw new Fault("configuration", "TLS requires a TCP connection");
  }
  const stream = make(socket);
  if (stream === undefined) {
    socket.destroy();
    return Promise.reject(failure(socket, new Error("the connection has ended")));
  }
  const established = (): void => void (socket.certificateIds = check.certificateIds);
  const steps = { connection: socket, done, rejection: guard(stream), established };
  return completion(stream, steps).then(() => socket);
}

interface Completion extends Pick<Handshake<TLSSocket>, "done"> {
  readonly connection: Pick<Socket, "remote" | "destroy">;
  /** Why the peer is rejected although the handshake has completed. */
  readonly rejection: () => string | undefined;
  readonly established: () => void;
}

function completion(stream: TLSSocket, steps: Completion): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const fail = closeOnError(stream, steps.connection, reject);
  stream.once(steps.done, () => {
    const why = steps.rejection();
    if (why !== undefined) return fail(why);
    steps.established();
    resolve();
  });
  return promise;
}

function closeOnError(
  stream: TLSSocket,
  connection: Completion["connection"],
  reject: (error: HandshakeFailed) => void,
): (cause: string | Error) => void {
  const fail = (cause: string | Error): void => {
    reject(failure(connection, cause));
    connection.destroy();
  };
  stream.on("error", fail);
  stream.once("close", () => fail(new Error("the peer closed the connection")));
  return fail;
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
