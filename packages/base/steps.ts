// Pure computations that can be suspended, so that a large one does not block its thread. A
// decision runs a small one with `runInline`; a driver, such as `Slices.run`, runs the others.

/** A computation that yields after about `UNITS_PER_STEP` units of work. */
export type Steps<T = void> = Generator<undefined, T, undefined>;

/** A unit is one small operation, such as a map lookup. A step takes about 10 µs. */
const UNITS_PER_STEP = 128;
/** Counted in steps, not in time, so that decisions stay deterministic. */
const INLINE_STEPS_MAX = 150;
/** Runs of this length are sorted in one step. */
const RUN_LENGTH = 32;

/** Counts the work of a computation: `if (meter.isDue()) yield`. */
export class WorkMeter {
  #units = 0;

  /** Adds work, and returns whether a step is complete. Excess work shortens the next steps. */
  isDue(units = 1): boolean {
    this.#units += units;
    if (this.#units < UNITS_PER_STEP) return false;
    this.#units -= UNITS_PER_STEP;
    return true;
  }
}

/** Each visit counts as one unit of work. */
export function* forEachInSteps<T>(items: Iterable<T>, visit: (item: T) => void): Steps {
  const meter = new WorkMeter();
  for (const item of items) {
    visit(item);
    if (meter.isDue()) yield;
  }
}

/** Like `map`, with one step for each item. */
export function* mapInSteps<T, R>(items: Iterable<T>, convert: (item: T) => R): Steps<R[]> {
  const results: R[] = [];
  for (const item of items) {
    results.push(convert(item));
    yield;
  }
  return results;
}

/** Runs a computation to its end without a pause. */
export function runSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** The result of a computation; undefined if it needs more than about 1.5 ms. */
export function runInline<T>(steps: Steps<T>): T | undefined {
  for (let i = 0; i <= INLINE_STEPS_MAX; i++) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
  return undefined;
}

/** Orders strings by UTF-16 code units, as Java does. */
export function compareStrings(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

/** A stable merge sort that returns a new array. */
export function* sortSteps<T>(items: readonly T[], compare: (a: T, b: T) => number): Steps<T[]> {
  if (items.length <= RUN_LENGTH) {
    if (items.length > RUN_LENGTH / 4) yield;
    return items.toSorted(compare);
  }
  const middle = items.length >> 1;
  const left = yield* sortSteps(items.slice(0, middle), compare);
  const right = yield* sortSteps(items.slice(middle), compare);
  const merged: T[] = [];
  for (let l = 0, r = 0; merged.length < items.length;) {
    const isLeft =
      r === right.length || (l < left.length && compare(left[l] as T, right[r] as T) <= 0);
    merged.push((isLeft ? left[l++] : right[r++]) as T);
    if (merged.length % UNITS_PER_STEP === 0) yield;
  }
  return merged;
}
