// What is wrong with a cluster, as its report shows it.

import type { ReportFacts } from "./facts/facts.ts";

export interface ReportFinding {
  /** error: clients are affected now. warning: it soon will be so, or was. */
  readonly severity: "error" | "warning";
  /** `node 2`, `topic orders`. */
  readonly subject: string;
  readonly fault: string;
  /** Wall clock; null: the report does not tell. */
  readonly sinceMs: number | null;
  readonly remedy: string;
  /** Files of the report that tell more. */
  readonly files: readonly string[];
}

/** Pure. */
export type Rule = (facts: ReportFacts) => readonly ReportFinding[];
