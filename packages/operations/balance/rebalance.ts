// The operation behind `odradek balance`: reads the cluster, plans, and executes the plan.

import { type TopicPartition, unlessAborted } from "@odradek/base";
import type { DirectoryMove } from "@odradek/metadata/balancing/types";
import type { OperationContext, OperationPlan } from "../operation.ts";
import { readSnapshot } from "../snapshot/read.ts";
import { partitionName } from "../snapshot/snapshot.ts";
import { counted } from "../texts.ts";
import { measureTraffic } from "../traffic/measure.ts";
import { cancelDirectoryMoves, executeDirectoryMoves, preferDirectories } from "./directories.ts";
import { cancelMoves, executeMoves, type ExecuteMovesOptions } from "./execute.ts";
import {
  directoryMovesInFlight,
  planRebalance,
  type RebalanceOptions,
  type RebalancePlan,
} from "./plan.ts";
import { electPreferred } from "./requests.ts";
import { Throttles } from "./throttles.ts";

export async function readRebalancePlan(
  { cluster, signal }: OperationContext,
  options: RebalanceOptions,
): Promise<RebalancePlan> {
  const { isInherited: isThrottled } = await unlessAborted(Throttles.read(cluster), signal);
  const hasTraffic = options.goals?.includes("traffic") ?? true;
  const busy = hasTraffic ? (await measureTraffic(cluster, { signal })).partitions : [];
  const rates = new Map(busy.map((one) => [partitionName(one), one.bytesInRate ?? 0]));
  const snapshot = await readSnapshot(cluster, { signal });
  return planRebalance(snapshot, { ...options, rates, isThrottled });
}

export async function executeRebalance(
  context: OperationContext,
  plan: RebalancePlan,
  options: ExecuteMovesOptions,
): Promise<{ readonly moved: number; readonly movedBetweenDirectories: number }> {
  const { cluster, signal } = context;
  await unlessAborted(electPreferred(cluster, plan.elections), signal);
  await unlessAborted(preferDirectories(cluster, plan.directoryMoves), signal);
  const { moved } = await executeMoves(context, plan.moves, options);
  const movedBetweenDirectories = await executeDirectoryMoves(
    context,
    plan.directoryMoves,
    options,
  );
  return { moved, movedBetweenDirectories };
}

export interface CancelPlan extends OperationPlan {
  readonly directoryMoves: readonly DirectoryMove[];
}

export async function readCancelPlan({ cluster, signal }: OperationContext): Promise<CancelPlan> {
  const directoryMoves = directoryMovesInFlight(await readSnapshot(cluster, { signal }));
  const steps: string[] = [];
  const add = (what: string, some: readonly TopicPartition[]): void => {
    if (some.length > 0) steps.push(`Cancel ${counted(what, some.map(partitionName))}`);
  };
  add("reassignment", await cluster.admin.listReassignments("all"));
  add("log directory move", directoryMoves);
  if ((await Throttles.read(cluster)).isInherited) steps.push("Remove the replication throttles");
  return { steps, warnings: [], obstacles: [], directoryMoves };
}

export async function executeCancel(
  context: OperationContext,
  { directoryMoves }: CancelPlan,
): Promise<{ readonly cancelled: number }> {
  await cancelDirectoryMoves(context.cluster, directoryMoves);
  const { cancelled } = await cancelMoves(context, "all");
  return { cancelled: cancelled + directoryMoves.length };
}
