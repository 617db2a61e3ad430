// The operation behind `odradek balance`: reads the cluster, plans, and executes the plan.

import { unlessAborted } from "@odradek/base";
import type { OperationContext, OperationPlan } from "../operation.ts";
import { readSnapshot } from "../snapshot/read.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { counted } from "../texts.ts";
import { executeMoves, type ExecuteMovesOptions } from "./execute.ts";
import { planRebalance, type RebalanceOptions, type RebalancePlan } from "./plan.ts";
import { electPreferred } from "./requests.ts";
import { Throttles } from "./throttles.ts";

export async function readRebalancePlan(
  { cluster, signal }: OperationContext,
  options: RebalanceOptions,
): Promise<RebalancePlan> {
  const { isInherited: isThrottled } = await unlessAborted(Throttles.read(cluster), signal);
  return planRebalance(await readSnapshot(cluster, { signal }), { ...options, isThrottled });
}

export async function executeRebalance(
  context: OperationContext,
  plan: RebalancePlan,
  options: ExecuteMovesOptions,
): Promise<{ readonly moved: number }> {
  await unlessAborted(electPreferred(context.cluster, plan.elections), context.signal);
  return await executeMoves(context, plan.moves, options);
}

/** What `cancelMoves` would do for all partitions. */
export async function readCancelPlan({ cluster }: OperationContext): Promise<OperationPlan> {
  const names = (await cluster.admin.listReassignments("all")).map(partitionName);
  const steps =
    names.length > 0 ? [`Cancel the reassignment of ${counted("partition", names)}`] : [];
  if ((await Throttles.read(cluster)).isInherited) steps.push("Remove the replication throttles");
  return { steps, warnings: [], obstacles: [] };
}
