// Divides the suites between `npm test` and `npm run test:full`, by a line in their head comments.

import type { Source } from "../checks/sources.ts";

/** The duration is optional. It makes a long suite start early, to keep all cores busy. */
const SLOW_MARKER = /^(?:\/\/.*\n)*?\/\/ Runs in test:full(?:, for about (\d+) s)?\.\n/;

export interface Selection {
  /** Selects the slow suites instead of the others. */
  readonly isSlow: boolean;
  /** If there are any, they select the suites whose path contains one of them, slow or not. */
  readonly patterns: readonly string[];
}

export function parseSelection(args: readonly string[]): Selection {
  return { isSlow: args.includes("--slow"), patterns: args.filter((arg) => arg !== "--slow") };
}

/** Returns the longest suites first: by stated duration, then `test/` before `packages/`. */
export function selectSuites(suites: readonly Source[], { isSlow, patterns }: Selection): string[] {
  const seconds = ({ text }: Source): number => Number(SLOW_MARKER.exec(text)?.[1] ?? 0);
  return suites
    .filter(({ path, text }) =>
      patterns.length > 0
        ? patterns.some((pattern) => path.includes(pattern))
        : SLOW_MARKER.test(text) === isSlow,
    )
    .sort((a, b) => seconds(b) - seconds(a) || b.path.localeCompare(a.path))
    .map(({ path }) => path);
}
