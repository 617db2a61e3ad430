// The list of tests that do not pass, and the comparison of results with it.

import { readRows } from "./plan.ts";
import type { Outcome, TestResult } from "./results.ts";

/** The outcomes that each reason explains. */
const REASONS = {
  // The harness cannot intercept every use of an internal, so some of these tests fail.
  internals: ["skipped", "failed"],
  wording: ["wording"],
  "fails-on-kafka": ["failed"],
  deliberate: ["failed"],
} as const;

export type Reason = keyof typeof REASONS;

export interface Exception {
  /** `Class#method` */
  readonly name: string;
  /** From `Class#method[variant]`. Undefined: the entry applies to every variant. */
  readonly variant: string | undefined;
  readonly reason: Reason;
  /**
   * A part of the result's detail, so that an entry does not cover another failure. For `wording`
   * it is the whole detail, with Odradek's messages; `{id}` matches a generated id or a number.
   */
  readonly symptom: string;
  readonly explanation: string;
}

export const EXCEPTIONS: readonly Exception[] = readRows("exceptions.tsv").map(
  ([test = "", reason = "", symptom = "", explanation = ""]) => {
    const [name = "", variant] = test.split(/[[\]]/);
    if (reason in REASONS) return { name, variant, reason: reason as Reason, symptom, explanation };
    throw new Error(
      `Invalid reason "${reason}" for ${name}: expected ${Object.keys(REASONS).join(", ")}`,
    );
  },
);

export type Verdict = Reason | "passed" | "retried" | "excluded" | "unexplained";

function covers({ variant }: Exception, test: TestResult): boolean {
  return variant === undefined || variant === test.variant;
}

function explains({ reason, symptom }: Exception, { outcome, detail }: TestResult): boolean {
  const outcomes: readonly Outcome[] = REASONS[reason];
  // A failure leaves the applicable tests only if the entry names the line that reads the internal.
  if (reason === "internals" && outcome === "failed" && !/^\w+\.\w+:\d+/.test(symptom))
    return false;
  if (!outcomes.includes(outcome)) return false;
  return reason === "wording" ? isExpectedText(symptom, detail) : detail.includes(symptom);
}

function isExpectedText(expected: string, actual: string): boolean {
  const literals = expected.split("{id}").map((part) => part.replace(/\W/g, "\\$&"));
  return new RegExp(`^${literals.join("[\\w-]+")}$`).test(actual);
}

/** `listed` has the entries of the test's method. */
export function verdictOf(test: TestResult, listed: readonly Exception[]): Verdict {
  if (test.outcome === "passed" || test.outcome === "excluded") return test.outcome;
  return (
    listed.find((entry) => covers(entry, test) && explains(entry, test))?.reason ?? "unexplained"
  );
}

/** The entries of these classes whose method does not exist. `names` has all of their methods. */
export function unknownEntries(names: readonly string[]): string[] {
  const classes = new Set(names.map((name) => name.split("#")[0]));
  return EXCEPTIONS.filter(
    ({ name }) => classes.has(name.split("#")[0]) && !names.includes(name),
  ).map(({ name }) => `${name} is in exceptions.tsv, but does not exist`);
}

/** Where the results of one method differ from its entries. */
export function mismatches(tests: readonly TestResult[], listed: readonly Exception[]): string[] {
  if (tests.length === 0) return ["has not run"];
  const unexplained = tests.filter((test) => verdictOf(test, listed) === "unexplained");
  if (unexplained.length > 0) {
    return unexplained.map(({ outcome, detail, log }) => `${outcome}: ${detail}\n  ${log}`.trim());
  }
  return listed
    .filter((entry) => {
      const variants = Map.groupBy(
        tests.filter((test) => covers(entry, test)),
        ({ variant }) => variant,
      );
      return [...variants.values()].some(
        (layouts) => !layouts.some((test) => explains(entry, test)),
      );
    })
    .map(({ reason }) => `is listed as "${reason}", but passed: remove it from exceptions.tsv`);
}
