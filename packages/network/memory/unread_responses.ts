// The memory of the responses that a client has not read yet, and how long it has not read.

import type { Lease, Socket } from "@odradek/base";

export class UnreadResponses {
  /** Whether the pending responses have records that are reserved from the pool "records". */
  hasReserved = false;
  #bytes = 0;

  /** Counts a write that the socket has not taken whole. Mapped records take no memory. */
  wrote(bytes: number, leases: readonly Lease[] = []): void {
    this.#bytes += bytes;
    for (const lease of leases) {
      if (lease.isReserved === true) this.hasReserved = true;
      if (lease.isReserved === true || lease.isBuffered !== true) this.#bytes -= lease.bytes.length;
    }
  }

  /** The unsent bytes that no reservation covers. */
  bytes(socket: Pick<Socket, "pendingBytes">): number {
    if (this.#bytes === 0 && !this.hasReserved) return 0;
    const { pendingBytes } = socket;
    if (pendingBytes === 0) this.hasReserved = false;
    this.#bytes = Math.min(this.#bytes, pendingBytes);
    return this.#bytes;
  }
}

/** Finds since when a client has read nothing. */
export class Stall {
  #pendingBytes = 0;
  #sinceMs = 0;

  /** Call it periodically, with the socket's pending bytes. Monotonic ms. */
  sinceMs(nowMs: number, pendingBytes: number): number {
    if (pendingBytes === 0 || pendingBytes !== this.#pendingBytes) this.#sinceMs = nowMs;
    this.#pendingBytes = pendingBytes;
    return this.#sinceMs;
  }
}
