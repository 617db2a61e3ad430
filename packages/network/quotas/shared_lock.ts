// A lock between the threads of a node, for a few steps on numbers in shared memory that must not
// mix. It is held for less than a microsecond, so waiting threads try again before they sleep.

const [FREE, TAKEN] = [0, 1];
const TRIES = 200;
/** A thread that holds the lock may have lost its processor. */
const SLEEP_MS = 1;

export class SharedLock {
  readonly #cells: Int32Array<SharedArrayBuffer>;
  readonly #at: number;

  /** The lock is one cell, which is 0 while it is free. */
  constructor(cells: Int32Array<SharedArrayBuffer>, at: number) {
    this.#cells = cells;
    this.#at = at;
  }

  /** Calls `action`, which must not wait for anything, while no other thread has the lock. */
  hold<Result>(action: () => Result): Result {
    for (let tries = 1; !this.#take(); tries++) {
      if (tries % TRIES === 0) Atomics.wait(this.#cells, this.#at, TAKEN, SLEEP_MS);
    }
    try {
      return action();
    } finally {
      Atomics.store(this.#cells, this.#at, FREE);
    }
  }

  #take(): boolean {
    return Atomics.compareExchange(this.#cells, this.#at, FREE, TAKEN) === FREE;
  }
}
