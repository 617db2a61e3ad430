// Tiered partitions whose uploads are halted, failing or far behind.

import {
  type TieredPartitionReport,
  tieredPartitions,
  tieringProblems,
} from "../tiered/problems.ts";
import type { ReportFinding, Rule } from "./finding.ts";

export const TIERING_SUBJECT = "tiered storage";

export const stuckUploads: Rule = ({ logDirs }) => tieringFindings(tieredPartitions(logDirs));

/** Other rules report partitions without a leader. */
export function tieringFindings(partitions: readonly TieredPartitionReport[]): ReportFinding[] {
  const led = partitions.filter(({ isLeader }) => isLeader);
  return [...Map.groupBy(led, ({ state }) => state)].flatMap(([state, some]) =>
    tieringProblems(some).map((problem) => ({
      severity: state === "lagging" ? "warning" : "error",
      subject: TIERING_SUBJECT,
      ...problem,
      sinceMs: null,
      files: [...new Set(some.map(({ broker }) => `topics/log-dirs-${broker}.json`))],
    })),
  );
}
