// Stands before a broker, at the address that it advertises, and does to its connections what
// networks do: it cuts them, delays them, and ends them within a frame.

import { connect, createServer, type Server, type Socket } from "node:net";
import { FrameWalk } from "./frame_walk.ts";

const HOST = "127.0.0.1";

export interface ProxyPorts {
  readonly port: number;
  readonly broker: number;
}

export class FaultyProxy implements AsyncDisposable {
  readonly #server: Server;
  readonly #connections = new Set<ProxiedConnection>();

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start({ port, broker }: ProxyPorts): Promise<FaultyProxy> {
    const server = createServer({ allowHalfOpen: true, noDelay: true });
    const proxy = new FaultyProxy(server);
    server.on("connection", (client) => {
      const to = connect({ host: HOST, port: broker, allowHalfOpen: true, noDelay: true });
      const connection = new ProxiedConnection(client, to);
      proxy.#connections.add(connection);
      client.once("close", () => proxy.#connections.delete(connection));
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(port, HOST, resolve);
    });
    return proxy;
  }

  get connections(): readonly ProxiedConnection[] {
    return [...this.#connections];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const connection of this.#connections) connection.cut();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

export class ProxiedConnection {
  readonly requests: OneWay;
  readonly answers: OneWay;

  constructor(client: Socket, broker: Socket) {
    this.requests = new OneWay(client, broker);
    this.answers = new OneWay(broker, client);
  }

  /** Ends it at once. What is in flight is lost. */
  cut(): void {
    this.requests.reset();
    this.answers.reset();
  }

  /** Does nothing to it any more, save for delays that have begun. */
  spare(): void {
    this.requests.truncate(undefined);
    this.answers.truncate(undefined);
  }
}

/** One direction of a connection. */
class OneWay {
  readonly #from: Socket;
  readonly #to: Socket;
  readonly #frames = new FrameWalk();
  #truncated: (() => void) | undefined;
  /** Whether it was ended within a frame. A socket still gives what it has read before. */
  #isOver = false;
  /** What keeps bytes back: delays, and a receiver that is slower. */
  #holds = 0;

  constructor(from: Socket, to: Socket) {
    this.#from = from;
    this.#to = to;
    from.on("data", (bytes: Buffer) => this.#pass(bytes));
    from.once("end", () => to.end());
    // The other end hears of it by the close.
    from.on("error", () => undefined);
    from.once("close", () => to.destroySoon());
  }

  reset(): void {
    this.#from.resetAndDestroy();
  }

  delay(ms: number): void {
    this.#hold();
    setTimeout(() => this.#letGo(), ms).unref();
  }

  /**
   * Ends the connection within the next frame, and calls `truncated` then. Undefined: it does not
   * have to end any more.
   */
  truncate(truncated: (() => void) | undefined): void {
    this.#truncated = truncated;
  }

  #pass(bytes: Buffer): void {
    if (this.#isOver) return;
    const some = this.#frames.within(bytes);
    if (this.#truncated !== undefined && some !== undefined) {
      this.#truncated();
      this.#isOver = true;
      this.#to.write(bytes.subarray(0, some));
      this.#from.destroy();
      return;
    }
    if (this.#to.write(bytes)) return;
    this.#hold();
    this.#to.once("drain", () => this.#letGo());
  }

  #hold(): void {
    this.#holds++;
    this.#from.pause();
  }

  #letGo(): void {
    if (--this.#holds === 0) this.#from.resume();
  }
}
