// The shape of an entry in the list of health rules.

import type { ReportFacts } from "../diagnosis/facts/facts.ts";
import type { FindingFields } from "./finding.ts";

/** Pure. It must accept the facts of a report that lacks some files. */
export type Rule = (facts: ReportFacts) => readonly FindingFields[];

/**
 * The facts that a rule needs, which decide where it runs:
 * - "state": a few requests per broker. Every tool.
 * - "deep": logs, or two samples ten seconds apart. Reports, the console and `--deep`.
 * - "report": segment files, Docker or Kubernetes. Only reports.
 */
export type RuleScope = "state" | "deep" | "report";

export interface HealthRule {
  /** The code of its findings. Scripts depend on it. */
  readonly code: string;
  readonly scope: RuleScope;
  /** Its row in the manual. */
  readonly summary: string;
  readonly check: Rule;
  /**
   * The code under which its findings block a migration; otherwise they are warnings there. Set it
   * only if stopping a node is unsafe, since a restart may be the remedy.
   */
  readonly migrationBlocker?: string;
  /** By default, doctor prints a finding under its subject, and fails only on an error. */
  readonly doctor?: { readonly hop?: string; readonly isAlwaysFault?: true };
}
