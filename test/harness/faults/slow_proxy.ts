// A proxy at a broker's advertised address that imitates a slow network. Each direction has a
// delay and a bandwidth. As with TCP, a lost chunk arrives late, and delays the following ones.

import { connect, createServer, type Server, type Socket } from "node:net";
import { freePort } from "../ports.ts";

export interface Pace {
  readonly delayMs: number;
  readonly bytesPerSecond: number;
  /** The share of chunks that are lost and retransmitted. */
  readonly lostShare: number;
}

const AT_ONCE: Pace = { delayMs: 0, bytesPerSecond: Number.POSITIVE_INFINITY, lostShare: 0 };
/** TCP's least, on Linux. */
const SENT_AGAIN_MS = 200;
const WAITING_BYTES_MAX = 1_048_576;

export class SlowProxy implements AsyncDisposable {
  readonly address: string;
  pace: Pace = AT_ONCE;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(port: number, server: Server) {
    this.address = `127.0.0.1:${port}`;
    this.#server = server;
  }

  /** `port`: of this machine. */
  static async before(port: number): Promise<SlowProxy> {
    const server = createServer({ allowHalfOpen: true });
    const own = await freePort();
    const proxy = new SlowProxy(own, server);
    server.on("connection", (client) => {
      const broker = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
      proxy.#join(client, broker);
      proxy.#join(broker, client);
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(own, "127.0.0.1", resolve);
    });
    return proxy;
  }

  #join(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    // The close reports the error to the other side.
    from.on("error", () => undefined);
    from.once("close", () => {
      this.#sockets.delete(from);
      if (from.errored !== null || !from.readableEnded) to.destroy();
    });
    void this.#forward(from, to).catch(() => to.destroy());
  }

  async #forward(from: Socket, to: Socket): Promise<void> {
    const waiting: { readonly bytes: Buffer; readonly dueMs: number }[] = [];
    let [waitingBytes, dueMs] = [0, 0];
    let wake = (): void => undefined;
    from.on("data", (bytes: Buffer) => {
      const { delayMs, bytesPerSecond, lostShare } = this.pace;
      const againMs = Math.random() < lostShare ? SENT_AGAIN_MS : 0;
      const sendingMs = (bytes.length * 1000) / bytesPerSecond;
      dueMs = Math.max(dueMs + sendingMs, performance.now() + delayMs + sendingMs + againMs);
      waiting.push({ bytes, dueMs });
      waitingBytes += bytes.length;
      if (waitingBytes > WAITING_BYTES_MAX) from.pause();
      wake();
    });
    from.once("end", () => wake());
    for (;;) {
      const next = waiting.shift();
      if (next === undefined) {
        if (from.readableEnded || from.destroyed) break;
        await new Promise<void>((resolve) => (wake = resolve));
        continue;
      }
      // Timers have a resolution of 1 ms, so one can fire before its due time.
      for (let nowMs = performance.now(); nowMs < next.dueMs; nowMs = performance.now()) {
        await new Promise((resolve) => setTimeout(resolve, next.dueMs - nowMs));
      }
      to.write(next.bytes);
      waitingBytes -= next.bytes.length;
      if (from.isPaused()) from.resume();
    }
    to.end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
