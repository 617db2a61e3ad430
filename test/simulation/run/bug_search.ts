// Searches for seeds that catch planted bugs. A failure counts only if the same seed is clean
// without the bug; that control run is made only for failing seeds, and once for all bugs.

import type { Outcome } from "./outcome.ts";

type RunSeed = (seed: number) => Promise<Outcome>;

export interface SearchRuns {
  readonly withBug: RunSeed;
  readonly withoutBug: RunSeed;
}

/** All searches of one instance must use the same simulation and options. */
export class BugSearch {
  /** The control runs that failed. */
  readonly failedControls: Outcome[] = [];
  readonly #isClean = new Map<number, Promise<boolean>>();

  /** Returns the outcomes up to the first failure that the bug causes, without other failures. */
  async run(seeds: Iterable<number>, { withBug, withoutBug }: SearchRuns): Promise<Outcome[]> {
    const outcomes: Outcome[] = [];
    for (const seed of seeds) {
      if (this.failedControls.some((control) => control.seed === seed)) continue;
      const outcome = await withBug(seed);
      if (outcome.failure === undefined) {
        outcomes.push(outcome);
        continue;
      }
      if (!this.#isClean.has(seed)) this.#isClean.set(seed, this.#runControl(seed, withoutBug));
      if (await this.#isClean.get(seed)) return [...outcomes, outcome];
    }
    return outcomes;
  }

  async #runControl(seed: number, withoutBug: RunSeed): Promise<boolean> {
    const control = await withoutBug(seed);
    if (control.failure !== undefined) this.failedControls.push(control);
    return control.failure === undefined;
  }
}
