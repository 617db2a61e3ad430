// Limits how long the connections of a thread work in one turn of its event loop. A connection with
// more to do rests in a queue, so that a small request waits little, whatever other clients send.
// A turn delivers everything that has arrived: one connection may have sent megabytes by then, and
// hundreds may request as much each.

import type { Clock } from "@odradek/base";

/** Before those in the queue, and once more after them. */
const TURN_MS = 2;
/**
 * A few that send requests of 1 MB by TLS may finish what they have begun: to take turns in the
 * middle makes that a tenth dearer.
 */
const LONG_TURN_MS = 10;
/**
 * After this time in one turn, new requests are queued. While 1,024 sockets are readable, libuv
 * polls up to 48 times in a row without running timers, so busy connections can extend a turn to
 * tens of thousands of requests.
 */
const OVERLOAD_MS = 100;
/**
 * New requests are also queued after so many in one turn. A Produce request lasts a few turns, and
 * with a thousand in flight, the garbage collector copies them all, which halves the throughput.
 */
export const OVERLOAD_REQUESTS = 256;
/** The requests of one API that leave the queue in one turn. */
export const BRIEF_REQUESTS_MAX = 128;
/** A connection may work for this long in any case, so that a few requests share their writes. */
const VISIT_MS = 0.25;
/** Small requests get half as much time as the rest of a long turn has taken, up to this. */
const BRIEF_MS_MAX = 50;
/** Requests of so many bytes are soon carried out. */
const BRIEF_BYTES = 16 * 1024;
/**
 * One connection that blocks others continues for each such interval of the previous turn. A thread
 * that is busy with responses has few turns, and still has to receive what it has admitted.
 */
const BLOCKING_INTERVAL_MS = 4;
const BLOCKING_PER_TURN_MAX = 16;

export class TimeSlices {
  readonly #clock: Clock;
  #workedMs = 0;
  /** Monotonic; what came before is counted. */
  #countedUntilMs = 0;
  /** Whether all that is counted was done in one turn. */
  #isOneTurn = false;
  /** When the current turn was first noticed, in monotonic ms; valid while `#isOneTurn`. */
  #turnSinceMs = 0;
  #isOverloaded = false;
  #beganMs = 0;
  /** The requests that have started in this turn; valid while `#isOneTurn`. */
  #requests = 0;
  /** The connection that started last. */
  #worker: object | undefined;
  /** What a connection does before it rests, on average of the last ones. */
  #pieceMs = 0;
  /**
   * Connections with few bytes of requests, by API key. Bytes say little about the cost of a Fetch,
   * for example, so no API waits behind another. No queue is empty.
   */
  readonly #brief = new Map<number, (() => void)[]>();
  readonly #long: (() => void)[] = [];
  /** Connections whose unfinished request holds memory that others wait for. */
  readonly #blocking: (() => void)[] = [];
  /** The connections of followers. They are few, and every write with acks=all waits for them. */
  readonly #urgent: (() => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * A connection begins to work, at that monotonic time. With TLS it does so for each 16 KB that it
   * reads: if no other connection has begun since, it has spent the time on reading and decrypting.
   */
  begin(nowMs: number, worker?: object): void {
    if (this.#isOneTurn && worker !== undefined && worker === this.#worker) {
      this.#workedMs += nowMs - this.#countedUntilMs;
    } else this.#beganMs = nowMs;
    this.#countedUntilMs = nowMs;
    this.#worker = worker;
  }

  /** Like `count`, after it has started a request. */
  countRequest(nowMs: number): void {
    this.#requests++;
    this.count(nowMs);
  }

  /** It has worked until then. */
  count(nowMs: number): void {
    this.#workedMs += nowMs - this.#countedUntilMs;
    this.#countedUntilMs = nowMs;
    if (this.#isOneTurn || this.#workedMs < TURN_MS) return;
    // That may have taken many turns. Looking for the end of each would cost more than most hold.
    this.#workedMs = 0;
    this.#requests = 0;
    this.#isOneTurn = true;
    this.#turnSinceMs = nowMs;
    this.#clock.soon(() => this.#next());
  }

  /** A connection that has been served in this turn, and has more to do, has to rest. */
  get isOver(): boolean {
    return this.#isOneTurn && this.#workedMs >= TURN_MS;
  }

  /** Like `isOver`, but false while the current connection has hardly begun. */
  get isVisitOver(): boolean {
    return this.isOver && this.#countedUntilMs - this.#beganMs >= VISIT_MS;
  }

  /** From now on a connection rests also in the middle of a large request. */
  get isLong(): boolean {
    return this.#isOneTurn && this.#workedMs >= LONG_TURN_MS;
  }

  /**
   * Whether a request that has just arrived must rest before it starts. That stays so until the
   * queue of small requests is empty, so that new arrivals cannot starve it.
   */
  isOverloaded(nowMs: number): boolean {
    if (this.#isOverloaded || !this.#isOneTurn) return this.#isOverloaded;
    const isCrowded = this.#requests >= OVERLOAD_REQUESTS;
    this.#isOverloaded = isCrowded || nowMs - this.#turnSinceMs >= OVERLOAD_MS;
    return this.#isOverloaded;
  }

  /**
   * Only while it is over or overloaded. `again` is called when it is that connection's turn.
   * Connections with few bytes of requests left go first, so they do not wait behind large ones.
   */
  rest(leftBytes: number, again: () => void, apiKey = 0): void {
    if (leftBytes <= BRIEF_BYTES) return void this.#brief.getOrInsert(apiKey, []).push(again);
    this.#pieceMs += (this.#countedUntilMs - this.#beganMs - this.#pieceMs) / 8;
    this.#long.push(again);
  }

  /** Like `rest`, but the connection does not queue behind large responses. */
  restBlocking(again: () => void): void {
    this.#blocking.push(again);
  }

  /** Like `rest`, but the connection continues in the next turn, before all others. */
  restUrgent(again: () => void): void {
    this.#urgent.push(again);
  }

  #next(): void {
    const turnMs = this.#clock.monotonic() - this.#turnSinceMs;
    const intervals = turnMs / BLOCKING_INTERVAL_MS;
    for (let count = this.#urgent.length; count > 0; count--) {
      this.#workedMs = 0;
      this.#goOn(this.#urgent);
    }
    this.#serveBrief(Math.max(TURN_MS, Math.min(BRIEF_MS_MAX, turnMs / 2)));
    const blocking = Math.min(this.#blocking.length, BLOCKING_PER_TURN_MAX);
    for (let i = 0; i < blocking && (i === 0 || i < intervals); i++) this.#goOn(this.#blocking);
    // The others get a slice of their own: without one, they would rest again at once.
    this.#workedMs = 0;
    do {
      this.#goOn(this.#long);
      // It will read in the next turn: so much of that one is spoken for.
      this.#workedMs += this.#pieceMs;
    } while (this.#long.length > 0 && !this.isOver);
    this.#workedMs = 0;
    this.#turnSinceMs = this.#clock.monotonic();
    this.#requests = 0;
    if (this.#brief.size === 0) this.#isOverloaded = false;
    const resting = this.#urgent.length + this.#blocking.length + this.#long.length;
    if (resting + this.#brief.size > 0) this.#clock.soon(() => this.#next());
    else this.#isOneTurn = false;
  }

  /** Divides `totalMs` among the APIs. */
  #serveBrief(totalMs: number): void {
    const queues = [...this.#brief];
    for (const [apiKey, queue] of queues) {
      this.#workedMs = TURN_MS - totalMs / queues.length;
      this.#requests = 0;
      while (queue.length > 0 && !this.isOver && this.#requests < BRIEF_REQUESTS_MAX) {
        this.#goOn(queue);
      }
      if (queue.length === 0) this.#brief.delete(apiKey);
    }
  }

  #goOn(resting: (() => void)[]): void {
    this.begin(this.#clock.monotonic());
    resting.shift()?.();
  }
}
