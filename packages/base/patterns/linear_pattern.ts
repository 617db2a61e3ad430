// A regular expression that clients may send to a node: however it is made, it takes time in
// proportion to the text's length. JavaScript's own expressions can keep a thread busy for ever.
//
// All ways through the expression are followed side by side (Thompson, 1968): for each character
// there is a set of states, and no state is in it twice.

import { parsePattern } from "./parser.ts";
import type { PatternPart, PlaceTest } from "./parts.ts";
import { PatternError } from "./pattern_error.ts";

/** What one character costs at most. */
const STEPS_MAX = 5000;

interface State {
  /** The character that leads on. Undefined: none is needed. */
  readonly character?: RegExp;
  /** Undefined: it may be left anywhere. */
  readonly place?: PlaceTest;
  next: readonly number[];
}

const FINAL = 0;

export class LinearPattern {
  readonly #states: State[] = [{ next: [] }];
  readonly #start: number;
  #steps = 0;

  /** `text`: in RE2's syntax. Throws PatternError. */
  constructor(text: string) {
    this.#start = this.#add(parsePattern(text), FINAL);
  }

  /** Whether the whole text matches. */
  matches(text: string): boolean {
    const matching = this.match(text);
    for (;;) {
      const { done, value } = matching.next();
      if (done === true) return value;
    }
  }

  /** As `matches`, a character at a time, so that a thread can do other things in between. */
  *match(text: string): Generator<undefined, boolean> {
    const characters = [...text];
    let states = this.#reach([this.#start], undefined, characters[0]);
    for (const [i, one] of characters.entries()) {
      const next = states.flatMap((index) => {
        const { character, next: after } = this.#states[index] as State;
        return character?.test(one) === true ? after : [];
      });
      if (next.length === 0) return false;
      states = this.#reach(next, one, characters[i + 1]);
      yield;
    }
    return states.includes(FINAL);
  }

  /** The states between two characters that are reached without another one. */
  #reach(from: readonly number[], before: string | undefined, after: string | undefined): number[] {
    const reached = new Set(from);
    // A set's iteration includes what is added meanwhile.
    for (const index of reached) {
      const { character, place, next } = this.#states[index] as State;
      if (character !== undefined || place?.(before, after) === false) continue;
      for (const one of next) reached.add(one);
    }
    return [...reached];
  }

  /** Adds the states of a part that leads to `next`. Returns its first one. */
  #add(part: PatternPart, next: number): number {
    if (++this.#steps > STEPS_MAX) throw new PatternError("the pattern is too large");
    switch (part.type) {
      case "character":
        return this.#push({ character: part.test, next: [next] });
      case "place":
        return this.#push({ place: part.test, next: [next] });
      case "sequence":
        return part.parts.reduceRight((after, one) => this.#add(one, after), next);
      case "choice":
        return this.#push({ next: part.parts.map((one) => this.#add(one, next)) });
      case "repetition":
        return this.#repeat(part, next);
    }
  }

  #repeat(
    { part, min, max }: Extract<PatternPart, { readonly type: "repetition" }>,
    next: number,
  ): number {
    let first = next;
    if (max === Infinity) {
      first = this.#push({ next: [] });
      (this.#states[first] as State).next = [this.#add(part, first), next];
    } else {
      for (let i = min; i < max; i++) first = this.#push({ next: [this.#add(part, first), next] });
    }
    for (let i = 0; i < min; i++) first = this.#add(part, first);
    return first;
  }

  #push(state: State): number {
    return this.#states.push(state) - 1;
  }
}
