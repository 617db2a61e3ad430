// The result of a suite.

import { NEEDS_PREFIX } from "@odradek/base/testing/requirements";

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  /** What they need is not on this machine. */
  readonly skipped: number;
}

export interface Outcome extends Counts {
  readonly path: string;
  readonly output: string;
  readonly ms: number;
  /** Includes its child processes. */
  readonly cpuMs: number;
}

/** The requirements that CI cannot install, because they depend on its user or its kernel. */
const OPTIONAL_IN_CI = [
  "a user other than root",
  "root",
  "root and loop devices",
  "network namespaces",
  "ext4 for temporary files",
];

/** A suite that hangs is a failed one. */
export const SUITE_MS_MAX = 1_200_000;

/** A shared process writes it to both its streams after each suite. No suite writes a NUL. */
export const SUITE_ENDED = "\0suite ended\n";

/** In place of a path: a shared process has run its last suite. */
export const NO_MORE = "";

/** From the summary that uvu prints; a check counts as one. */
export function count(path: string, output: string, code: number | null): Counts {
  if (path.startsWith("scripts/checks/") && !path.endsWith("_test.ts")) {
    return { passed: code === 0 ? 1 : 0, failed: code === 0 ? 0 : 1, skipped: 0 };
  }
  const total = Number(/Total:\s+(\d+)/.exec(output)?.[1] ?? 0);
  const passed = Number(/Passed:\s+(\d+)/.exec(output)?.[1] ?? 0);
  const skipped = Number(/Skipped:\s+(\d+)/.exec(output)?.[1] ?? 0);
  // The total is of those that were run.
  const failed = total - passed;
  // A suite that died, or in which there is nothing, has failed, whatever it printed.
  const died = code !== 0 || total + skipped === 0;
  return { passed, failed: died ? Math.max(failed, 1) : failed, skipped };
}

/** One line per missing requirement, with the number of tests that were skipped for it. */
export function skipSummary(outputs: readonly string[]): string[] {
  return [...Map.groupBy(outputs.flatMap(missingRequirements), (name) => name)].map(
    ([requirement, { length }]) => `  ${length} for lack of ${requirement}`,
  );
}

/** Counts the skipped tests that CI must run, including those that name no requirement. */
export function unexpectedSkips({ skipped, output }: Pick<Outcome, "skipped" | "output">): number {
  const accepted = missingRequirements(output).filter((name) => OPTIONAL_IN_CI.includes(name));
  return Math.max(0, skipped - accepted.length);
}

function missingRequirements(output: string): string[] {
  const lines = output.split("\n").filter((line) => line.startsWith(NEEDS_PREFIX));
  return lines.map((line) => line.slice(NEEDS_PREFIX.length));
}
