// How long the connections of a thread work in one turn of its event loop. Who has more to do than
// that waits for the next turn, in a queue, so that a client that asks for one thing waits for
// little, whatever the others ask for. A turn of the loop hands out everything that has arrived:
// one connection may have sent megabytes by then, and hundreds may ask for as much each.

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
  /** The connection that started last. */
  #worker: object | undefined;
  /** What a connection does before it rests, on average of the last ones. */
  #pieceMs = 0;
  /** Who has little left to do, and who has not. */
  readonly #brief: (() => void)[] = [];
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

  /** It has worked until then. */
  count(nowMs: number): void {
    this.#workedMs += nowMs - this.#countedUntilMs;
    this.#countedUntilMs = nowMs;
    if (this.#isOneTurn || this.#workedMs < TURN_MS) return;
    // That may have taken many turns. Looking for the end of each would cost more than most hold.
    this.#workedMs = 0;
    this.#isOneTurn = true;
    this.#turnSinceMs = nowMs;
    this.#clock.soon(() => this.#next());
  }

  /** A connection that has been served in this turn, and has more to do, has to rest. */
  get isOver(): boolean {
    return this.#isOneTurn && this.#workedMs >= TURN_MS;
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
    this.#isOverloaded ||= this.#isOneTurn && nowMs - this.#turnSinceMs >= OVERLOAD_MS;
    return this.#isOverloaded;
  }

  /**
   * Only while it is over or overloaded. `again` is called when it is that connection's turn.
   * Connections with few bytes of requests left go first, so they do not wait behind large ones.
   */
  rest(leftBytes: number, again: () => void): void {
    if (leftBytes <= BRIEF_BYTES) return void this.#brief.push(again);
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
    const intervals = (this.#clock.monotonic() - this.#turnSinceMs) / BLOCKING_INTERVAL_MS;
    for (let count = this.#urgent.length; count > 0; count--) {
      this.#workedMs = 0;
      this.#goOn(this.#urgent);
    }
    this.#workedMs = 0;
    while (this.#brief.length > 0 && !this.isOver) this.#goOn(this.#brief);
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
    if (this.#brief.length === 0) this.#isOverloaded = false;
    const queues = [this.#urgent, this.#brief, this.#blocking, this.#long];
    if (queues.some(({ length }) => length > 0)) this.#clock.soon(() => this.#next());
    else this.#isOneTurn = false;
  }

  #goOn(resting: (() => void)[]): void {
    this.begin(this.#clock.monotonic());
    resting.shift()?.();
  }
}
