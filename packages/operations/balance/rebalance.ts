// The operation behind `odradek balance`: reads the cluster, plans, and executes the plan.

import { hash } from "node:crypto";
import { type TopicPartition, unlessAborted } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { Cluster } from "@odradek/client";
import type { DirectoryMove } from "@odradek/metadata/balancing/types";
import { permissionObstacles } from "../assessment/permissions.ts";
import { type Assumptions, type PlanChecks, readTopicIds } from "../assumptions.ts";
import { NO_ACTIVE_CONTROLLER } from "../health/can_stop.ts";
import {
  endIntents,
  hasSubject,
  type IntentSubject,
  intentAssumptions,
  intentName,
  type RecordedIntent,
  readIntents,
  withIntent,
} from "../intent.ts";
import {
  type OperationContext,
  type OperationPlan,
  type PreviewOptions,
  waitUntil,
  withMissingPermissions,
} from "../operation.ts";
import { readSnapshot } from "../snapshot/read.ts";
import {
  type ClusterSnapshot,
  liveBrokerIds,
  overridableUnknown,
  partitionName,
  targetReplicas,
} from "../snapshot/snapshot.ts";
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
  balanceInputOf,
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
/** A cancelled run needs one poll to undo its last moves. */
const CANCEL_TIMEOUT_MS = 15_000;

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
  const planned = await runInterruptibly(steps, context);
  const earlier = (await readIntents(cluster)).filter(hasSubject(subjectOf(planned)));
  const takeovers = new Set(earlier.map((one) => `Take over the unfinished ${intentName(one)}`));
  const plan = { ...planned, steps: [...takeovers, ...planned.steps] };
  if (plan.steps.length === 0) return plan;
  const topics = options.topics && new Set(options.topics);
  const selected = snapshot.partitions.filter(({ topic }) => topics?.has(topic) ?? true);
  const missing = await permissionObstacles(cluster, movePermissions(plan.moves, selected));
  return withMissingPermissions(plan, missing, options);
}

/** The names of many topics would not fit into a config. */
function subjectOf({ topics = [] }: Pick<RebalancePlan, "topics">): IntentSubject {
  const digest = hash("sha256", topics.toSorted().join()).slice(0, 8);
  const target = topics.length > 1 ? `${topics.length} topics (${digest})` : (topics[0] ?? "");
  return { kind: "balance", target };
}

/** What the moves of a plan rely on: the topics that it has seen, and the other runs. */
export async function readBalanceAssumptions(
  cluster: Cluster,
  plan: RebalancePlan,
): Promise<Assumptions> {
  const topicIds = await readTopicIds(
    cluster,
    plan.moves.values().map(({ topic }) => topic),
  );
  const intents = (await readIntents(cluster)).filter(hasSubject(subjectOf(plan)));
  return { ...topicIds, ...intentAssumptions(intents) };
}

/** For a plan that has waited for a confirmation. A run checks each move only at its start. */
export async function recheckRebalance(
  cluster: Cluster,
  plan: RebalancePlan,
  { allowUnknown }: RebalanceOptions,
): Promise<PlanChecks> {
  const snapshot = await readSnapshot(cluster, { withSizes: false });
  const { obstacles } = planRebalance(snapshot, { topics: plan.topics, goals: [], allowUnknown });
  return {
    assumptions: await readBalanceAssumptions(cluster, plan),
    obstacles: [...obstacles, ...outdatedMoves(snapshot, plan)],
  };
}

function outdatedMoves(snapshot: ClusterSnapshot, { moves }: RebalancePlan): string[] {
  const replicas = new Map(
    snapshot.partitions.map((one) => [partitionName(one), targetReplicas(one)]),
  );
  const reassigned = moves.filter(
    (one) => replicas.get(partitionName(one))?.join() !== one.from.join(),
  );
  const receiving = new Set(moves.flatMap(({ from, to }) => to.filter((id) => !from.includes(id))));
  const { brokers } = balanceInputOf({ ...snapshot, partitions: [] });
  const open = new Set(brokers.filter(({ state }) => state === "open").map(({ id }) => id));
  const names = counted("partition", reassigned.map(partitionName));
  return [
    ...(reassigned.length === 0 ? [] : [`The replicas of ${names} are no longer the same`]),
    ...Array.from(
      receiving.difference(open),
      (id) => `Broker ${id} can no longer receive replicas`,
    ),
  ];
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

export interface RebalanceResult {
  readonly moved: number;
  readonly movedBetweenDirectories: number;
}

/** Throws OperationCancelled if another client cancels the run, or takes it over. */
export function executeRebalance(
  context: OperationContext,
  plan: RebalancePlan,
  options: ExecuteMovesOptions,
): Promise<RebalanceResult> {
  const { replicationFactor } = plan;
  const { throttleBytesPerSecond } = options;
  const intent = { ...subjectOf(plan), replicationFactor, throttleBytesPerSecond };
  return withIntent(context, intent, (running) => rebalance(running, plan, options));
}

async function rebalance(
  context: OperationContext,
  plan: RebalancePlan,
  options: ExecuteMovesOptions,
): Promise<RebalanceResult> {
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
  /** The runs that would otherwise start further moves. */
  readonly intents: readonly RecordedIntent[];
}

export async function readCancelPlan({ cluster, signal }: OperationContext): Promise<CancelPlan> {
  const snapshot = await readSnapshot(cluster, { signal });
  const directoryMoves = directoryMovesInFlight(snapshot);
  const common = { clusterId: snapshot.clusterId, warnings: [], directoryMoves, intents: [] };
  if (snapshot.quorum === null) {
    return { ...common, steps: [], obstacles: [NO_ACTIVE_CONTROLLER], directoryThrottles: [] };
  }
  const directoryThrottles = await readDirectoryThrottles(cluster, liveBrokerIds(snapshot));
  const intents = (await readIntents(cluster)).filter(
    ({ kind, target }) =>
      kind === "balance" ||
      snapshot.partitions.some(({ replicas }) => replicas.includes(Number(target))),
  );
  const steps = [...new Set(intents.map((one) => `End the ${intentName(one)}`))];
  const warnings = intents
    .filter(({ kind }) => kind === "decommission")
    .map(({ target }) => `Broker ${target} stays cordoned until you cancel its decommission`);
  const add = (what: string, some: readonly TopicPartition[]): void => {
    if (some.length > 0) steps.push(`Cancel ${counted(what, some.map(partitionName))}`);
  };
  add("reassignment", await cluster.admin.listReassignments("all"));
  add("log directory move", directoryMoves);
  if ((await Throttles.read(cluster)).isInherited) steps.push("Remove the replication throttles");
  steps.push(...directoryThrottleSteps(directoryThrottles));
  const assumptions = intentAssumptions(intents);
  const plan = {
    ...common,
    steps,
    warnings,
    obstacles: [],
    directoryThrottles,
    intents,
    assumptions,
  };
  return withUnknown(plan, overridableUnknown(snapshot), { allowUnknown: true });
}

export async function executeCancel(
  context: OperationContext,
  plan: CancelPlan,
): Promise<{ readonly cancelled: number }> {
  await endIntents(context, plan.intents);
  // The runs have continued since the plan was made.
  const { directoryMoves, directoryThrottles } =
    plan.intents.length === 0 ? plan : await readCancelPlan(context);
  await cancelDirectoryMoves(context.cluster, directoryMoves);
  await setDirectoryThrottle(context.cluster, directoryThrottles, 0);
  const { cancelled } = await cancelMoves(context, "all");
  const isOver = async () => (await context.cluster.admin.listReassignments("all")).length === 0;
  await waitUntil(context, async () => (await isOver()) || undefined, {
    timeoutMs: CANCEL_TIMEOUT_MS,
    timeoutMessage:
      "The moves were cancelled, but another tool has started new ones: stop it first",
  });
  return { cancelled: cancelled + directoryMoves.length };
}
