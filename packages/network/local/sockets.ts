// Sockets that end within the process: those of a broker to itself, and those between its threads,
// for which `message_ports.ts` carries the bytes.

import type { Address, Lease, Receiver, Socket } from "@odradek/base";
import { copyBytes } from "@odradek/base/mapped_memory";

/** The other side, as connections name it. */
export const LOCAL: Address = { host: "local", port: 0 };

/** How one side reaches the other. What it sends arrives in order, and the end after it. */
export interface LocalWay {
  /** The bytes are not shared. */
  send(bytes: Uint8Array): void;
  end(): void;
  /** Called once, when the connection has ended here. */
  ended(): void;
}

/** Makes both ends of a connection within a thread. Each write arrives in a microtask. */
export function localSockets(): readonly [Socket, Socket] {
  const near: LocalSocket = new LocalSocket(wayTo(() => far));
  const far = new LocalSocket(wayTo(() => near));
  return [near, far];
}

function wayTo(other: () => LocalSocket): LocalWay {
  return {
    send: (bytes) => queueMicrotask(() => other().arrive(bytes)),
    end: () => queueMicrotask(() => other().endFromAfar()),
    ended: () => undefined,
  };
}

export class LocalSocket implements Socket {
  readonly local: Address = LOCAL;
  readonly remote: Address = LOCAL;
  readonly pendingBytes = 0;
  readonly #way: LocalWay;
  #receiver: Receiver | undefined;
  #isPaused = false;
  #isEnding = false;
  #hasEnded = false;
  readonly #held: Uint8Array[] = [];

  constructor(way: LocalWay) {
    this.#way = way;
  }

  receive(receiver: Receiver): void {
    this.#receiver = receiver;
    this.#hand();
  }

  write(parts: readonly Uint8Array[], leases: readonly Lease[] = []): boolean {
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    const bytes = new Uint8Array(length);
    let at = 0;
    try {
      for (const part of parts) {
        copyBytes(part, bytes, at);
        at += part.length;
      }
    } catch (error) {
      this.destroy(error as Error);
    }
    for (const lease of leases) lease.release();
    if (!this.#isEnding) this.#way.send(bytes);
    return true;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#hand();
  }

  close(): void {
    this.destroy();
  }

  /** What was written before has left. */
  destroy(cause?: Error): void {
    if (this.#isEnding) return;
    this.#isEnding = true;
    this.#way.end();
    // As with other sockets, the closing side is told in a turn of its own.
    queueMicrotask(() => this.#end(cause));
  }

  arrive(bytes: Uint8Array): void {
    this.#held.push(bytes);
    this.#hand();
  }

  endFromAfar(): void {
    this.#isEnding = true;
    queueMicrotask(() => this.#end(undefined));
  }

  #hand(): void {
    while (!this.#isPaused && !this.#hasEnded && this.#receiver !== undefined) {
      const bytes = this.#held.shift();
      if (bytes === undefined) return;
      this.#receiver.received(bytes);
    }
  }

  #end(cause: Error | undefined): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#way.ended();
    this.#receiver?.ended(cause);
  }
}
