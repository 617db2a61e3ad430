// Reports tiered partitions whose uploads are stuck, or whose remote segments may be unreadable.

import type { Cluster } from "@odradek/client";
import { ifAvailable } from "../assessment/reads.ts";
import { readAccess } from "../snapshot/access.ts";
import { tieringProblems } from "../tiered/problems.ts";
import { readTieredStatus } from "../tiered/status.ts";
import { type Finding, notChecked, well } from "./findings.ts";
import type { Way } from "./way.ts";

const HOP = "tiered storage";

/** Empty if the brokers report no tiered partition. */
export async function tieredStorageFindings(cluster: Cluster, { nodes }: Way): Promise<Finding[]> {
  const skipped = nodes
    .filter(({ visit }) => visit.deadEnd || !visit.isMeant)
    .map(({ node }) => node.id);
  if (skipped.length === nodes.length) return [];
  const may = await ifAvailable(cluster, readAccess(cluster));
  if (may === undefined) return [notChecked(HOP, "cannot read this user's permissions")];
  if (!may("Describe")) return [notChecked(HOP, "this user lacks Describe on the cluster")];
  const { partitions, unknown } = await readTieredStatus(cluster, { skipped });
  if (partitions.length === 0) return [];
  const problems = tieringProblems(partitions);
  if (problems.length > 0) return problems.map((problem) => ({ hop: HOP, ...problem }));
  return [unknown[0] === undefined ? well(HOP) : notChecked(HOP, unknown[0].message)];
}
