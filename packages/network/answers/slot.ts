// A request that has started. Keeps its place in the order of the answers, and is the context that
// its handler gets. One object for both saves an allocation for each request.

import type { Lease } from "@odradek/base";
import type { ResultListener } from "@odradek/base/async/pending";
import type { ConnectionFacts, RequestContext } from "../context.ts";
import type { AnsweredRequest } from "../counters/request_counters.ts";
import type { Opened, RequestOutcome } from "../dispatch.ts";
import { REQUEST_OVERHEAD_BYTES } from "../memory/held_bytes.ts";
import type { Reservation } from "../memory/reservation.ts";

export interface SlotStart {
  readonly connection: ConnectionFacts;
  /** Monotonic ms. */
  readonly receivedAtMs: number;
  readonly signal: AbortSignal;
  /** Called with an outcome that arrives later. */
  readonly settle: (slot: Slot, outcome: RequestOutcome) => void;
}

export class Slot implements RequestContext, AnsweredRequest, ResultListener<RequestOutcome> {
  readonly opened: Opened;
  readonly sizeBytes: number;
  readonly connection: ConnectionFacts;
  readonly receivedAtMs: number;
  readonly signal: AbortSignal;
  /** Most answers refer to no memory but their own. */
  leases: Lease[] | undefined;
  /** Together. */
  leasedBytes = 0;
  closes = false;
  /** Undefined for a small request. */
  reservation: Reservation | undefined;
  /** Set for a listing that has started while unread responses exceed their pool. */
  mustBeSmall = false;
  readonly #settle: SlotStart["settle"];
  #isRequestReleased = false;
  #hasHandlerReturned = false;
  /** See `AnsweredRequest`. */
  localMs = 0;
  queueMs = 0;
  /** Undefined: the request is still being carried out. */
  outcome: RequestOutcome | undefined;

  constructor(opened: Opened, sizeBytes: number, start: SlotStart) {
    this.opened = opened;
    this.sizeBytes = sizeBytes;
    this.connection = start.connection;
    this.receivedAtMs = start.receivedAtMs;
    this.signal = start.signal;
    this.#settle = start.settle;
  }

  settled(outcome: RequestOutcome): void {
    this.#settle(this, outcome);
  }

  /** Dispatch turns the errors of handlers into outcomes, so this is a bug that ends the thread. */
  failed(error: unknown): void {
    void Promise.reject(error);
  }

  get api(): string {
    return this.opened.endpoint.api.name;
  }

  get correlationId(): number {
    return this.opened.correlationId;
  }

  get clientId(): string | null {
    return this.opened.clientId;
  }

  get version(): number {
    return this.opened.version;
  }

  get row(): number {
    return this.opened.row;
  }

  get frameBytes(): number {
    return this.sizeBytes - REQUEST_OVERHEAD_BYTES;
  }

  hold(lease: Lease): void {
    if (this.leases === undefined) this.leases = [lease];
    else this.leases.push(lease);
    this.leasedBytes += lease.bytes.length;
  }

  releaseRequest(): void {
    this.#isRequestReleased = true;
    if (this.#hasHandlerReturned) this.reservation?.release();
  }

  /** Called after the synchronous part of the handler, while the frame is still valid. */
  handlerReturned(): void {
    this.#hasHandlerReturned = true;
    if (this.#isRequestReleased) this.reservation?.releaseAfterWrites(this.opened.body.bytes);
  }

  closeConnection(): void {
    this.closes = true;
  }

  /** Nobody will send the answer. */
  release(): void {
    for (const lease of this.leases ?? []) lease.release();
    this.leases = undefined;
  }
}
