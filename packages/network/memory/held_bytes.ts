// The memory of one connection: what it has reserved from the node's pools, and what it is charged.
//
// A request above `SMALL_REQUEST_BYTES` is read only after its whole size is reserved. A connection
// waits for one reservation at a time, and its earlier requests finish without it, so waits cannot
// form a cycle. A small request needs no reservation: it waits only for its own connection.

import type { Socket } from "@odradek/base";
import type { ThreadBounds } from "../bounds/thread_bounds.ts";
import { SMALL_REQUEST_BYTES } from "../frames.ts";
import type { MemoryPools } from "./pools.ts";
import type { RequestPool } from "./request_pool.ts";
import { Reservation } from "./reservation.ts";
import type { ReservationQueue, Waiter } from "./reservation_queue.ts";
import { UnreadResponses } from "./unread_responses.ts";

/** The memory of a request beyond its bytes, so that a flood of tiny ones is limited too. */
export const REQUEST_OVERHEAD_BYTES = 512;
/** The share of a connection's limit for requests in flight that may wait to be written. */
export const UNWRITTEN_SHARE = 1 / 8;
const UNREAD = "odradek.connection.queued.max.response.bytes";
const OWN = "odradek.connection.queued.max.request.bytes";
const NODE = "queued.max.request.bytes";

export interface HeldBytesOptions {
  readonly bounds: ThreadBounds;
  /** Limits the connection's requests in flight. */
  readonly inFlightBytesMax: number;
  readonly clientAddress: string;
  /** Called when a reservation is granted after a wait. */
  readonly granted: () => void;
}

export class HeldBytes {
  readonly unread = new UnreadResponses();
  /** The size of the requests without a response, each with `REQUEST_OVERHEAD_BYTES`. */
  inFlight = 0;
  /** The reservation of the request that is arriving. */
  incoming: Reservation | undefined;
  readonly #options: HeldBytesOptions;
  readonly #pools: MemoryPools;
  #queued: { readonly queue: ReservationQueue; readonly waiter: Waiter } | undefined;
  /** Whether a reserved request has arrived whole. Such clients do not queue behind new ones. */
  #hasDelivered = false;
  /** The part of `inFlight` that no reservation covers. */
  #unreservedBytes = 0;
  /** The current charges to the pools "pipelined" and "unread". */
  #pipelinedBytes = 0;
  #unreadBytes = 0;
  #isOver = false;
  /** Retained bytes of requests that have their response: a failed write never releases them. */
  #abandonedBytes = 0;

  constructor(options: HeldBytesOptions) {
    this.#options = options;
    this.#pools = options.bounds.node.pools;
  }

  /** Whether the next request waits for its reservation. */
  get isQueued(): boolean {
    return this.#queued !== undefined;
  }

  /** Whether the node has memory for more than each connection's own allowance. */
  get mayReadAhead(): boolean {
    return this.#pools.pipelined.freeBytes > 0;
  }

  /** Sets `incoming`, or queues for it. */
  reserve(pool: RequestPool, bytes: number): void {
    const { bounds, clientAddress } = this.#options;
    const queue = bounds.queues[pool];
    if (queue.tryReserve(bytes)) {
      this.incoming = new Reservation(queue, bytes);
      return;
    }
    const granted = (): void => {
      this.#queued = undefined;
      this.incoming = new Reservation(queue, bytes);
      this.#options.granted();
    };
    const waiter = { bytes, group: `${clientAddress} ${this.#hasDelivered}`, granted };
    this.#queued = { queue, waiter };
    queue.enqueue(waiter);
    const full = `the ${pool} pool of ${NODE} (${queue.pool.bytesMax} bytes) is full`;
    const remedy = "If this lasts, give the node more memory or add brokers";
    bounds.met(NODE, `Delaying a request of ${bytes} bytes: ${full}. ${remedy}`);
  }

  /** Gives up the request that is arriving or queued. */
  cancel(): void {
    this.#queued?.queue.remove(this.#queued.waiter);
    this.#queued = undefined;
    this.incoming?.release();
    this.incoming = undefined;
  }

  /** Counts a complete request. The caller takes over its reservation, if it has one. */
  arrived(sizeBytes: number): Reservation | undefined {
    const reservation = this.incoming;
    this.incoming = undefined;
    this.#hasDelivered ||= reservation !== undefined;
    this.inFlight += sizeBytes;
    this.#unreservedBytes += sizeBytes - (reservation?.bytes ?? 0);
    return reservation;
  }

  /** Ends a request that has `arrived`. */
  finished(sizeBytes: number, reservation: Reservation | undefined): void {
    this.inFlight -= sizeBytes;
    this.#unreservedBytes -= sizeBytes - (reservation?.bytes ?? 0);
    reservation?.release();
  }

  /** Updates the connection's charges. `readAheadBytes`: input that is in no request yet. */
  account(readAheadBytes: number, socket: Pick<Socket, "pendingBytes">): void {
    const pipelinedBytes = this.#unreservedBytes + readAheadBytes;
    const unreadBytes = this.unread.bytes(socket);
    this.#pools.pipelined.recharge(this.#pipelinedBytes, pipelinedBytes);
    this.#pools.unread.recharge(this.#unreadBytes, unreadBytes);
    this.#pipelinedBytes = pipelinedBytes;
    this.#unreadBytes = unreadBytes;
  }

  /** Reports that the client has left as much unread as it may. */
  tellUnread(): void {
    const text = `Delaying the next request of a connection: ${UNREAD} is reached`;
    this.#options.bounds.met(UNREAD, text);
  }

  /**
   * Whether more batches would only wait for their write, and leave the CPU caches meanwhile. Those
   * that wait for replicas are not retained, so requests still overlap with replication.
   */
  hasWriteBacklog(retainedBytes: number): boolean {
    const isIdle = this.inFlight === 0;
    if (isIdle || retainedBytes < this.#abandonedBytes) this.#abandonedBytes = retainedBytes;
    const unwrittenBytes = Math.min(retainedBytes - this.#abandonedBytes, this.inFlight);
    return unwrittenBytes > this.#options.inFlightBytesMax * UNWRITTEN_SHARE;
  }

  /** False only while the connection has requests in flight, whose end changes the result. */
  mayTakeMore(): boolean {
    const wasOver = this.#isOver;
    this.#isOver = this.inFlight > this.#options.inFlightBytesMax;
    if (this.#isOver && !wasOver) {
      this.#options.bounds.met(OWN, `Pausing reads from a connection: ${OWN} is reached`);
    }
    return !this.#isOver && (this.#unreservedBytes < SMALL_REQUEST_BYTES || this.mayReadAhead);
  }
}
