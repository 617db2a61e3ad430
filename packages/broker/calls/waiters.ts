// Lets requests wait for partitions: a fetch for more bytes, a produce for the high watermark. Each
// change of a partition wakes its waiters, and each checks whether it is done.

import type { Clock, Timer } from "@odradek/base";

/** Something that can be waited for, such as a partition. */
export interface Waitable {
  readonly waiters: Waiters;
}

/** `look` is called after each change of what it watches. */
export interface Watcher {
  look(): void;
}

/** An empty list that has grown beyond this length is freed. */
const KEPT_LENGTH_MAX = 64;

/**
 * The waiters of one partition, in the order of their arrival. It is an array that keeps its
 * capacity, because a Set would be rebuilt after every few additions and removals.
 */
export class Waiters {
  /** Undefined until the first wait, which most partitions never have. */
  #list: (Watcher | undefined)[] | undefined;
  /** The used part of the list. During `wake` it may have gaps. */
  #length = 0;
  #size = 0;
  /** The index at which `wake` is; -1 outside of it. */
  #waking = -1;

  get size(): number {
    return this.#size;
  }

  /** A waiter that is added twice must be removed twice. */
  add(waiter: Watcher): void {
    if (this.#list === undefined) this.#list = [waiter];
    else this.#list[this.#length] = waiter;
    this.#length++;
    this.#size++;
  }

  remove(waiter: Watcher): void {
    const list = this.#list;
    if (list === undefined) return;
    const isWaking = this.#waking >= 0;
    const index = isWaking && list[this.#waking] === waiter ? this.#waking : list.indexOf(waiter);
    if (index < 0) return;
    list[index] = undefined;
    this.#size--;
    if (!isWaking) this.#closeGaps(list, index);
  }

  /** Called after a change of high watermark, last stable offset, log start or leader. */
  wake(): void {
    const list = this.#list;
    if (list === undefined || this.#size === 0) return;
    // A waiter may cause another change of the same partition.
    const outer = this.#waking;
    try {
      for (let i = 0; i < this.#length; i++) {
        this.#waking = i;
        list[i]?.look();
      }
    } finally {
      this.#waking = outer;
      if (outer < 0 && this.#size < this.#length) this.#closeGaps(list, 0);
    }
  }

  #closeGaps(list: (Watcher | undefined)[], from: number): void {
    let to = from;
    for (let i = from; i < this.#length; i++) {
      const waiter = list[i];
      list[i] = undefined;
      if (waiter !== undefined) list[to++] = waiter;
    }
    this.#length = to;
    if (to === 0 && list.length > KEPT_LENGTH_MAX) this.#list = undefined;
  }
}

export interface WaitOptions {
  readonly waitables: readonly Waitable[];
  /** Tells whether the wait is over. */
  readonly isReady: () => boolean;
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Aborts when the client has gone. */
  readonly signal?: AbortSignal | undefined;
}

export type WaitEnd = "ready" | "timeout" | "aborted";

/** Resolves when it is ready, the time is up, or the signal aborts. Never rejects. */
export function waitFor(options: WaitOptions): Promise<WaitEnd> {
  return new Promise((resolve) => whenReady(options, resolve));
}

/**
 * As `waitFor`, with a callback. That may run at once, or in the middle of a partition's change, so
 * it must not use partitions.
 */
export function whenReady(options: WaitOptions, ended: (end: WaitEnd) => void): void {
  if (options.isReady()) ended("ready");
  else if (options.signal?.aborted) ended("aborted");
  else new Waiter(options, ended);
}

const abortWaiters = new WeakMap<AbortSignal, Waiters>();

/** All waits of a connection share one listener, because adding one costs more than a wait. */
export function waitersOf(signal: AbortSignal): Waiters {
  const known = abortWaiters.get(signal);
  if (known !== undefined) return known;
  const waiters = new Waiters();
  abortWaiters.set(signal, waiters);
  signal.addEventListener("abort", () => waiters.wake(), { once: true });
  return waiters;
}

class Waiter implements Watcher {
  readonly #options: WaitOptions;
  readonly #ended: (end: WaitEnd) => void;
  readonly #timer: Timer;
  readonly #ofSignal: Waiters | undefined;

  constructor(options: WaitOptions, ended: (end: WaitEnd) => void) {
    this.#options = options;
    this.#ended = ended;
    this.#timer = options.clock.schedule(options.timeoutMs, () => this.#end("timeout"));
    for (const { waiters } of options.waitables) waiters.add(this);
    this.#ofSignal = options.signal && waitersOf(options.signal);
    this.#ofSignal?.add(this);
  }

  look(): void {
    if (this.#options.isReady()) this.#end("ready");
    else if (this.#options.signal?.aborted) this.#end("aborted");
  }

  #end(end: WaitEnd): void {
    this.#timer.cancel();
    for (const { waiters } of this.#options.waitables) waiters.remove(this);
    this.#ofSignal?.remove(this);
    this.#ended(end);
  }
}
