// Metrics of the audit file. They are 0 on a node without one.

import { counter, type Family, gauge } from "../family.ts";

export interface AuditFileStatus {
  readonly written: number;
  readonly dropped: number;
  readonly isFailing: boolean;
}

export function auditFamilies(status: AuditFileStatus | undefined): Family[] {
  const { written = 0, dropped = 0, isFailing = false } = status ?? {};
  return [
    counter("odradek_audit_events_written_total", "Events written to the audit file.", written),
    counter(
      "odradek_audit_events_dropped_total",
      "Events that the audit file lacks because its queue was full.",
      dropped,
    ),
    gauge(
      "odradek_audit_file_failing",
      "1 while writes to the audit file fail or hang.",
      Number(isFailing),
    ),
  ];
}
