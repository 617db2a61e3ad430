// The memory that is reserved for one request, and the pace at which its client must fill it.

import { afterPins } from "../incoming/spare_buffers.ts";
import type { ReservationQueue } from "./reservation_queue.ts";

/** While other requests wait, a client may send nothing for this many checks, one per second. */
export const SILENT_CHECKS_MAX = 3;
/** It must also be fast enough to finish within the default `request.timeout.ms` of clients. */
const TRANSFER_CHECKS_MAX = 30;

export class Reservation {
  readonly bytes: number;
  readonly #queue: ReservationQueue;
  #isReleased = false;
  #missingBytes: number;
  /** Checks rather than time, so that a pause of this thread is not blamed on the client. */
  #checksLeft = SILENT_CHECKS_MAX;

  /** Takes ownership of `bytes`, which are reserved already. */
  constructor(queue: ReservationQueue, bytes: number) {
    this.#queue = queue;
    this.bytes = bytes;
    this.#missingBytes = bytes;
  }

  /** Whether other requests wait for the same pool. */
  get isWanted(): boolean {
    return this.#queue.pool.hasClaims;
  }

  /** Call it once per second while the request arrives. Returns whether its client has stalled. */
  checkStalled(missingBytes: number): boolean {
    const earned = (TRANSFER_CHECKS_MAX * (this.#missingBytes - missingBytes)) / this.bytes;
    this.#missingBytes = missingBytes;
    this.#checksLeft = Math.min(SILENT_CHECKS_MAX, Math.max(0, this.#checksLeft) + earned - 1);
    return this.#checksLeft <= 0;
  }

  /** Restarts the check, because this node has paused reading. */
  excuse(): void {
    this.#checksLeft = SILENT_CHECKS_MAX + 1;
  }

  /** Releases the memory as soon as no write uses the buffer of `frame`. */
  releaseAfterWrites(frame: Uint8Array): void {
    if (!afterPins(frame, () => this.release())) this.release();
  }

  /** Calling it again does nothing. */
  release(): void {
    if (this.#isReleased) return;
    this.#isReleased = true;
    this.#queue.release(this.bytes);
  }
}
