// The operation behind `odradek balance`: reads the cluster, plans, and executes the plan.

import { type TopicPartition, unlessAborted } from "@odradek/base";
import type { DirectoryMove } from "@odradek/metadata/balancing/types";
import { permissionObstacles } from "../assessment/permissions.ts";
import { NO_ACTIVE_CONTROLLER } from "../health/can_stop.ts";
import {
  type OperationContext,
  type OperationPlan,
  type PreviewOptions,
  withMissingPermissions,
} from "../operation.ts";
import { readSnapshot } from "../snapshot/read.ts";
import { liveBrokerIds, overridableUnknown, partitionName } from "../snapshot/snapshot.ts";
import { withUnknown } from "../snapshot/unknown.ts";
import { counted } from "../texts.ts";
import { measureTraffic } from "../traffic/measure.ts";
import {
  cancelDirectoryMoves,
  executeDirectoryMoves,
  preferDirectories,
  setDirectoryThrottle,
} from "./directories.ts";
import { cancelMoves, executeMoves, type ExecuteMovesOptions } from "./execute.ts";
import {
  directoryMovesInFlight,
  directoryThrottleSteps,
  movePermissions,
  planRebalance,
  type RebalanceOptions,
  type RebalancePlan,
} from "./plan.ts";
import { electPreferred } from "./requests.ts";
import { readDirectoryThrottles, Throttles } from "./throttles.ts";

export async function readRebalancePlan(
  { cluster, signal }: OperationContext,
  options: RebalanceOptions & PreviewOptions,
): Promise<RebalancePlan> {
  const { isThrottled } = await unlessAborted(Throttles.read(cluster, options.topics), signal);
  const hasTraffic = options.goals?.includes("traffic") ?? true;
  const busy = hasTraffic ? (await measureTraffic(cluster, { signal })).partitions : [];
  const rates = new Map(busy.map((one) => [partitionName(one), one.bytesInRate ?? 0]));
  const snapshot = await readSnapshot(cluster, { signal });
  if (snapshot.quorum === null) return planRebalance(snapshot, options);
  const directoryThrottles = await readDirectoryThrottles(cluster, liveBrokerIds(snapshot));
  const plan = planRebalance(snapshot, { ...options, rates, isThrottled, directoryThrottles });
  if (plan.steps.length === 0) return plan;
  const topics = options.topics && new Set(options.topics);
  const selected = snapshot.partitions.filter(({ topic }) => topics?.has(topic) ?? true);
  const missing = await permissionObstacles(cluster, movePermissions(plan.moves, selected));
  return withMissingPermissions(plan, missing, options);
}

export async function executeRebalance(
  context: OperationContext,
  plan: RebalancePlan,
  options: ExecuteMovesOptions,
): Promise<{ readonly moved: number; readonly movedBetweenDirectories: number }> {
  const { cluster, signal } = context;
  await unlessAborted(electPreferred(cluster, plan.elections), signal);
  await unlessAborted(preferDirectories(cluster, plan.directoryMoves), signal);
  const { moved } = await executeMoves(context, plan.moves, { ...options, topics: plan.topics });
  const movedBetweenDirectories = await executeDirectoryMoves(
    context,
    plan.directoryMoves,
    options,
  );
  await setDirectoryThrottle(cluster, plan.directoryThrottles, 0);
  return { moved, movedBetweenDirectories };
}

export interface CancelPlan extends OperationPlan {
  readonly directoryMoves: readonly DirectoryMove[];
  readonly directoryThrottles: readonly number[];
}

export async function readCancelPlan({ cluster, signal }: OperationContext): Promise<CancelPlan> {
  const snapshot = await readSnapshot(cluster, { signal });
  const directoryMoves = directoryMovesInFlight(snapshot);
  const common = { clusterId: snapshot.clusterId, warnings: [], directoryMoves };
  if (snapshot.quorum === null) {
    return { ...common, steps: [], obstacles: [NO_ACTIVE_CONTROLLER], directoryThrottles: [] };
  }
  const directoryThrottles = await readDirectoryThrottles(cluster, liveBrokerIds(snapshot));
  const steps: string[] = [];
  const add = (what: string, some: readonly TopicPartition[]): void => {
    if (some.length > 0) steps.push(`Cancel ${counted(what, some.map(partitionName))}`);
  };
  add("reassignment", await cluster.admin.listReassignments("all"));
  add("log directory move", directoryMoves);
  if ((await Throttles.read(cluster)).isInherited) steps.push("Remove the replication throttles");
  steps.push(...directoryThrottleSteps(directoryThrottles));
  const plan = { ...common, steps, obstacles: [], directoryThrottles };
  return withUnknown(plan, overridableUnknown(snapshot), { allowUnknown: true });
}

export async function executeCancel(
  context: OperationContext,
  { directoryMoves, directoryThrottles }: CancelPlan,
): Promise<{ readonly cancelled: number }> {
  await cancelDirectoryMoves(context.cluster, directoryMoves);
  await setDirectoryThrottle(context.cluster, directoryThrottles, 0);
  const { cancelled } = await cancelMoves(context, "all");
  return { cancelled: cancelled + directoryMoves.length };
}
