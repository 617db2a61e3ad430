// Hands suites to the workers. Much of a short suite's CPU time goes into loading and compiling the
// code that it tests, so the suites of one package go to one process where that is possible.

/** Such as `packages/broker` or `test/simulation`. */
function areaOf(path: string): string {
  return path.split("/", 2).join("/");
}

export class SuiteQueue {
  readonly #paths: string[];
  readonly #keepsOrder: boolean;
  /** The area of each worker's last suite. */
  readonly #areas = new Map<number, string>();

  /** `keepsOrder`: the suites are long, and sorted so that all workers finish together. */
  constructor(paths: readonly string[], keepsOrder: boolean) {
    this.#paths = [...paths];
    this.#keepsOrder = keepsOrder;
  }

  /** The next suite of the worker's area, else of an area without a worker, else of any. */
  take(worker: number): string | undefined {
    if (this.#keepsOrder) return this.#paths.shift();
    const taken = new Set(this.#areas.values());
    const own = this.#paths.findIndex((path) => areaOf(path) === this.#areas.get(worker));
    const index = own >= 0 ? own : this.#paths.findIndex((path) => !taken.has(areaOf(path)));
    const [path] = this.#paths.splice(Math.max(0, index), 1);
    if (path !== undefined) this.#areas.set(worker, areaOf(path));
    return path;
  }
}
