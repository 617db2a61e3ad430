// The connections of a broker in a test. Clients reach it by TCP, at a port that it has from before
// its start on: no broker that starts beside it can get it. Its own parts connect in memory.

import net from "node:net";
import {
  type Address,
  Fault,
  type Listening,
  type Receiver,
  type Socket,
  type Transport,
  Unreached,
} from "@odradek/base";
import { Connection, type ConnectionFacts, localSockets } from "@odradek/network";
import { adoptAccepted } from "@odradek/network/sockets/tcp_socket";
import { listenOn } from "@odradek/network/transport";
import type { BrokerFailure } from "./broker_failed.ts";

/** All connections are read into it, one after the other. */
const READ_BUFFER_BYTES = 64 * 1024;

/**
 * Identifies the plaintext listener for connections within the process, if the one for clients
 * requires TLS or SASL. No socket is bound to it.
 */
export const INTERNAL_PORT = 2;

export class TestTransport implements Transport {
  /** Where clients reach the broker. */
  readonly address: Address;
  readonly #server: net.Server;
  readonly #failure: Pick<BrokerFailure, "guard">;
  readonly #sockets = new Set<Socket>();
  readonly #byFacts = new WeakMap<ConnectionFacts, Socket>();
  /** Undefined: the broker does not listen, and a connecting client has to wait. */
  #accept: ((socket: Socket) => void) | undefined;
  #acceptInternal: ((socket: Socket) => void) | undefined;
  #waiting: Socket[] = [];

  private constructor(server: net.Server, address: Address, failure: Pick<BrokerFailure, "guard">) {
    this.#server = server;
    this.address = address;
    this.#failure = failure;
    const buffer = new Uint8Array(READ_BUFFER_BYTES);
    server.on("connection", (accepted) => {
      // The process exits even if a test forgets to close a broker.
      accepted.unref();
      this.#take(adoptAccepted(accepted, buffer, undefined));
    });
  }

  /** Takes a port of this machine. Port 0: a free one. Throws Fault "in use" if it is taken. */
  static async open(port: number, failure: Pick<BrokerFailure, "guard">): Promise<TestTransport> {
    const server = net.createServer({ pauseOnConnect: true, noDelay: true });
    try {
      const address = await listenOn(server, { host: "127.0.0.1", port });
      server.unref();
      return new TestTransport(server, address, failure);
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code !== "EADDRINUSE") throw cause;
      const why = "it is in use; stop the process that listens on it, or omit the port option";
      throw new Fault("in use", `Cannot listen on port ${port}: ${why}`, { cause });
    }
  }

  /** For the address of clients; to any other no client ever connects. */
  async listen(address: Address, accept: (socket: Socket) => void): Promise<Listening> {
    if (address.port === INTERNAL_PORT) this.#acceptInternal = accept;
    if (address.port !== this.address.port) return { address, close: async () => undefined };
    this.#accept = accept;
    // A node first tries its address, and turns away who comes: that is over by then.
    setImmediate(() => {
      if (this.#accept !== undefined) this.#waiting.splice(0).forEach(this.#accept);
    });
    return {
      address,
      close: async () => void (this.#accept = undefined),
    };
  }

  /** A node that is its own cluster has no other to reach. */
  connect(address: Address): Promise<Socket> {
    return Promise.reject(new Unreached(address, "refused"));
  }

  /** Connects to the broker without the system. Throws Fault "network" if it does not listen. */
  connectInProcess(): Socket {
    if (this.#accept === undefined) throw new Fault("network", "The broker is not listening");
    const [near, far] = localSockets();
    (this.#acceptInternal ?? this.#accept)(far);
    return near;
  }

  /** Ends one connection at once. */
  readonly cut = (connection: ConnectionFacts): void => this.#byFacts.get(connection)?.destroy();

  /** Ends all connections at once. Others may follow. */
  cutAll(): void {
    for (const socket of [...this.#sockets]) socket.destroy();
    this.#sockets.clear();
    this.#waiting = [];
  }

  /** Ends all connections, and gives the port back. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.cutAll();
    await closed;
  }

  #take(socket: Socket): void {
    // It has no receiver until its TLS handshake is complete.
    this.#sockets.add(socket);
    this.#watch(socket);
    if (this.#accept === undefined) this.#waiting.push(socket);
    else this.#accept(socket);
  }

  /** Knows the socket by its connection, and lets no mistake reach the system. */
  #watch(socket: Socket): void {
    const receive = socket.receive.bind(socket);
    const { guard } = this.#failure;
    socket.receive = (receiver: Receiver) => {
      if (receiver instanceof Connection) this.#byFacts.set(receiver.facts, socket);
      receive({
        received: guard((bytes: Uint8Array) => receiver.received(bytes)),
        drained: guard(() => receiver.drained()),
        ...(receiver.inputEnded && { inputEnded: guard(() => receiver.inputEnded?.()) }),
        ended: guard((cause: Error | undefined) => {
          this.#sockets.delete(socket);
          receiver.ended(cause);
        }),
      });
    };
  }
}
