// The server's end of a connection; `listener.ts` creates it. Cuts requests out of what the client
// sends, lets `dispatch.ts` answer them, and writes the answers in the order of the requests.
//
// A request starts when the one before it is answered. Only requests of an API that overlaps
// (Produce) start earlier.
//
// A large request stays in the socket until its memory is reserved (`memory/held_bytes.ts`).
//
// Requests that came in one read are answered by one write, if the answers are small.
//
// After the client has closed the connection, all its complete requests are still served.

import { type Clock, reason, type Receiver, type Socket } from "@odradek/base";
import { type Eventual, isLater, whenSettled } from "@odradek/base/async/pending";
import type { AnswerQueue } from "./answers/answer_queue.ts";
import { AnswerWriter, isLargeResponse } from "./answers/answer_writer.ts";
import { Slot, type SlotStart } from "./answers/slot.ts";
import { boundMet, type ConnectionLimits, requestBytesMax } from "./bounds/connection_limits.ts";
import type { ThreadBounds } from "./bounds/thread_bounds.ts";
import type { ConnectionFacts } from "./context.ts";
import type { CountedConnection } from "./counters/client_usage.ts";
import { Departure } from "./moving/departure.ts";
import type { MovingState } from "./moving/relocation.ts";
import { type Dispatch, keptOf, type Opened, type RequestOutcome } from "./dispatch.ts";
import { NeverFits, SMALL_REQUEST_BYTES, type SpareBuffers } from "./frames.ts";
import { Pacing } from "./incoming/pacing.ts";
import { RemovedVersion } from "./incoming/removed_version.ts";
import { RequestFrames } from "./incoming/request_frames.ts";
import { RequestSignal } from "./incoming/request_signal.ts";
import type { Logger } from "./logging.ts";
import { HeldBytes, REQUEST_OVERHEAD_BYTES } from "./memory/held_bytes.ts";
import { isFetchOfNode, kindOf, type RequestKind } from "./memory/request_pool.ts";
import type { Reservation } from "./memory/reservation.ts";
import { openFrame, runAdmitted } from "./security/gate.ts";

export interface ConnectionOptions {
  readonly facts: ConnectionFacts;
  readonly dispatch: Dispatch;
  readonly limits: ConnectionLimits;
  readonly bounds: ThreadBounds;
  /** Memory that all connections of the listener share. */
  readonly spares: SpareBuffers;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called once, when the socket has ended. */
  readonly ended: (connection: Connection, cause?: Error) => void;
  /** Called once instead, when the connection moves to another thread. */
  readonly left: (connection: Connection, state: MovingState) => void;
  /** What the connection brings from another thread. Absent: it is new. */
  readonly before?: Pick<MovingState, "received"> | undefined;
}

const NOTHING = new Uint8Array(0);
/** The low byte of the API key, which follows the size of a frame. */
const API_KEY_AT = 5;
/** Queues a microtask without the async resource that `queueMicrotask` creates. */
const RESOLVED = Promise.resolve();
/** APIs whose responses can be far larger than their requests, and are not reserved. */
const LISTING = /^(Metadata|OffsetFetch|List|\w*Describe)/;

interface WaitingRequest {
  readonly opened: Opened;
  readonly sizeBytes: number;
  readonly reservation: Reservation | undefined;
  /** Set for a listing that has run once, and whose response was too large for a backlog. */
  readonly isPostponed?: true;
}

export class Connection implements Receiver {
  readonly facts: ConnectionFacts;
  /** When bytes were last received or sent, in monotonic ms. */
  lastActiveMs: number;
  readonly #options: ConnectionOptions;
  readonly #socket: Socket;
  readonly #dispatch: Dispatch;
  readonly #bounds: ThreadBounds;
  readonly #clock: Clock;
  readonly #signal: RequestSignal;
  readonly #departure: Departure;
  readonly #held: HeldBytes;
  readonly #frames: RequestFrames;
  readonly #writer: AnswerWriter;
  readonly #answers: AnswerQueue;
  readonly #pacing: Pacing;
  readonly #waiting: WaitingRequest[] = [];
  /** Requests that have begun and have no outcome yet. */
  #running = 0;
  /** When the last request ended or began to wait, in monotonic ms. */
  #workedUntilMs = 0;
  #isCutting = false;
  #isFlushPlanned = false;
  #hasInputEnded = false;
  #hasEnded = false;

  constructor(socket: Socket, options: ConnectionOptions) {
    const { facts, dispatch, limits, bounds, clock, logger } = options;
    const { turns } = bounds;
    this.facts = facts;
    this.lastActiveMs = clock.monotonic();
    this.#options = options;
    this.#socket = socket;
    this.#dispatch = dispatch;
    this.#bounds = bounds;
    this.#clock = clock;
    const goOn = (): void => this.#goOn();
    const { inFlightBytesMax, unreadBytesMax } = limits;
    const { clientAddress } = facts;
    const held = new HeldBytes({ bounds, inFlightBytesMax, clientAddress, granted: goOn });
    const frames = new RequestFrames({
      bytesMax: requestBytesMax(facts, limits),
      spares: options.spares,
      take: (frame, isShared) => this.#take(frame, isShared),
      admit: (sizeBytes, head) => this.#admit(sizeBytes, head),
      released: () => this.#planFlush(),
    });
    const answering = { socket, dispatch, unreadBytesMax, held, turns, clock, logger };
    const answers = new AnswerWriter(answering);
    this.#held = held;
    this.#frames = frames;
    this.#writer = answers;
    this.#answers = answers.queue;
    this.#signal = new RequestSignal(clock);
    const parts = { socket, frames, answers, held, turns, clock, facts, goOn };
    this.#pacing = new Pacing({
      ...parts,
      counters: dispatch.counters,
      couldStart: (kind) => this.#couldStart(kind),
      readLeft: () => this.#cut(undefined),
    });
    this.#departure = new Departure(parts);
    const { before } = options;
    if (before !== undefined) frames.goOnWith(before.received);
    socket.receive(this);
    // What the other thread has read may be all that comes.
    if (before !== undefined) this.received(NOTHING);
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get isUrgent(): boolean {
    return this.facts.isFollower === true;
  }

  get usage(): CountedConnection["usage"] {
    return this.#writer;
  }

  #isIdle(): boolean {
    return this.#answers.length + this.#waiting.length === 0;
  }

  /** Monotonic ms; Infinity while the client waits for a response, a throttle or memory. */
  get idleSinceMs(): number {
    const isDelayed = this.#pacing.isThrottled || this.#held.isQueued;
    if (isDelayed || !(this.#isIdle() || this.#hasInputEnded)) return Number.POSITIVE_INFINITY;
    return Math.max(this.lastActiveMs, this.#workedUntilMs, this.#pacing.admittedAtMs);
  }

  /** Whether memory that other clients need is released only when this one reads its responses. */
  get holdsWantedMemory(): boolean {
    const { unread } = this.#held;
    const bounds = this.#bounds;
    if (unread.bytes(this.#socket) > SMALL_REQUEST_BYTES && bounds.hasResponseBacklog) return true;
    if (unread.hasReserved && bounds.areRecordsShort) return true;
    return this.#waiting.some(({ reservation }) => reservation?.isWanted);
  }

  /** Makes a waiting fetch respond now, if other requests wait for its reservation. */
  endBlockingFetch(): void {
    const slot = this.#answers.newest;
    if (slot?.outcome === undefined && slot?.reservation?.isWanted) this.#signal.endLongPoll(slot);
  }

  /** As `Pacing.checkStoppedSending`. */
  checkStoppedSending(): boolean {
    return this.#pacing.checkStoppedSending();
  }

  /** Since when the client has read nothing of its responses, in monotonic ms. */
  stalledSinceMs(nowMs: number): number {
    this.#pacing.account();
    return this.#writer.stalledSinceMs(nowMs);
  }

  received(bytes: Uint8Array): void {
    if (this.#frames.isClosed) return;
    const { turns } = this.#bounds;
    turns.begin((this.lastActiveMs = this.#clock.monotonic()), this);
    // A request queues once: with TLS, a large one arrives in reads of 16 KB.
    if (this.#frames.heldBytes === 0) {
      this.#pacing.apiKey = bytes[API_KEY_AT] ?? 0;
      if (turns.isOverloaded(this.lastActiveMs)) {
        const { facts } = this;
        // The first fetch of a follower must not wait behind clients either.
        facts.isFollower ||= isFetchOfNode(bytes, { facts, hooks: this.#dispatch.hooks });
        this.#pacing.rest(bytes.length);
      }
    }
    this.#cut(bytes);
    this.#pacing.adjust();
  }

  extraReadBytes(): number {
    const held = this.#held;
    if (held.mayReadAhead) return Number.POSITIVE_INFINITY;
    return held.incoming === undefined ? 0 : this.#frames.missingBytes;
  }

  drained(): void {
    this.#writer.drained();
    this.#goOn();
  }

  inputEnded(): void {
    this.#hasInputEnded = true;
    this.#planFlush();
  }

  ended(cause: Error | undefined): void {
    this.#stop();
    this.#answers.release();
    this.#hasEnded = true;
    this.#frames.end();
    this.#pacing.end();
    this.#signal.abort(cause);
    if (this.facts.reportsEnd === true) this.#dispatch.connectionEnded?.(this.facts);
    this.#options.ended(this, cause);
  }

  /** Stops reading, and closes the connection when all responses are sent. */
  close(): void {
    this.#frames.close();
    this.#endIfDone();
  }

  /** Like `close`, but starts no further request and limits waits. False if already closing. */
  dismiss(): boolean {
    const wasOpen = !this.#frames.isClosed;
    this.#stop();
    this.#signal.limitWait(this.#answers.newest);
    this.#endIfDone();
    return wasOpen;
  }

  /** Closes the connection without waiting for the requests of a client that has sent EOF. */
  expire(): void {
    if (this.#isIdle()) this.close();
    else this.destroy();
  }

  destroy(cause?: Error): void {
    // It does not leave any more.
    this.facts.affinity?.stay(Number.POSITIVE_INFINITY);
    this.#socket.destroy(cause);
  }

  /** Takes as many requests as may be taken now, from bytes that were left and from `bytes`. */
  #cut(bytes: Uint8Array | undefined): void {
    const readBytes = this.#frames.leftBytes + (bytes?.length ?? 0);
    this.#isCutting = true;
    try {
      if (bytes === undefined) this.#frames.readLeft();
      else this.#frames.read(bytes);
    } catch (error) {
      this.#refuse(error);
    } finally {
      this.#isCutting = false;
    }
    this.#flush();
    this.#startWaiting();
    this.#bounds.turns.count(this.#clock.monotonic());
    if (this.#bounds.turns.isOver) this.#pacing.restAfter(readBytes);
  }

  /** Called when something has changed that the connection may have waited for. */
  #goOn(): void {
    this.#bounds.turns.begin(this.#clock.monotonic());
    this.#flush();
    this.#startWaiting();
    this.#pacing.adjust();
  }

  #admit(sizeBytes: number, head: Uint8Array): boolean {
    const memoryBytes = this.#bounds.node.memory.requestBytesMax;
    if (sizeBytes > memoryBytes) {
      throw new NeverFits(
        `Its request of ${sizeBytes} bytes exceeds the ${memoryBytes} bytes that this node has ` +
          "for requests. Send smaller requests, or give the node more memory for them " +
          "(queued.max.request.bytes)",
      );
    }
    const kind = kindOf(sizeBytes, head, { facts: this.facts, hooks: this.#dispatch.hooks });
    return this.#pacing.admit(kind, sizeBytes);
  }

  #couldStart({ isProduce }: RequestKind): boolean {
    if (this.#waiting.length > 0) return false;
    const isAfterProduce = this.#answers.newest?.opened.endpoint.overlaps === true;
    return this.#running === 0 || (isProduce && isAfterProduce);
  }

  /** Starts a request or lets it wait. Returns whether another one may be taken now. */
  #take(frame: Uint8Array, isShared: boolean): boolean {
    if (this.#answers.isFull) this.#flush();
    const { login } = this.facts;
    const opened =
      login === undefined ? this.#dispatch.open(frame) : openFrame(this.#dispatch, frame, login);
    this.#startInOrder(opened, frame.length + REQUEST_OVERHEAD_BYTES, isShared);
    this.#pacing.adjust();
    return this.#pacing.isReading && !this.#bounds.turns.isVisitOver;
  }

  #startInOrder(opened: Opened, sizeBytes: number, isShared: boolean): void {
    const reservation = this.#held.arrived(sizeBytes);
    const mayStart =
      this.#waiting.length === 0 && this.#mayStart({ opened, sizeBytes, reservation });
    // The next read overwrites a shared frame, so a request that lasts longer needs a copy.
    const kept = isShared && !(mayStart && opened.endpoint.readsInPlace) ? keptOf(opened) : opened;
    if (mayStart) this.#start({ opened: kept, sizeBytes, reservation });
    else this.#waiting.push({ opened: kept, sizeBytes, reservation });
  }

  #mayStart({ opened: { endpoint }, reservation, isPostponed }: WaitingRequest): boolean {
    if (!this.#pacing.mayStart) return false;
    // A throttle that began after the admission must not keep the memory from other clients.
    if (this.#pacing.isThrottled && reservation === undefined) return false;
    if (this.#running > 0) return endpoint.overlaps && this.#answers.isAllOf(endpoint);
    if (!isPostponed || !this.#bounds.hasResponseBacklog) return true;
    this.#pacing.retryLater();
    return false;
  }

  #startWaiting(): void {
    let next = this.#waiting[0];
    while (next !== undefined && this.#mayStart(next)) {
      if (this.#bounds.turns.isVisitOver) return this.#pacing.rest();
      this.#waiting.shift();
      this.#start(next);
      this.#flush();
      next = this.#waiting[0];
    }
  }

  #start({ opened, sizeBytes, reservation, isPostponed }: WaitingRequest): void {
    const { queueMs, resumedAtMs } = this.#pacing;
    const slot = new Slot(opened, sizeBytes, {
      connection: this.facts,
      receivedAtMs: queueMs > 0 ? resumedAtMs - queueMs : this.lastActiveMs,
      signal: this.#signal.current,
      settle: this.#settleLater,
    });
    slot.reservation = reservation;
    slot.mustBeSmall = !isPostponed && this.#bounds.hasResponseBacklog && LISTING.test(slot.api);
    this.#answers.push(slot);
    this.#running++;
    let outcome: Eventual<RequestOutcome>;
    try {
      const { login } = this.facts;
      outcome =
        login === undefined
          ? this.#dispatch.run(opened, slot)
          : runAdmitted(this.#dispatch, opened, { context: slot, login });
    } catch (error) {
      // The body is malformed, or the client has to log in. Earlier requests are still answered.
      this.#answers.pop();
      this.#running--;
      this.#held.finished(sizeBytes, reservation);
      this.#stop();
      return this.#refuse(error);
    }
    slot.handlerReturned();
    const nowMs = this.#clock.monotonic();
    slot.queueMs = queueMs;
    slot.localMs = nowMs - Math.max(this.#workedUntilMs, this.lastActiveMs, resumedAtMs);
    this.#workedUntilMs = nowMs;
    this.#bounds.turns.countRequest(nowMs);
    if (isLater(outcome)) whenSettled(outcome, slot);
    else this.#settle(slot, outcome);
  }

  readonly #settleLater: SlotStart["settle"] = (slot, outcome) => this.#settle(slot, outcome);

  /** Drops a large response during a backlog, and lets its request wait. Listings only read. */
  #postpone(slot: Slot, outcome: RequestOutcome): boolean {
    if (this.#hasEnded || outcome.closes || !this.#bounds.hasResponseBacklog) return false;
    if (!isLargeResponse(slot, outcome)) return false;
    const { opened, sizeBytes, reservation } = slot;
    this.#answers.pop();
    this.#running--;
    this.#waiting.unshift({ opened, sizeBytes, reservation, isPostponed: true });
    this.#pacing.retryLater();
    return true;
  }

  #settle(slot: Slot, outcome: RequestOutcome): void {
    if (slot.mustBeSmall && this.#postpone(slot, outcome)) return;
    this.#answers.settle(slot, outcome);
    this.#running--;
    this.#held.finished(slot.sizeBytes, slot.reservation);
    this.#pacing.throttle(outcome.throttleMs);
    if (this.#hasEnded) {
      slot.release();
      return this.#pacing.account();
    }
    // The response may have to wait for a slow client before the socket gets its leases.
    if (slot.leases !== undefined) for (const lease of slot.leases) lease.holder = this;
    if (outcome.closes || slot.closes) this.#stop();
    // A client that has authenticated may send larger requests.
    this.#frames.bytesMax = requestBytesMax(this.facts, this.#options.limits);
    if (!this.#isCutting) this.#planFlush();
  }

  /** Responses that become ready together are sent together. */
  #planFlush(): void {
    if (this.#isFlushPlanned || this.#hasEnded) return;
    this.#isFlushPlanned = true;
    void RESOLVED.then(this.#plannedFlush);
  }

  readonly #plannedFlush = (): void => {
    this.#isFlushPlanned = false;
    this.#goOn();
  };

  /** Sends the finished answers up to the first that is missing, or until the client is behind. */
  #flush(): void {
    while (this.#answers.isReady && !this.#writer.isBacklogged && !this.#hasEnded) {
      if (this.#answers.isLarge && this.#bounds.turns.isOver) return this.#pacing.rest();
      this.lastActiveMs = this.#writer.write() || this.lastActiveMs;
    }
    if (!this.#hasEnded) this.#endIfDone();
  }

  /** Stops reading because the bytes are no valid request. Earlier requests are still answered. */
  #refuse(error: unknown): void {
    const { clientAddress, id } = this.facts;
    this.#frames.end();
    const text = `Closing connection from ${clientAddress}: ${reason(error)}`;
    const fields = { connection: id, client: clientAddress };
    if (error instanceof RemovedVersion) this.#bounds.metOldClient(text, fields);
    else this.#bounds.met(boundMet(error, this.facts), text, fields);
    this.#endIfDone();
  }

  /** Drops the requests that have not started, and takes no further ones. */
  #stop(): void {
    this.#frames.close();
    for (const one of this.#waiting) this.#held.finished(one.sizeBytes, one.reservation);
    this.#waiting.length = 0;
  }

  /** Closes the connection, or moves it to another thread, once its requests are complete. */
  #endIfDone(): void {
    if (this.#hasInputEnded) this.#signal.limitWait(this.#answers.newest);
    if (!this.#isIdle() || this.#isCutting) return;
    const isServed = this.#hasInputEnded && this.#frames.leftBytes === 0;
    if (isServed || this.#frames.isClosed) return this.#socket.close();
    // The timer of a throttle belongs to this thread.
    const state = this.#pacing.isThrottled ? undefined : this.#departure.detach();
    if (state === undefined) return;
    this.#hasEnded = true;
    this.#pacing.end();
    this.#options.left(this, state);
  }
}
