// Judges and reports the results of a task. Two kinds of run judge correctness, but not the targets
// for time and memory: a smoke run, which is short and shares the machine, and `bench publish`,
// which publishes a missed target like any other result.

import { appendFileSync } from "node:fs";

/** Names the file from which `bench publish` reads a case's rows. */
export const ROWS_VARIABLE = "ODRADEK_BENCH_ROWS";
const ROWS_FILE = process.env[ROWS_VARIABLE];
export const IS_PUBLISHING: boolean = ROWS_FILE !== undefined;
const IS_SMOKE = process.env["ODRADEK_TEST_SMOKE"] === "1";

/** The cells of a row, by column title. */
export type Cells = Readonly<Record<string, string>>;

export interface RowReport {
  /** The name in the table's markers. */
  readonly table: string;
  readonly rows: readonly Cells[];
  /** The version of the Kafka that the rows compare with. */
  readonly kafka?: string | undefined;
  /** Lines of Markdown that follow the caption. */
  readonly notes?: readonly string[];
}

/** Under `bench publish`, adds rows to a table of BENCHMARKS.md if the case then exits with 0. */
export function reportRows(report: RowReport): void {
  if (ROWS_FILE !== undefined) appendFileSync(ROWS_FILE, `${JSON.stringify(report)}\n`);
}

/** Whether a result that depends on the machine's speed passes. */
export function passesTarget(what: string, isMet: boolean): boolean {
  if (!IS_PUBLISHING) return judgeUnlessSmoke(what, isMet);
  if (!isMet) console.log(`target missed: ${what}`);
  return true;
}

/** For a wrong result that an overloaded machine can cause too, such as a fenced broker. */
export function judgeUnlessSmoke(what: string, isMet: boolean): boolean {
  if (!isMet && IS_SMOKE) console.log(`target missed, not judged in a smoke run: ${what}`);
  return isMet || IS_SMOKE;
}

/** A duration or sample count that only makes a measurement precise. A smoke run takes a tenth. */
export function forPrecision(amount: number): number {
  return IS_SMOKE ? Math.ceil(amount / 10) : amount;
}

export class Verdicts {
  /** The text of each failed check. */
  readonly failures: string[] = [];
  readonly #print: (line: string) => void;

  constructor(print: (line: string) => void = console.log) {
    this.#print = print;
  }

  add(what: string, isMet: boolean, seen: string): void {
    if (!isMet) this.failures.push(`${what}: ${seen}`);
    this.#print(`${isMet ? "ok  " : "FAIL"} ${what}: ${seen}`);
  }

  /** Like `add`, for a result that depends on the machine's speed. */
  target(what: string, isMet: boolean, seen: string): void {
    if (isMet || !passesTarget(`${what}: ${seen}`, false)) this.add(what, isMet, seen);
  }

  /** Like `add`, for a wrong result that an overloaded machine can cause too. */
  addUnlessSmoke(what: string, isMet: boolean, seen: string): void {
    if (isMet || !judgeUnlessSmoke(`${what}: ${seen}`, false)) this.add(what, isMet, seen);
  }

  /** Fails unless `problems` is empty. */
  none(what: string, problems: readonly string[]): void {
    const examples = problems.slice(0, 5).map((problem) => `\n     ${problem}`);
    this.add(what, problems.length === 0, `${problems.length} problems${examples.join("")}`);
  }

  /** Prints the summary and returns the exit status. */
  end(): number {
    const { length } = this.failures;
    this.#print(length === 0 ? "all checks passed" : `${length} checks failed`);
    return length === 0 ? 0 : 1;
  }
}
