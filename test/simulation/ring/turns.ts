// Two threads of which one runs at a time. The one that has the turn hands it over where the seed
// says so: after any access to the memory that both have, and whenever it has nothing to do.

import type { Random } from "@odradek/base";
import { AtomicWords, type SharedWords } from "@odradek/broker/reactors/ring/shared_words";

// Words of the memory by which they take turns.
const TURN = 0;
const QUIET = 1;
const OVER = 2;
const LEFT = 3;
const RESTS = 4;
/** The index of each side's `Standing`. */
const STANDINGS = 5;
const STANDING_WORDS = 3;
export const TURNS_BYTES = 4 * (STANDINGS + 2 * STANDING_WORDS);

/** Where a side stands that has nothing to do. */
export interface Standing {
  /** Calls without an answer. */
  readonly waiting: number;
  /** Numbers that it has sent, and that have come to it. */
  readonly sent: number;
  readonly came: number;
}

/** How a life ends: all was as it should be, or a promise was broken. */
export const DONE = 1;
export const BROKEN = 2;

/** Accesses in which a reactor reads all that a small ring holds. */
const LONG = 300;

/** So often in a row neither of them had anything to do. */
const QUIET_MAX = 4;

export class Turns {
  readonly #words: Int32Array;
  readonly #side: number;
  readonly #random: Random;
  /** One in so many accesses is followed by the other side's turn. */
  readonly #rarity: number;
  /** Else one may do much while the other stands between two accesses: some mistakes need that. */
  readonly #isEven: boolean;
  /** For so many accesses it goes on in any case. */
  #undisturbed = 0;
  handedOver = 0;

  /** `side`: 0, which begins, or 1. */
  constructor(
    buffer: SharedArrayBuffer,
    { side, random }: { readonly side: number; readonly random: Random },
  ) {
    this.#words = new Int32Array(buffer);
    this.#side = side;
    this.#random = random;
    this.#rarity = [1, 2, 4, 16, 64][random.below(5)] as number;
    this.#isEven = random.below(3) > 0;
  }

  /** Stops this thread until it has the turn. */
  wait(): void {
    const other = 1 - this.#side;
    while (Atomics.load(this.#words, TURN) === other) Atomics.wait(this.#words, TURN, other);
  }

  handOver(): void {
    if (this.#words[LEFT] === 1) return;
    this.handedOver++;
    Atomics.store(this.#words, TURN, 1 - this.#side);
    Atomics.notify(this.#words, TURN);
    this.wait();
  }

  /** As the seed says. */
  mayHandOver(): void {
    if (this.#undisturbed-- > 0 || this.#random.below(this.#rarity) > 0) return;
    this.busy();
    this.handOver();
    if (this.#isEven || this.#random.below(4) > 0) return;
    this.#undisturbed = this.#random.below(LONG);
  }

  /** This side has done something. */
  busy(): void {
    this.#words[QUIET] = 0;
  }

  /**
   * It had nothing to do. True: neither has, and nothing more will happen by itself.
   */
  idle({ waiting, sent, came }: Standing): boolean {
    this.#words.set([waiting, sent, came], STANDINGS + this.#side * STANDING_WORDS);
    const quiet = (this.#words[QUIET] as number) + 1;
    this.#words[QUIET] = quiet;
    if (quiet > QUIET_MAX) return true;
    this.handOver();
    return false;
  }

  /** The state of each side when it was last idle. */
  standings(): Standing[] {
    return [0, 1].map((side) => {
      const start = STANDINGS + side * STANDING_WORDS;
      const [waiting = 0, sent = 0, came = 0] = this.#words.subarray(start);
      return { waiting, sent, came };
    });
  }

  /** So often both have come to rest. */
  get rests(): number {
    return this.#words[RESTS] as number;
  }

  countRest(): void {
    this.busy();
    this.#words[RESTS] = this.rests + 1;
  }

  /** Neither goes on. */
  get isOver(): boolean {
    return this.#words[OVER] !== 0;
  }

  get isBroken(): boolean {
    return this.#words[OVER] === BROKEN;
  }

  endLife(how: typeof DONE | typeof BROKEN): void {
    this.#words[OVER] = how;
  }

  /** The other side goes on alone. */
  leave(): void {
    this.#words[LEFT] = 1;
    Atomics.store(this.#words, TURN, 1 - this.#side);
    Atomics.notify(this.#words, TURN);
  }
}

/** Memory of the code under test: after each access the other side may go on. */
export class SteppedWords implements SharedWords {
  readonly #words: SharedWords;
  readonly #turns: Turns;

  constructor(buffer: SharedArrayBuffer, turns: Turns) {
    this.#words = new AtomicWords(buffer);
    this.#turns = turns;
  }

  get(index: number): number {
    return this.#step(this.#words.get(index));
  }

  set(index: number, value: number): void {
    this.#step(this.#words.set(index, value));
  }

  load(index: number): number {
    return this.#step(this.#words.load(index));
  }

  store(index: number, value: number): void {
    this.#step(this.#words.store(index, value));
  }

  swap(index: number, value: number): number {
    return this.#step(this.#words.swap(index, value));
  }

  #step<T>(value: T): T {
    this.#turns.mayHandOver();
    return value;
  }
}
