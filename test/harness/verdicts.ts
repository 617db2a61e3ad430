// Judges the results of a task. A smoke run is short and shares the machine with others, so it
// judges correctness but not the targets for time and memory.

const IS_SMOKE = process.env["ODRADEK_TEST_SMOKE"] === "1";

/** Whether a result that depends on the machine's speed passes. */
export function passesTarget(what: string, isMet: boolean): boolean {
  if (!isMet && IS_SMOKE) console.log(`target missed, not judged in a smoke run: ${what}`);
  return isMet || IS_SMOKE;
}

/** A duration or sample count that only makes a measurement precise. A smoke run takes a tenth. */
export function forPrecision(amount: number): number {
  return IS_SMOKE ? Math.ceil(amount / 10) : amount;
}

export class Verdicts {
  #failed = 0;

  add(what: string, isMet: boolean, seen: string): void {
    if (!isMet) this.#failed++;
    console.log(`${isMet ? "ok  " : "FAIL"} ${what}: ${seen}`);
  }

  /** Like `add`, for a result that depends on the machine's speed. */
  target(what: string, isMet: boolean, seen: string): void {
    if (isMet || !passesTarget(`${what}: ${seen}`, false)) this.add(what, isMet, seen);
  }

  /** Fails unless `problems` is empty. */
  none(what: string, problems: readonly string[]): void {
    for (const problem of problems.slice(0, 5)) console.log(`     ${problem}`);
    this.add(what, problems.length === 0, `${problems.length} problems`);
  }

  /** Prints the summary and returns the exit status. */
  end(): number {
    console.log(this.#failed === 0 ? "all checks passed" : `${this.#failed} checks failed`);
    return this.#failed === 0 ? 0 : 1;
  }
}
