// Decides when `connection.ts` reads from its socket. Reading pauses while the client leaves
// responses unread, a quota holds it back, other connections have their turn, its batches wait for
// the disk, or requests take too much memory.

import type { Clock, Socket, Timer } from "@odradek/base";
import { LARGE_BYTES } from "../answers/answer_queue.ts";
import type { AnswerWriter } from "../answers/answer_writer.ts";
import type { HeldBytes } from "../bounds/held_bytes.ts";
import type { TimeSlices } from "../bounds/time_slices.ts";
import type { ConnectionFacts } from "../context.ts";
import type { ThreadCounters } from "../counters/thread_counters.ts";
import type { RequestFrames } from "./request_frames.ts";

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
  readonly #connection: PacedConnection;
  readonly #socket: Socket;
  readonly #frames: RequestFrames;
  readonly #answers: AnswerWriter;
  readonly #held: HeldBytes;
  #isReading = true;
  /** Monotonic ms. */
  #throttledUntilMs = 0;
  #throttle: Timer | undefined;
  #isResting = false;
  #awaitsWrites = false;
  /** When the last wait for writes ended, in monotonic ms. */
  #writtenAtMs = 0;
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

  /** As that of `RequestFrames`, but a client is not blamed for the wait for its writes. */
  get unfinishedSinceMs(): number {
    if (this.#awaitsWrites) return Number.POSITIVE_INFINITY;
    return Math.max(this.#frames.unfinishedSinceMs, this.#writtenAtMs);
  }

  /** Whether a request may start. */
  get mayStart(): boolean {
    return !this.#answers.isBacklogged && !this.#isResting && !this.isThrottled;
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

  /** Rests if there is more to do than the turn held: so many bytes were read at last. */
  restAfter(readBytes: number): void {
    // After a large read more is likely to come. TLS reads 16 KB at a time, but 2 MB in one turn.
    const hasReadMuch =
      readBytes >= LARGE_BYTES ||
      (this.#connection.turns.isLong && this.#frames.missingBytes >= LARGE_BYTES);
    if (hasReadMuch || this.#frames.leftBytes > 0) this.rest(hasReadMuch);
  }

  /**
   * Pauses until other connections have had their turn, so that a busy one does not block them.
   * `expectsMuch`: it is likely to read much more.
   */
  rest(expectsMuch = false): void {
    if (this.#isResting) return;
    this.#isResting = true;
    const isLong = expectsMuch || this.#answers.queue.isLarge;
    const leftBytes = isLong ? Infinity : this.#held.inFlight + this.#frames.leftBytes;
    const { turns, clock, counters } = this.#connection;
    const sinceMs = clock.monotonic();
    counters.queued(1);
    turns.rest(leftBytes, () => {
      counters.queued(-1);
      this.#isResting = false;
      this.resumedAtMs = clock.monotonic();
      this.queueMs = this.resumedAtMs - sinceMs;
      this.#connection.goOn();
      this.queueMs = 0;
    });
  }

  /** Tells the node's budget what the connection holds now. */
  account(): void {
    this.#held.account(this.#frames.heldBytes, this.#socket);
    const awaitsWrites = this.#held.hasWriteBacklog(this.#frames.retainedBytes);
    if (this.#awaitsWrites && !awaitsWrites) this.#writtenAtMs = this.#connection.clock.monotonic();
    this.#awaitsWrites = awaitsWrites;
  }

  /** Leaves the socket alone from now on. */
  end(): void {
    this.#hasEnded = true;
    this.#throttle?.cancel();
    this.account();
  }

  #mayRead(): boolean {
    // A connection that is about to leave the thread is read there.
    const { affinity, login } = this.#connection.facts;
    if (affinity?.destination !== undefined || login?.isBusy === true) return false;
    if (this.#awaitsWrites) return false;
    return (
      !this.#answers.isBacklogged && !this.isThrottled && !this.#isResting && this.#held.mayRead()
    );
  }
}
