// A client's socket that delays or loses single requests, selected by their API. Random network
// faults rarely hit the few requests on which a commit or a rebalance depends.

import { type Clock, Fault, type Receiver, type Socket } from "@odradek/base";

/** What happens to a request: a delay in ms, or a lost connection before or after it arrives. */
export type RequestFault = number | "request lost" | "response lost";

export interface FaultySocketOptions {
  readonly clock: Clock;
  readonly faultOf: (apiKey: number) => RequestFault;
}

/** Time for the broker to receive a request whose response is lost. */
const ARRIVAL_MS = 10;

export class FaultySocket implements Socket {
  readonly local: Socket["local"];
  readonly remote: Socket["remote"];
  readonly pendingBytes = 0;
  readonly #socket: Socket;
  readonly #options: FaultySocketOptions;
  /** Later requests queue behind a delayed one, as on TCP. */
  readonly #delayed: (() => void)[] = [];
  /** The delayed actions that only wait for earlier ones. */
  readonly #due = new Set<() => void>();
  #isBroken = false;

  constructor(socket: Socket, options: FaultySocketOptions) {
    this.local = socket.local;
    this.remote = socket.remote;
    this.#socket = socket;
    this.#options = options;
  }

  receive(receiver: Receiver): void {
    this.#socket.receive({
      received: (bytes) => {
        if (!this.#isBroken) receiver.received(bytes);
      },
      drained: () => receiver.drained(),
      ended: (cause) => receiver.ended(cause),
    });
  }

  write(parts: readonly Uint8Array[]): boolean {
    const bytes = Buffer.concat(parts);
    for (let at = 0; at < bytes.length && !this.#isBroken;) {
      const end = at + 4 + bytes.readInt32BE(at);
      this.#send(bytes.subarray(at, end), this.#options.faultOf(bytes.readInt16BE(at + 4)));
      at = end;
    }
    return true;
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  close(): void {
    this.#after(0, () => this.#socket.close());
  }

  /** Requests that were already written still arrive, possibly after those of a new connection. */
  destroy(cause?: Error): void {
    this.#isBroken = true;
    this.#after(0, () => this.#socket.destroy(cause));
  }

  #send(frame: Uint8Array, fault: RequestFault): void {
    const write = (): void => void this.#socket.write([frame]);
    if (typeof fault === "number") return this.#after(fault, write);
    this.#isBroken = true;
    if (fault === "response lost") this.#after(0, write);
    const reset = new Fault("network", "The connection was reset");
    this.#after(ARRIVAL_MS, () => this.#socket.destroy(reset));
  }

  #after(ms: number, action: () => void): void {
    const delayed = this.#delayed;
    if (ms === 0 && delayed.length === 0) return action();
    delayed.push(action);
    this.#options.clock.schedule(ms, () => this.#release(action));
  }

  #release(action: () => void): void {
    this.#due.add(action);
    const delayed = this.#delayed;
    while (delayed[0] !== undefined && this.#due.delete(delayed[0])) delayed.shift()?.();
  }
}
