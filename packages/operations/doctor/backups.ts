// Reports backups that are overdue or failing.

import type { Cluster } from "@odradek/client";
import { ifAvailable } from "../assessment/reads.ts";
import { describeBackups, hasBackupsEnabled } from "../backup/backups.ts";
import { backupHealth } from "../backup/health.ts";
import { readAccess } from "../snapshot/access.ts";
import { type Finding, notChecked, well } from "./findings.ts";
import type { Way } from "./way.ts";

const HOP = "backups";

/** Empty without DescribeConfigs on the cluster, or if no reachable broker has backups enabled. */
export async function backupFindings(cluster: Cluster, { nodes }: Way): Promise<Finding[]> {
  const reached = nodes.filter(
    ({ node, visit }) => !node.isFenced && !visit.deadEnd && visit.isMeant,
  );
  if (reached.length === 0) return [];
  const may = await ifAvailable(cluster, readAccess(cluster));
  if (!may?.("DescribeConfigs")) return [];
  const reads = reached.map(({ node }) =>
    ifAvailable(cluster, hasBackupsEnabled(cluster, node.id)),
  );
  if (!(await Promise.all(reads)).includes(true)) return [];
  const status = await ifAvailable(cluster, describeBackups(cluster));
  if (status === undefined) return [notChecked(HOP, "the backup coordinator does not respond")];
  const { state, summary, problem } = backupHealth(status, cluster.clock.now());
  if (state === "ok") return [well(HOP)];
  if (state === "none" && problem === undefined) {
    return [{ hop: HOP, fault: null, warning: summary, remedy: "run odradek backup create" }];
  }
  const fault = problem === undefined ? summary : `${summary}. ${problem}`;
  return [{ hop: HOP, fault, remedy: "odradek backup list shows the points and the progress" }];
}
