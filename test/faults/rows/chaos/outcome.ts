// What came of one fault, and how a terminal has it: a line each, below one head.

import type { Slice } from "../../timeline.ts";
import type { Timing } from "./timing.ts";

export interface Outcome extends Omit<Timing, "missedTargets"> {
  readonly fault: string;
  readonly on: string;
  readonly seed: number;
  /** Who suffered, and what from. */
  readonly what: string;
  /** Wall ms. The stages are told in ms since then. */
  readonly beganAt: number;
  readonly steadyMs: number;
  readonly faultMs: number;
  readonly healMs: number;
  readonly endMs: number;
  readonly acknowledged: number;
  /** The machine's load average over the last minute of the run, per core. */
  readonly loadPerCore: number;
  /** How often clients were told each. */
  readonly errors: Readonly<Record<string, number>>;
  /** Empty: all is well. */
  readonly problems: readonly string[];
  readonly slices: readonly Slice[];
}

const COLUMNS = [
  ["fault", 17],
  ["what happened", 42],
  ["unavailable", 12],
  ["errors", 7],
  ["p99 before", 11],
  ["during", 10],
  ["after", 8],
  ["verdict", 9],
] as const;
const LEFT = 2;

export function headLine(): string {
  return lineOf(COLUMNS.map(([name]) => name));
}

export function lineFor({ fault, what, unavailableMs, errors, p99Ms, problems }: Outcome): string {
  const told = Object.values(errors).reduce((sum, count) => sum + count, 0);
  const times = [p99Ms.before, p99Ms.during, p99Ms.after].map((ms) => `${ms} ms`);
  const verdict = problems.length === 0 ? "good" : "BAD";
  return lineOf([fault, what, `${unavailableMs} ms`, `${told}`, ...times, verdict]);
}

function lineOf(cells: readonly string[]): string {
  const padded = cells.map((cell, i) => {
    const width = COLUMNS[i]?.[1] ?? 0;
    return i < LEFT ? cell.padEnd(width) : cell.padStart(width);
  });
  return padded.join(" ").trimEnd();
}
