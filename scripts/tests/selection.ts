// Divides the suites between `npm test` and `npm run test:full`, by a line in their head comments.

import type { Source } from "../checks/sources.ts";

/** The duration is optional. It makes a long suite start early, to keep all cores busy. */
const SLOW_MARKER = /^(?:\/\/.*\n)*?\/\/ Runs in test:full(?:, for about (\d+) s)?\.\n/;
const LOAD_MARKER = /^(?:\/\/.*\n)*?\/\/ Runs alone, as a load test\.\n/;
const NIGHTLY_MARKER = /^(?:\/\/.*\n)*?\/\/ Runs nightly\.\n/;
const FLAGS = { slow: "--slow", noNightly: "--no-nightly" };

export interface Selection {
  /** Selects the slow suites instead of the others. */
  readonly isSlow: boolean;
  /** Omits the load tests and the suites that are marked as nightly. */
  readonly omitsNightly: boolean;
  /** If there are any, they select the suites whose path contains one of them, slow or not. */
  readonly patterns: readonly string[];
}

export function parseSelection(args: readonly string[]): Selection {
  return {
    isSlow: args.includes(FLAGS.slow),
    omitsNightly: args.includes(FLAGS.noNightly),
    patterns: args.filter((arg) => !Object.values(FLAGS).includes(arg)),
  };
}

/** A load test saturates two cores. Beside other suites, its nodes would miss their heartbeats. */
export function isLoadTest({ text }: Source): boolean {
  return LOAD_MARKER.test(text);
}

/** Returns the longest suites first: by stated duration, then `test/` before `packages/`. */
export function selectSuites(suites: readonly Source[], selection: Selection): string[] {
  const { isSlow, omitsNightly, patterns } = selection;
  const seconds = ({ text }: Source): number => Number(SLOW_MARKER.exec(text)?.[1] ?? 0);
  return suites
    .filter(({ path, text }) =>
      patterns.length > 0
        ? patterns.some((pattern) => path.includes(pattern))
        : SLOW_MARKER.test(text) === isSlow,
    )
    .filter((one) => !(omitsNightly && (isLoadTest(one) || NIGHTLY_MARKER.test(one.text))))
    .sort((a, b) => seconds(b) - seconds(a) || b.path.localeCompare(a.path))
    .map(({ path }) => path);
}
