// The operation behind `odradek balance`: reads the cluster, plans, and executes the plan.

import { type TopicPartition, unlessAborted } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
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
  planRebalanceInSteps,
  type RebalanceOptions,
  type RebalancePlan,
} from "./plan.ts";
import { electPreferred } from "./requests.ts";
import { readDirectoryThrottles, Throttles } from "./throttles.ts";

const SLICE_MS = 20;

export async function readRebalancePlan(
  context: OperationContext,
  options: RebalanceOptions & PreviewOptions,
): Promise<RebalancePlan> {
  const { cluster, signal, showActivity } = context;
  showActivity?.("reading throttles and measuring traffic");
  const { isThrottled } = await unlessAborted(Throttles.read(cluster, options.topics), signal);
  const hasTraffic = options.goals?.includes("traffic") ?? true;
  const busy = hasTraffic ? (await measureTraffic(cluster, { signal })).partitions : [];
  const rates = new Map(busy.map((one) => [partitionName(one), one.bytesInRate ?? 0]));
  showActivity?.("reading partitions and their sizes");
  const snapshot = await readSnapshot(cluster, { signal });
  if (snapshot.quorum === null) return planRebalance(snapshot, options);
  const directoryThrottles = await readDirectoryThrottles(cluster, liveBrokerIds(snapshot));
  showActivity?.(`planning for ${snapshot.partitions.length} partitions`);
  const steps = planRebalanceInSteps(snapshot, {
    ...options,
    rates,
    isThrottled,
    directoryThrottles,
  });
  const plan = await runInterruptibly(steps, context);
  if (plan.steps.length === 0) return plan;
  const topics = options.topics && new Set(options.topics);
  const selected = snapshot.partitions.filter(({ topic }) => topics?.has(topic) ?? true);
  const missing = await permissionObstacles(cluster, movePermissions(plan.moves, selected));
  return withMissingPermissions(plan, missing, options);
}

/** Lets the thread show progress, notice an interruption, and serve the console's other users. */
async function runInterruptibly<T>(
  steps: Steps<T>,
  { cluster, signal }: OperationContext,
): Promise<T> {
  const { clock } = cluster;
  for (let sliceEndMs = clock.monotonic() + SLICE_MS; ;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (clock.monotonic() < sliceEndMs) continue;
    await new Promise<void>((resolve) => clock.soon(resolve));
    signal.throwIfAborted();
    sliceEndMs = clock.monotonic() + SLICE_MS;
  }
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
