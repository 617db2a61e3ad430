// The thread of a node to which a connection belongs: the one that owns what its client asks for.
// A request that has to go to another thread wakes that one, and is woken by its answer: with few
// requests in flight that is most of what it costs. So the connection goes there, if at least half
// of its requests are spared that. That thread need not own most of it: of a topic with six
// partitions one thread owns four and another one two, and a connection that is on a third should
// leave it.

export interface AffinityTerms {
  /** The number of requests that are looked at together. */
  readonly window: number;
  /** How long a connection stays on a thread after a move, in ms, since moving has a cost. */
  readonly stayMsMin: number;
}

/** The part of the requests that a move has to spare the way to another thread. */
const SPARED_MIN = 1 / 2;

export class Affinity {
  readonly #own: number;
  readonly #terms: AffinityTerms;
  /** Monotonic ms. */
  #staysUntilMs = 0;
  #candidate = 0;
  #agreeing = 0;
  /** Requests for what this thread owns, unless it is the candidate. */
  #staying = 0;
  #count = 0;
  #destination: number | undefined;

  /** `own`: the number of this thread. */
  constructor(own: number, terms: AffinityTerms) {
    this.#own = own;
    this.#terms = terms;
  }

  /** The thread to which the connection should move; undefined if it stays. */
  get destination(): number | undefined {
    return this.#destination;
  }

  /** A request, at a monotonic time, concerns what `thread` owns. */
  count(thread: number, nowMs: number): void {
    // The first one of a window stands for most: where there are most, it soon does.
    if (this.#count === 0) this.#candidate = thread;
    if (thread === this.#candidate) this.#agreeing++;
    else if (thread === this.#own) this.#staying++;
    if (++this.#count < this.#terms.window) return;
    const spared = this.#agreeing - this.#staying;
    if (spared >= this.#count * SPARED_MIN) this.#choose(this.#candidate, nowMs);
    this.#count = 0;
    this.#agreeing = 0;
    this.#staying = 0;
  }

  /** Like `count`, for a request that determines the threads of all later ones: one per part. */
  countAll(threads: readonly number[], nowMs: number): void {
    const counts: number[] = [];
    let most = this.#own;
    for (const thread of threads) {
      const count = (counts[thread] ?? 0) + 1;
      counts[thread] = count;
      if (count > (counts[most] ?? 0)) most = thread;
    }
    const spared = (counts[most] ?? 0) - (counts[this.#own] ?? 0);
    if (spared >= threads.length * SPARED_MIN) this.#choose(most, nowMs);
  }

  /** The connection has come, or could not leave, at this monotonic time. */
  stay(nowMs: number): void {
    this.#destination = undefined;
    this.#staysUntilMs = nowMs + this.#terms.stayMsMin;
  }

  #choose(thread: number, nowMs: number): void {
    if (thread !== this.#own && nowMs >= this.#staysUntilMs) this.#destination = thread;
  }
}
