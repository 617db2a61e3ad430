// topics --alter --replication-factor: adds or removes replicas, and waits until that is done.

import { clusterLabel, readClusterName } from "@odradek/operations/assessment/cluster_name";
import { executeRebalance, readRebalancePlan } from "@odradek/operations/balance/rebalance";
import { Failure } from "../failure.ts";
import { OperationDisplay } from "../operations/operation_display.ts";
import type { TopicsContext } from "./flags.ts";

const INTERRUPTED = 130;

export async function changeReplicationFactor(
  { cluster, flags, terminal }: TopicsContext,
  topics: readonly string[],
): Promise<void> {
  const { replicationFactor = 0, json = false, allowUnknown } = flags;
  if (replicationFactor < 1) {
    throw new Failure(`Invalid replication factor ${replicationFactor}: expected at least 1`);
  }
  if (topics.length === 0) return;
  using display = new OperationDisplay(terminal, { isJson: json });
  const { report } = display;
  const context = { cluster, signal: terminal.interruption(), report };
  try {
    const plan = await readRebalancePlan(context, {
      topics,
      replicationFactor,
      goals: [],
      allowUnknown,
    });
    if (plan.obstacles.length > 0) throw new Failure(plan.obstacles.join("; "));
    for (const message of plan.warnings) report({ type: "warning", message });
    if (plan.steps.length === 0) return;
    const label = clusterLabel(plan.clusterId, await readClusterName(cluster));
    report({ type: "step", message: `Cluster: ${label}` });
    const { moved } = await executeRebalance(context, plan, {});
    if (moved > 0)
      report({ type: "step", message: `Replication factor is now ${replicationFactor}` });
  } catch (error) {
    if (!context.signal.aborted) throw error;
    const message = "Interrupted. Run the same command again to resume.";
    throw new Failure(message, { exitCode: INTERRUPTED });
  }
}
