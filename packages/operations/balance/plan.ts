// Plans the balancing of a cluster, or the draining of a broker, from a snapshot.

import type { TopicPartition } from "@odradek/base";
import { runSteps, type Steps } from "@odradek/base/steps";
import { fillLimitOf } from "@odradek/metadata/balancing/layout";
import { planBalance, planBalanceInSteps } from "@odradek/metadata/balancing/plan";
import {
  type BalanceInput,
  type BalanceOptions,
  type BalancePlan,
  type BrokerAvailability,
  type DirectoryMove,
  GOALS,
  type PartitionMove,
} from "@odradek/metadata/balancing/types";
import { brokerSpace } from "@odradek/metadata/balancing/volumes";
import type { RequiredPermission } from "../assessment/permissions.ts";
import type { OperationPlan } from "../operation.ts";
import {
  type BrokerSnapshot,
  type ClusterSnapshot,
  overridableUnknown,
  type PartitionSnapshot,
  partitionName,
  targetReplicas,
} from "../snapshot/snapshot.ts";
import { type UnknownOptions, withUnknown } from "../snapshot/unknown.ts";
import { counted, nodeNames, percent, sizeText } from "../texts.ts";
import { DIRECTORY_THROTTLE_RATE } from "./throttles.ts";

export interface RebalanceOptions extends BalanceOptions, UnknownOptions {
  /** Bytes written per second, by partition name. Default: no traffic. */
  readonly rates?: ReadonlyMap<string, number> | undefined;
  /** Whether topics have lists of throttled replicas, which an interrupted run leaves behind. */
  readonly isThrottled?: boolean | undefined;
  /** The brokers that have a throttle of their own for moves between log directories. */
  readonly directoryThrottles?: readonly number[] | undefined;
}

export interface RebalancePlan extends OperationPlan, BalancePlan {
  /** Partitions that stay where they are, but are not led by their preferred leader. */
  readonly elections: readonly TopicPartition[];
  readonly bytesToCopy: number;
  /** The selected topics; undefined for all. */
  readonly topics?: readonly string[] | undefined;
  readonly replicationFactor?: number | undefined;
  /** The brokers whose throttle for moves between log directories is removed at the end. */
  readonly directoryThrottles: readonly number[];
}

/** Moves every replica off a broker, which may be dead or unregistered, and no others. */
export function planDrain(snapshot: ClusterSnapshot, brokerId: number): BalancePlan {
  return planBalance(balanceInputOf(snapshot), { drain: [brokerId], goals: [] });
}

export function planRebalance(snapshot: ClusterSnapshot, options: RebalanceOptions): RebalancePlan {
  return runSteps(planRebalanceInSteps(snapshot, options));
}

export function* planRebalanceInSteps(
  snapshot: ClusterSnapshot,
  options: RebalanceOptions,
): Steps<RebalancePlan> {
  const { goals = GOALS } = options;
  const planned = yield* planBalanceInSteps(balanceInputOf(snapshot, options.rates), options);
  const inFlight = goals.includes("disks") ? directoryMovesInFlight(snapshot) : [];
  const plan = { ...planned, directoryMoves: [...inFlight, ...planned.directoryMoves] };
  const topics = options.topics && new Set(options.topics);
  const selected = snapshot.partitions.filter(({ topic }) => topics?.has(topic) ?? true);
  const moved = new Set(plan.moves.map(partitionName));
  const mayLead = new Set(snapshot.brokers.filter(isAvailable).map(({ id }) => id));
  const elections = selected
    .filter(() => goals.includes("leaders"))
    .filter((one) => lacksPreferredLeader(one, mayLead) && !moved.has(partitionName(one)))
    .map(({ topic, partition }) => ({ topic, partition }));
  const bytesToCopy = bytesOf(plan.moves) + bytesOf(plan.directoryMoves);
  const directoryThrottles = goals.includes("disks") ? (options.directoryThrottles ?? []) : [];
  const unknown = overridableUnknown(snapshot).filter(
    ({ cause, names }) => cause !== "permission" || !topics || names.some((one) => topics.has(one)),
  );
  const known = {
    clusterId: snapshot.clusterId,
    topics: options.topics,
    replicationFactor: options.replicationFactor,
    steps: [
      ...stepsOf({ ...snapshot, partitions: selected }, { ...plan, elections }, options),
      ...directoryThrottleSteps(directoryThrottles),
    ],
    warnings: [
      ...warningsOf({ ...snapshot, partitions: selected }, options),
      ...(goals.length > 0 ? spaceWarnings(snapshot, fillLimitOf(options)) : []),
    ],
    obstacles: obstaclesOf(snapshot, plan),
    ...plan,
    elections,
    bytesToCopy,
    directoryThrottles,
  };
  return withUnknown(known, unknown, options);
}

/** Throttles are configs of the brokers, and of each topic that a new or adopted move copies. */
export function movePermissions(
  moves: readonly PartitionMove[],
  adoptable: readonly PartitionSnapshot[],
): RequiredPermission[] {
  const copied = [
    ...moves.filter(({ from, to }) => to.some((id) => !from.includes(id))),
    ...adoptable.filter(({ adding }) => adding.length > 0),
  ];
  const topics = new Set(copied.map(({ topic }) => topic));
  const throttled = topics.size > 0 ? [undefined, ...topics] : [];
  return [
    { operation: "Alter" },
    ...throttled.map((topic) => ({ operation: "AlterConfigs", topic }) as const),
  ];
}

export function directoryThrottleSteps(brokers: readonly number[]): string[] {
  return brokers.length === 0
    ? []
    : [`Remove ${DIRECTORY_THROTTLE_RATE} from ${nodeNames(brokers)}`];
}

export function directoryMovesInFlight({ brokers }: ClusterSnapshot): DirectoryMove[] {
  return brokers.flatMap(({ id: broker, logDirs }) => {
    if (!logDirs.some(({ replicas }) => replicas.some(({ isFuture }) => isFuture))) return [];
    const replicas = logDirs.flatMap(({ path, replicas }) =>
      replicas.map((replica) => ({ ...replica, path })),
    );
    return [...Map.groupBy(replicas, partitionName).values()].flatMap((copies) => {
      const current = copies.find(({ isFuture }) => !isFuture);
      const future = copies.find(({ isFuture }) => isFuture);
      if (current === undefined || future === undefined) return [];
      const { topic, partition, path: from, sizeBytes: bytes } = current;
      return [{ topic, partition, broker, from, to: future.path, bytes }];
    });
  });
}

export function balanceInputOf(
  { brokers, partitions }: ClusterSnapshot,
  rates?: ReadonlyMap<string, number>,
): BalanceInput {
  // A dead broker stays in the ISR until it is fenced.
  const down = new Set(brokers.filter(({ state }) => state !== "live").map(({ id }) => id));
  const withoutDown = (ids: readonly number[]) =>
    down.size === 0 ? ids : ids.filter((id) => !down.has(id));
  return {
    brokers: brokers.map((broker) => ({
      id: broker.id,
      rack: broker.rack,
      state: stateOf(broker),
      directories: broker.logDirs.filter(({ isOnline }) => isOnline),
    })),
    partitions: partitions.map((one) => ({
      topic: one.topic,
      partition: one.partition,
      replicas: one.removing.length === 0 ? one.replicas : targetReplicas(one),
      isr: one.leader === null ? [] : withoutDown(one.isr),
      isReassigning: isReassigning(one),
      sizeBytes: one.sizeBytes,
      copyBytes: one.copyBytes,
      bytesPerSecond: rates?.get(partitionName(one)) ?? 0,
    })),
  };
}

function stateOf(broker: BrokerSnapshot): BrokerAvailability {
  if (broker.isCordoned) return "cordoned";
  return isAvailable(broker) ? "open" : "unavailable";
}

function isAvailable({ state, isInMaintenance }: BrokerSnapshot): boolean {
  return state === "live" && !isInMaintenance;
}

function isReassigning({ adding, removing }: PartitionSnapshot): boolean {
  return adding.length + removing.length > 0;
}

function lacksPreferredLeader(partition: PartitionSnapshot, mayLead: ReadonlySet<number>): boolean {
  const [preferred = -1] = partition.replicas;
  if (preferred === partition.leader || isReassigning(partition)) return false;
  return mayLead.has(preferred) && partition.isr.includes(preferred);
}

function bytesOf(moves: readonly { readonly bytes: number }[]): number {
  return moves.reduce((sum, { bytes }) => sum + bytes, 0);
}

function stepsOf(
  snapshot: ClusterSnapshot,
  plan: BalancePlan & Pick<RebalancePlan, "elections">,
  { isThrottled = false }: RebalanceOptions,
): string[] {
  const steps: string[] = [];
  const add = (some: readonly TopicPartition[] = [], text: (names: string) => string): void => {
    if (some.length > 0) steps.push(text(counted("partition", some.map(partitionName))));
  };
  const { reassigned, reordered } = Object.groupBy(plan.moves, ({ from, to }) =>
    from.length === to.length && to.every((id) => from.includes(id)) ? "reordered" : "reassigned",
  );
  const copying = (moves: readonly { readonly bytes: number }[]): string =>
    bytesOf(moves) === 0 ? "" : `, copying ${sizeText(bytesOf(moves))}`;
  add(snapshot.partitions.filter(isReassigning), (names) => `Finish reassigning ${names}`);
  add(reassigned, (names) => `Reassign ${names}${copying(plan.moves)}`);
  add(reordered, (names) => `Change the preferred leader of ${names}`);
  const local = plan.directoryMoves.filter(({ from }) => from !== null);
  if (local.length > 0) {
    const names = counted(
      "replica",
      local.map((one) => `${partitionName(one)} on ${one.broker}`),
    );
    steps.push(`Move ${names} to other log directories${copying(local)}`);
  }
  add(plan.elections, (names) => `Elect the preferred leader of ${names}`);
  if (isThrottled) steps.push("Remove the throttles of an earlier reassignment");
  return steps;
}

function warningsOf(
  { brokers, partitions }: ClusterSnapshot,
  { replicationFactor = Infinity, goals = GOALS }: RebalanceOptions,
): string[] {
  const warnings: string[] = [];
  const add = (some: readonly TopicPartition[], text: (names: string) => string): void => {
    if (some.length > 0) warnings.push(text(counted("partition", some.map(partitionName))));
  };
  for (const broker of brokers) {
    if (stateOf(broker) === "open") continue;
    const cause = broker.isCordoned ? "cordoned" : "in maintenance";
    const state = broker.state === "live" ? cause : "down";
    warnings.push(`Broker ${broker.id} is ${state}, so it receives no replicas`);
  }
  const racks = new Set(brokers.map(({ rack }) => rack));
  if (racks.has(null) && racks.size > 1) {
    warnings.push("Some brokers have no broker.rack, and are treated as one rack");
  }
  const open = new Set(brokers.filter((one) => stateOf(one) === "open").map(({ id }) => id));
  add(
    partitions.filter(
      (one) =>
        goals.length > 0 &&
        !isReassigning(one) &&
        one.replicas.some((id) => !open.has(id) || !one.isr.includes(id)),
    ),
    (names) => `Skipping ${names} with an out-of-sync, cordoned or unavailable replica`,
  );
  add(
    partitions.filter(({ minInSyncReplicas }) => replicationFactor < minInSyncReplicas),
    (names) => `Replication factor ${replicationFactor} is below min.insync.replicas of ${names}`,
  );
  return warnings;
}

function spaceWarnings({ brokers }: ClusterSnapshot, fillLimit: number): string[] {
  return brokers.flatMap(({ id, logDirs }) => {
    const space = brokerSpace(logDirs.filter(({ isOnline }) => isOnline));
    const usage = space === undefined ? 0 : space.usedBytes / space.totalBytes;
    if (usage < fillLimit) return [];
    return (
      `The disks of broker ${id} are ${percent(usage)} full, and balancing fills them only to ` +
      `${percent(fillLimit)}: free some space, or raise --max-disk-usage`
    );
  });
}

function obstaclesOf(
  { quorum }: ClusterSnapshot,
  { unplaceable, stranded }: BalancePlan,
): string[] {
  if (quorum === null) return ["There is no active controller; restore the quorum first"];
  const names = (some: readonly TopicPartition[]): string =>
    counted("partition", some.map(partitionName));
  const cordoned = Map.groupBy(stranded, ({ broker, path }) => `"${path}" of broker ${broker}`);
  return [
    ...[...Map.groupBy(unplaceable, ({ reason }) => reason)].map(
      ([reason, some]) => `Cannot reassign ${names(some)}: ${reason}`,
    ),
    ...[...cordoned].map(
      ([directory, some]) =>
        `Cannot empty the cordoned log directory ${directory}: ${names(some)} would stay. Its ` +
        "other directories lack the space, or it is in maintenance. To balance without emptying " +
        "it, omit disks from --goals",
    ),
  ];
}
