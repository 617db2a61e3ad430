// The connection limit, the parse errors and the TLS interface of all HTTP servers in a node.

import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";

export interface HttpTls {
  /** Calls `serve` with the decrypted stream if the client is accepted, or closes the socket. */
  accept(socket: Socket, serve: (stream: Socket) => void): void;
  close(): void;
}

/** Puts the node's TLS handshake in front of a new server. `node:https` has rules of its own. */
export function requireTls(server: Server, tls: HttpTls, handshakeMsMax: number): void {
  const parsers = server.listeners("connection");
  Object.assign(server, { pauseOnConnect: true });
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const timer = setTimeout(() => socket.destroy(), handshakeMsMax).unref();
    socket.on("error", () => socket.destroy()).once("close", () => clearTimeout(timer));
    tls.accept(socket, (stream) => {
      clearTimeout(timer);
      for (const parse of parsers) parse.call(server, stream);
    });
  });
}

/** After an error response, a client has this long to finish sending and to close. */
const LINGER_MS = 5000;

/**
 * Responds to a request that cannot be parsed. If its URL or headers are too long, Node would close
 * the connection with the rest unread, and the kernel would reset it before the client reads why.
 */
export function respondToParseErrors(server: Server, headerBytesMax: number): void {
  const lingering = new WeakSet<Duplex>();
  const responses = new WeakMap<Duplex, ServerResponse>();
  server.on("request", ({ socket }, response) => responses.set(socket, response));
  server.on("clientError", ({ code = "" }: NodeJS.ErrnoException, socket) => {
    // The parser repeats its error for each further chunk, which it discards.
    if (lingering.has(socket)) return;
    const response = responses.get(socket);
    const isResponding = response?.headersSent === true && !response.writableFinished;
    if (!socket.writable || isResponding) return void socket.destroy();
    if (code !== "HPE_HEADER_OVERFLOW") {
      const status =
        code === "ERR_HTTP_REQUEST_TIMEOUT" ? "408 Request Timeout" : "400 Bad Request";
      socket.write(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n`);
      return void socket.destroy();
    }
    lingering.add(socket);
    const text = `The URL and the headers exceed the limit of ${headerBytesMax} bytes\n`;
    socket.end(
      "HTTP/1.1 431 Request Header Fields Too Large\r\nConnection: close\r\n" +
        `Content-Type: text/plain\r\nContent-Length: ${text.length}\r\n\r\n${text}`,
    );
    const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref();
    socket.once("close", () => clearTimeout(timer));
  });
}

/**
 * Closes the least recently used connection to admit a new one. If new ones were rejected instead,
 * idle or slow clients could lock out all others. Returns the open connections.
 */
export function limitConnections(server: Server, max: number): ReadonlyMap<string, Socket> {
  // Keyed by address, because with TLS a request has another socket object than its connection.
  const sockets = new Map<string, Socket>();
  const keyOf = ({ remoteAddress, remotePort, localAddress }: Socket): string =>
    `${remoteAddress} ${remotePort} ${localAddress}`;
  server.on("connection", (socket: Socket) => {
    const key = keyOf(socket);
    sockets.get(key)?.destroy();
    sockets.set(key, socket);
    socket.once("close", () => sockets.get(key) === socket && sockets.delete(key));
    const [oldest] = sockets;
    if (oldest === undefined || sockets.size <= max) return;
    sockets.delete(oldest[0]);
    oldest[1].destroy();
  });
  server.on("request", (request: IncomingMessage) => {
    const key = keyOf(request.socket);
    const socket = sockets.get(key);
    if (socket !== undefined && sockets.delete(key)) sockets.set(key, socket);
  });
  return sockets;
}
