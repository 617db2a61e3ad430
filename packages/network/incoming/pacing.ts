// Decides when `connection.ts` reads from its socket. Reading pauses while the client leaves
// responses unread, a quota holds it back, other connections have their turn, its batches wait for
// the disk, or its next request waits for memory. An admitted request is read to its end.

import type { Clock, Socket, Timer } from "@odradek/base";
import { LARGE_BYTES } from "../answers/answer_queue.ts";
import type { AnswerWriter } from "../answers/answer_writer.ts";
import type { TimeSlices } from "../bounds/time_slices.ts";
import type { ConnectionFacts } from "../context.ts";
import type { ThreadCounters } from "../counters/thread_counters.ts";
import type { HeldBytes } from "../memory/held_bytes.ts";
import type { RequestKind } from "../memory/request_pool.ts";
import type { RequestFrames } from "./request_frames.ts";

const RETRY_MS = 20;

/** What pacing needs of a connection. */
export interface PacedConnection {
  readonly socket: Socket;
  readonly frames: RequestFrames;
  readonly answers: AnswerWriter;
  readonly held: HeldBytes;
  readonly turns: TimeSlices;
  readonly clock: Clock;
  readonly facts: ConnectionFacts;
  readonly counters: Pick<ThreadCounters, "queued">;
  /** Whether a request of this kind could start at once, if it were complete. */
  readonly couldStart: (kind: RequestKind) => boolean;
  /** Takes requests out of what was left when reading paused. */
  readonly readLeft: () => void;
  /** Goes on after a rest: writes answers, starts requests and reads. */
  readonly goOn: () => void;
}

export class Pacing {
  /** The duration of a rest, while the requests that have waited for its end start; otherwise 0. */
  queueMs = 0;
  /** When the last rest ended, in monotonic ms. */
  resumedAtMs = 0;
  /** When the last large request was admitted, in monotonic ms. */
  admittedAtMs = 0;
  /** The API of the request with which the last read began. */
  apiKey = 0;
  readonly #connection: PacedConnection;
  readonly #socket: Socket;
  readonly #frames: RequestFrames;
  readonly #answers: AnswerWriter;
  readonly #held: HeldBytes;
  #isReading = true;
  /** Monotonic ms. */
  #throttledUntilMs = 0;
  #throttle: Timer | undefined;
  #retry: Timer | undefined;
  #isResting = false;
  #awaitsWrites = false;
  /** The next request, while it waits for earlier ones before it queues for memory. */
  #deferred: RequestKind | undefined;
  #hasEnded = false;

  constructor(connection: PacedConnection) {
    this.#connection = connection;
    this.#socket = connection.socket;
    this.#frames = connection.frames;
    this.#answers = connection.answers;
    this.#held = connection.held;
  }

  /** A quota keeps the client waiting. */
  get isThrottled(): boolean {
    return this.#throttle !== undefined;
  }

  get isReading(): boolean {
    return this.#isReading;
  }

  /**
   * Reserves the memory of the next request, or pauses reading. A request that could not start
   * reserves nothing: its client would decide for how long others wait.
   */
  admit(kind: RequestKind, sizeBytes: number): boolean {
    const held = this.#held;
    if (held.incoming === undefined && !held.isQueued) {
      this.#deferred = kind;
      this.account();
      if (this.#mayRead()) {
        this.#deferred = undefined;
        held.reserve(kind.pool, sizeBytes);
      }
    }
    if (held.incoming !== undefined) {
      this.admittedAtMs = this.#connection.clock.monotonic();
      return true;
    }
    this.#isReading = false;
    this.#socket.pause();
    return false;
  }

  /** Call it once per second. Returns whether a stalled request holds memory that others need. */
  checkStoppedSending(): boolean {
    const { incoming } = this.#held;
    if (incoming === undefined || this.#isResting) return false;
    return incoming.checkStalled(this.#frames.missingBytes) && incoming.isWanted;
  }

  /** Whether a request may start, apart from a throttle. */
  get mayStart(): boolean {
    return !this.#answers.isBacklogged && !this.#isResting;
  }

  /** Pauses reading while there is too much to do, and resumes it when there is not. */
  adjust(): void {
    this.account();
    while (!this.#hasEnded && this.#mayRead() !== this.#isReading) {
      this.#isReading = !this.#isReading;
      if (!this.#isReading) return this.#socket.pause();
      // The requests in these bytes may be enough to pause again.
      if (this.#frames.leftBytes > 0) this.#connection.readLeft();
      this.account();
      if (this.#isReading && this.#mayRead()) return this.#socket.resume();
    }
  }

  /** Delays the next requests of the client, not the answers that it waits for (KIP-219). */
  throttle(ms = 0): void {
    if (ms <= 0 || this.#hasEnded) return;
    const { clock } = this.#connection;
    const untilMs = clock.monotonic() + ms;
    // Requests that overlap may each have to wait: the longest time counts.
    if (untilMs <= this.#throttledUntilMs) return;
    this.#answers.throttledMs += Math.min(ms, untilMs - this.#throttledUntilMs);
    this.#throttledUntilMs = untilMs;
    this.#throttle?.cancel();
    this.#throttle = clock.schedule(ms, () => {
      this.#throttle = undefined;
      this.#connection.goOn();
    });
  }

  /** For a request that waits for memory which other connections release. */
  retryLater(): void {
    if (this.#hasEnded) return;
    this.#retry ??= this.#connection.clock.schedule(RETRY_MS, () => {
      this.#retry = undefined;
      this.#connection.goOn();
    });
  }

  /** Rests if there is more to do than the turn held: so many bytes were read at last. */
  restAfter(readBytes: number): void {
    // A request that waits for memory has paused reading, and must continue as soon as it has that.
    if (this.#held.isQueued) return;
    // After a large read more is likely to come. TLS reads 16 KB at a time, but 2 MB in one turn.
    const hasReadMuch =
      readBytes >= LARGE_BYTES ||
      (this.#connection.turns.isLong && this.#frames.missingBytes >= LARGE_BYTES);
    if (hasReadMuch || this.#frames.leftBytes > 0) this.rest(hasReadMuch ? Infinity : 0);
  }

  /**
   * Pauses until other connections have had their turn, so that a busy one does not block them.
   * `moreBytes`: input that it has not taken yet.
   */
  rest(moreBytes = 0): void {
    if (this.#isResting) return;
    this.#isResting = true;
    const requestBytes = this.#held.inFlight + this.#frames.leftBytes + moreBytes;
    const leftBytes = this.#answers.queue.isLarge ? Infinity : requestBytes;
    const { turns, clock, counters, facts } = this.#connection;
    const sinceMs = clock.monotonic();
    counters.queued(1);
    const resume = (): void => {
      counters.queued(-1);
      this.#isResting = false;
      this.#held.incoming?.excuse();
      this.resumedAtMs = clock.monotonic();
      this.queueMs = this.resumedAtMs - sinceMs;
      this.#connection.goOn();
      this.queueMs = 0;
    };
    if (facts.isFollower === true) turns.restUrgent(resume);
    else if (this.#held.incoming?.isWanted) turns.restBlocking(resume);
    else turns.rest(leftBytes, resume, this.apiKey);
  }

  /** Updates the node's pools with what the connection holds now. */
  account(): void {
    const frames = this.#frames;
    const held = this.#held;
    if (frames.isClosed) held.cancel();
    held.account(held.incoming === undefined ? frames.heldBytes : frames.leftBytes, this.#socket);
    this.#awaitsWrites = held.hasWriteBacklog(frames.retainedBytes);
  }

  /** Leaves the socket alone from now on. */
  end(): void {
    this.#hasEnded = true;
    this.#throttle?.cancel();
    this.#retry?.cancel();
    this.account();
  }

  #mayRead(): boolean {
    if (this.#isResting || this.#held.isQueued) return false;
    if (this.#held.incoming !== undefined) return true;
    // A connection that is about to leave the thread is read there.
    const { affinity, login } = this.#connection.facts;
    if (affinity?.destination !== undefined || login?.isBusy === true) return false;
    if (this.#awaitsWrites || this.#answers.isBacklogged || this.isThrottled) return false;
    if (this.#deferred !== undefined && !this.#connection.couldStart(this.#deferred)) return false;
    return this.#held.mayTakeMore();
  }
}
