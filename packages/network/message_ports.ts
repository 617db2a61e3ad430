// Connections between two threads of a node, over one MessagePort: the port `Socket`. Frames of the
// protocol go over it as over TCP, so that a broker and a controller in one process speak no other
// language than two that are apart.
//
// A MessagePort that is closed cannot be opened again, and a connection whose answer is late must
// end. So a connection is a number: whoever opens gives each the next one, and the other side makes
// a socket when it first hears of it. What comes for a number that has ended is not looked at.

import type { MessagePort } from "node:worker_threads";
import type { Socket } from "@odradek/base";
import { LocalSocket } from "./local/sockets.ts";

/** `bytes` null: the connection has ended. */
interface Message {
  readonly connection: number;
  readonly bytes: Uint8Array | null;
}

/** Opens any number of connections to the acceptor at the other end of the port. */
export function portConnector(port: MessagePort): () => Socket {
  const sockets = new PortSockets(port);
  let last = 0;
  return () => sockets.open(++last);
}

/** Accepts the connections opened at the other end of the port. Call it once per port. */
export function acceptOnPort(port: MessagePort, accept: (socket: Socket) => void): void {
  new PortSockets(port).accept(accept);
}

/** One side's connections over a port. */
class PortSockets {
  readonly #port: MessagePort;
  readonly #open = new Map<number, LocalSocket>();
  #accept: ((socket: Socket) => void) | undefined;
  /** Of those that were accepted. */
  #newest = 0;
  #isClosed = false;

  constructor(port: MessagePort) {
    this.#port = port;
    port.on("message", ({ connection, bytes }: Message) => this.#take(connection, bytes));
    port.on("close", () => {
      this.#isClosed = true;
      for (const socket of this.#open.values()) socket.endFromAfar();
    });
  }

  accept(accept: (socket: Socket) => void): void {
    this.#accept = accept;
  }

  open(connection: number): LocalSocket {
    const socket = new LocalSocket({
      send: (bytes) => this.#port.postMessage({ connection, bytes }, [bytes.buffer as ArrayBuffer]),
      end: () => this.#port.postMessage({ connection, bytes: null }),
      ended: () => this.#open.delete(connection),
    });
    this.#open.set(connection, socket);
    if (this.#isClosed) socket.endFromAfar();
    return socket;
  }

  #take(connection: number, bytes: Uint8Array | null): void {
    const socket = this.#open.get(connection) ?? this.#acceptNew(connection);
    if (bytes === null) socket?.endFromAfar();
    else socket?.arrive(bytes);
  }

  #acceptNew(connection: number): LocalSocket | undefined {
    if (this.#accept === undefined || connection <= this.#newest) return undefined;
    // Older connections may not have written yet, and would later count as ended.
    for (let older = this.#newest + 1; older < connection; older++) this.#accept(this.open(older));
    this.#newest = connection;
    const socket = this.open(connection);
    this.#accept(socket);
    return socket;
  }
}
