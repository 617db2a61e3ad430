// The result of every check: of the health rules, of doctor's connection checks and of a migration.

/**
 * - "error": clients or data are affected now, or the checked step must not proceed.
 * - "warning": a risk, or a past incident.
 * - "unknown": the check could not read what it needs. This never counts as healthy.
 */
export type Severity = "error" | "warning" | "unknown";

export interface Finding {
  /** A stable identifier for scripts, such as `under-replicated`. */
  readonly code: string;
  readonly severity: Severity;
  /** What it is about: `node 2`, `topic orders`, `backups`. */
  readonly subject: string;
  readonly message: string;
  /** Empty if none is known. */
  readonly remedy: string;
  /** If not empty, it matters only for stopping or replacing these nodes. */
  readonly nodes: readonly number[];
  /** When it began, on the wall clock; null if that is unknown. */
  readonly sinceMs: number | null;
  /** The affected topics, if the subject is not one of them. Internal ones come last. */
  readonly topics?: readonly string[];
  /** The files of a report that have the details. */
  readonly files: readonly string[];
}

type Details = "nodes" | "sinceMs" | "files";

/** The arguments of `finding`. */
export type FindingFields = Omit<Finding, "code" | Details> & Partial<Pick<Finding, Details>>;

export function finding(code: string, fields: FindingFields): Finding {
  return { nodes: [], sinceMs: null, files: [], ...fields, code };
}

export function isError({ severity }: Finding): boolean {
  return severity === "error";
}

/** Combines findings that differ only in their nodes. */
export function mergedFindings(findings: readonly Finding[]): Finding[] {
  const groups = Map.groupBy(findings, (one) => `${one.code} ${one.subject} ${one.message}`);
  return [...groups.values()].map((same) => ({
    ...(same[0] as Finding),
    nodes: [...new Set(same.flatMap(({ nodes }) => nodes))],
  }));
}

export function errorsFirst(findings: readonly Finding[]): Finding[] {
  return findings.toSorted((a, b) => Number(isError(b)) - Number(isError(a)));
}

/** The released JSON of reports, the console and `tiered status`, which has two severities. */
export function reportJson({ code, severity, subject, message, sinceMs, remedy, files }: Finding) {
  const fault = severity === "unknown" ? `not checked: ${message}` : message;
  const level: "error" | "warning" = severity === "error" ? "error" : "warning";
  return { code, severity: level, subject, fault, sinceMs, remedy, files };
}
