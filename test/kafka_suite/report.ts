// Counts the results by area and reason, and lists those that need attention.

import { table } from "../../scripts/docs/table.ts";
import { type Exception, mismatches, type Verdict, verdictOf } from "./exceptions.ts";
import { type Batch, namesOf } from "./plan.ts";
import type { Results, TestResult } from "./results.ts";

/** From best to worst. */
const COLUMNS: readonly (readonly [Verdict, string])[] = [
  ["passed", "passed"],
  ["retried", "passed on a retry"],
  ["wording", "wording only"],
  ["fails-on-kafka", "fails on Kafka too"],
  ["deliberate", "deliberate difference"],
  ["internals", "not applicable"],
  ["unexplained", "unexplained"],
];

export const COUNT_TITLES: readonly string[] = COLUMNS.map(([, title]) => title);

export interface Report {
  /** The number of tests for each of `COUNT_TITLES`. */
  readonly totals: readonly number[];
  /** The same by area, as a Markdown table. */
  readonly counts: string;
  /** The commit, and how many results are from new and from reused processes. */
  readonly builds: readonly string[];
  /** Each one fails the task. */
  readonly problems: readonly string[];
  /** Unexplained failures that a later attempt has replaced. */
  readonly earlierFailures: readonly string[];
}

export function reportOn(
  batches: readonly Batch[],
  results: Results,
  exceptions: readonly Exception[],
): Report {
  const areas = new Map<string, Verdict[]>();
  const problems: string[] = [];
  const earlierFailures: string[] = [];
  for (const batch of batches.toSorted((a, b) => a.area.localeCompare(b.area))) {
    for (const name of namesOf(batch)) {
      const listed = exceptions.filter((entry) => entry.name === name);
      const tests = results.testsOf(name);
      const replaced = results
        .attemptsOf(name)
        .flatMap((attempt) => attempt.tests)
        .filter((test) => test.outcome === "failed" && !tests.includes(test))
        .filter((test) => verdictOf(test, listed) === "unexplained");
      const verdicts = verdictsOf(tests, listed, replaced);
      areas.set(batch.area, [...(areas.get(batch.area) ?? []), ...verdicts]);
      problems.push(...mismatches(tests, listed).map((problem) => `${name} ${problem}`));
      earlierFailures.push(...replaced.map(({ detail }) => `${name}: ${detail}`));
    }
  }
  return {
    totals: countsOf([...areas.values()].flat()),
    counts: countTable(areas),
    builds: buildsOf(batches, results),
    problems,
    earlierFailures,
  };
}

/** A variant that ran in both layouts counts once, with its worse verdict. */
function verdictsOf(
  tests: readonly TestResult[],
  listed: readonly Exception[],
  earlierFailures: readonly TestResult[],
): Verdict[] {
  return [...Map.groupBy(tests, ({ variant }) => variant)].map(([variant, layouts]) => {
    const verdicts = layouts.map((test) => verdictOf(test, listed));
    if (earlierFailures.some((test) => [variant, ""].includes(test.variant)))
      verdicts.push("retried");
    return COLUMNS.findLast(([column]) => verdicts.includes(column))?.[0] ?? "excluded";
  });
}

function countTable(areas: ReadonlyMap<string, readonly Verdict[]>): string {
  const total = ["total", [...areas.values()].flat()] as const;
  const rows = [...areas, total].map(([area, all]) => [area, ...countsOf(all).map(String)]);
  return table(["area", ...COUNT_TITLES], rows);
}

function countsOf(verdicts: readonly Verdict[]): number[] {
  return COLUMNS.map(([column]) => verdicts.filter((verdict) => verdict === column).length);
}

function buildsOf(batches: readonly Batch[], results: Results): string[] {
  const attempts = batches
    .flatMap(namesOf)
    .flatMap((name) =>
      results.attemptsOf(name).filter((one) => one === results.latest(name, one.layout)),
    );
  const builds = Map.groupBy(
    attempts,
    ({ commit, reusesProcesses }) => `${commit} in ${reusesProcesses ? "reused" : "new"} processes`,
  );
  return [...builds].map(([build, { length }]) => `Method runs at ${build}: ${length}`);
}
