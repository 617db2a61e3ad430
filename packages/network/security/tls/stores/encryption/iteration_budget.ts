// Limits the key derivation work that one file can demand: it blocks the thread that reads the
// file. Tools use 2,000 to 100,000 iterations, and hardened setups 600,000.

import { type DerElement, derNumber } from "../../der.ts";
import { UnusableStore } from "../store.ts";

/** Java has the same limit. */
const ITERATIONS_MAX = 5_000_000;
/** A keystore needs three derivations: for its MAC, its certificates and its key. */
const TOTAL_MAX = 3 * ITERATIONS_MAX;

const REMEDY = "export it again with fewer iterations";

export class IterationBudget {
  #total = 0;

  /** Reads an iteration count and charges it. Throws UnusableStore beyond the limits. */
  read(element: DerElement | undefined): number {
    return this.charge(derNumber(element));
  }

  charge(iterations: number): number {
    if (iterations < 1 || iterations > ITERATIONS_MAX) {
      const limit = `expected 1 to ${ITERATIONS_MAX}`;
      throw new UnusableStore("file", `its iteration count is ${iterations}, ${limit}; ${REMEDY}`);
    }
    this.#total += iterations;
    if (this.#total <= TOTAL_MAX) return iterations;
    const why = `its entries need more than ${TOTAL_MAX} iterations in total`;
    throw new UnusableStore("file", `${why}; ${REMEDY}`);
  }
}
