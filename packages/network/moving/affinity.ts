// The thread of a node to which a connection belongs: the one that owns what its client asks for.
// A request that has to go to another thread wakes that one, and is woken by its answer: with few
// requests in flight that is most of what it costs. So the connection goes there, if at least half
// of its requests are spared that. That thread need not own most of it: of a topic with six
// partitions one thread owns four and another one two, and a connection that is on a third should
// leave it.

export interface AffinityTerms {
  /** The number of requests that are looked at together. */
  readonly window: number;
  /**
   * The same, once the requests have concerned several threads. Short windows would sooner or later
   * favor the thread with the largest share by chance, and it would get all connections.
   */
  readonly mixedWindow?: number;
  /** How long a connection stays on a thread after a move, in ms, since moving has a cost. */
  readonly stayMsMin: number;
  /** Absent: owners never change. */
  readonly owners?: OwnerChanges;
}

export interface OwnerChanges {
  /** Changes whenever something gets another owner. */
  readonly version: number;
  /** Returns the threads in turn, for connections that no single thread suits. */
  nextThread(): number;
}

/** The part of the requests that a move has to spare the way to another thread. */
const SPARED_MIN = 1 / 2;
/** After a change of owners, a connection goes to a thread that has this share of its requests. */
const DOMINANT_SHARE = 3 / 4;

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
  /** Whether the last window had requests for several threads. */
  #wasMixed = false;
  #destination: number | undefined;
  /** The version of the owners by which the connection was last placed. */
  #placedVersion: number | undefined;
  /** The version of the owners at the start of the window. */
  #windowVersion: number | undefined;

  /** `own`: the number of this thread. */
  constructor(own: number, terms: AffinityTerms) {
    this.#own = own;
    this.#terms = terms;
    this.#placedVersion = terms.owners?.version;
  }

  /** The thread that the connection is on. */
  get thread(): number {
    return this.#own;
  }

  /** The thread to which the connection should move; undefined if it stays. */
  get destination(): number | undefined {
    return this.#destination;
  }

  /** A request, at a monotonic time, concerns what `thread` owns. */
  count(thread: number, nowMs: number): void {
    const version = this.#terms.owners?.version;
    // The first one of a window stands for most: where there are most, it soon does.
    if (this.#count === 0 || version !== this.#windowVersion) {
      this.#candidate = thread;
      this.#windowVersion = version;
      this.#count = 0;
      this.#agreeing = 0;
      this.#staying = 0;
    }
    if (thread === this.#candidate) this.#agreeing++;
    else if (thread === this.#own) this.#staying++;
    if (++this.#count < this.#terms.window) return;
    const isMixed = this.#agreeing < this.#count;
    const isLong = (isMixed || this.#wasMixed) && version === this.#placedVersion;
    if (isLong && this.#count < (this.#terms.mixedWindow ?? 0)) return;
    this.#wasMixed = isMixed;
    const spared = this.#agreeing - this.#staying;
    if (version !== this.#placedVersion) this.#place(this.#candidate, this.#agreeing / this.#count);
    else if (spared >= this.#count * SPARED_MIN) this.#choose(this.#candidate, nowMs);
    this.#count = 0;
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
    if (threads.length > 0 && this.#terms.owners?.version !== this.#placedVersion) {
      this.#place(most, (counts[most] ?? 0) / threads.length);
    } else if (spared >= threads.length * SPARED_MIN) this.#choose(most, nowMs);
  }

  /** The connection has come, or could not leave, at this monotonic time. */
  stay(nowMs: number): void {
    this.#destination = undefined;
    this.#staysUntilMs = nowMs + this.#terms.stayMsMin;
  }

  /**
   * Places the connection anew after a change of owners. Without this, connections that use several
   * threads would all stay on the one that used to own everything.
   */
  #place(candidate: number, share: number): void {
    const owners = this.#terms.owners as OwnerChanges;
    this.#placedVersion = owners.version;
    // A connection that was destroyed stays forever.
    if (Number.isFinite(this.#staysUntilMs)) this.#staysUntilMs = 0;
    this.#choose(share >= DOMINANT_SHARE ? candidate : owners.nextThread(), 0);
  }

  #choose(thread: number, nowMs: number): void {
    if (thread !== this.#own && nowMs >= this.#staysUntilMs) this.#destination = thread;
  }
}
