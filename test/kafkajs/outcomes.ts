// What became of the specs with a client, as a table, and beside what kafkajs passes.

export type Status = "passed" | "failed" | "skipped";

export interface SpecOutcome {
  readonly status: Status;
  /** The error message of a failed spec. */
  readonly message?: string;
}

/** By file and, within it, by the spec's name. */
export type Outcomes = Readonly<Record<string, Readonly<Record<string, SpecOutcome>>>>;

export interface Failure {
  readonly file: string;
  readonly spec: string;
  readonly message: string;
}

/** Stands for all specs of a file that cannot be loaded. */
const WHOLE_FILE = "(the whole file)";

/** The part of jest's report that is read here. */
export interface JestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[] | null;
    }[];
  }[];
}

/** `nameOf` makes the name of a file from its path. */
export function outcomesOf(report: JestReport, nameOf: (path: string) => string): Outcomes {
  const files: Record<string, Record<string, SpecOutcome>> = {};
  for (const { name, message, assertionResults } of report.testResults) {
    const specs: Record<string, SpecOutcome> = {};
    for (const { fullName, status, failureMessages } of assertionResults) {
      // Specs that a loop declares may have the same name.
      let spec = fullName;
      for (let i = 2; spec in specs; i++) spec = `${fullName} (${i})`;
      if (status === "passed") specs[spec] = { status };
      else if (status !== "failed") specs[spec] = { status: "skipped" };
      else specs[spec] = { status, message: failureMessages?.join("\n") ?? "" };
    }
    if (assertionResults.length === 0) specs[WHOLE_FILE] = { status: "failed", message };
    files[nameOf(name)] = specs;
  }
  return files;
}

export function count(outcomes: Outcomes, status: Status): number {
  return Object.values(outcomes)
    .flatMap((specs) => Object.values(specs))
    .filter((spec) => spec.status === status).length;
}

const COLUMNS: readonly Status[] = ["passed", "failed", "skipped"];

export function table(outcomes: Outcomes): string {
  const rows = Object.keys(outcomes)
    .sort()
    .map((file) => [file, ...COLUMNS.map((status) => count(pick(outcomes, file), status))]);
  const all = [["", ...COLUMNS], ...rows, ["all", ...COLUMNS.map((one) => count(outcomes, one))]];
  const widths = ["", ...COLUMNS].map((_, i) => Math.max(...all.map((row) => `${row[i]}`.length)));
  return all
    .map((row) =>
      row
        .map((cell, i) => (i === 0 ? `${cell}`.padEnd(widths[i] ?? 0) : `${cell}`.padStart(9)))
        .join(""),
    )
    .join("\n");
}

function pick(outcomes: Outcomes, file: string): Outcomes {
  return { [file]: outcomes[file] ?? {} };
}

export function failures(outcomes: Outcomes): readonly Failure[] {
  return Object.entries(outcomes).flatMap(([file, specs]) =>
    Object.entries(specs).flatMap(([spec, { message }]) =>
      message === undefined ? [] : [{ file, spec, message }],
    ),
  );
}

/** Names of specs by file. */
export type Passed = Readonly<Record<string, readonly string[]>>;

/** With what passed before: a spec that fails now and then counts as one that passes. */
export function withPassed(before: Passed, outcomes: Outcomes): Passed {
  const passed: Record<string, readonly string[]> = { ...before };
  for (const [file, specs] of Object.entries(outcomes)) {
    const now = Object.keys(specs).filter((spec) => specs[spec]?.status === "passed");
    passed[file] = [...new Set([...(before[file] ?? []), ...now])];
  }
  return passed;
}

/** What other clients are not to do as kafkajs does. */
const DIFFERENT: readonly { readonly spec: RegExp; readonly why: string }[] = [
  { spec: /compression not configured/, why: "snappy, LZ4 and zstd are there without a package" },
  { spec: /^Producer .*request queue size/, why: "calls of the same moment share a request" },
];

/** Why a spec does not count; undefined: it does. */
export function whyDifferent({ spec }: Failure): string | undefined {
  return DIFFERENT.find((one) => one.spec.test(spec))?.why;
}

/** What passed there and fails here, in the files that ran here. */
export function missing(passed: Passed, outcomes: Outcomes): readonly Failure[] {
  return Object.entries(outcomes).flatMap(([file, specs]) =>
    (passed[file] ?? []).flatMap((spec) => {
      const here = specs[spec] ?? specs[WHOLE_FILE];
      if (here?.status === "passed") return [];
      return [{ file, spec, message: here?.message ?? "did not run" }];
    }),
  );
}
