// Assesses the changes of the commands that mirror Kafka's tools. These print no plan, so the
// assessment goes to standard error.

import type { Cluster } from "@odradek/client";
import {
  judgeConsequences,
  type OverrideOptions,
  type ProposedChange,
} from "@odradek/operations/assessment/change";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";

export const ALLOW_LOCKOUT = [
  "--allow-lockout",
  "proceed even if you, a super user or the nodes lose access",
] as const;

export const ALLOW_DATA_LOSS = [
  "--allow-data-loss",
  "proceed even if a reset expires records, or a queue or an unprotected internal topic breaks",
] as const;

interface AssessedContext {
  readonly cluster: Cluster;
  readonly flags: OverrideOptions;
  readonly terminal: Terminal;
}

/** Shows the assessment and then calls `perform`, unless the flags lack a required override. */
export async function performAssessed<Result>(
  { cluster, flags, terminal }: AssessedContext,
  change: ProposedChange,
  perform: () => Promise<Result>,
): Promise<Result> {
  const { assessChange } = await import("@odradek/operations/assessment/assess");
  const assessment = await assessChange(cluster, change, { isPreview: false });
  const { warnings, obstacles } = judgeConsequences(assessment.consequences, flags);
  for (const obstacle of obstacles) terminal.remark(`Error: ${obstacle}`, "bad");
  if (obstacles.length > 0) {
    const names = await import("@odradek/operations/assessment/cluster_name");
    const label = names.clusterLabel(assessment.clusterId, await names.readClusterName(cluster));
    throw new Failure(`Nothing was changed in cluster ${label}.`);
  }
  for (const warning of [...warnings, ...assessment.unknown.map(({ message }) => message)]) {
    terminal.remark(`Warning: ${warning}`, "warning");
  }
  // The request is sent despite a missing permission, so that the broker's error is the result.
  return await perform().catch((error: unknown) => {
    for (const line of assessment.missingPermissions) terminal.notice(line);
    throw error;
  });
}
