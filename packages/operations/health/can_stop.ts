// Whether a node can stop without costing the quorum, a leader or min.insync.replicas.

import {
  brokerOf,
  type ClusterSnapshot,
  liveBrokerIds,
  overridableUnknown,
  partitionName,
  type PartitionSnapshot,
  voterOf,
} from "../snapshot/snapshot.ts";
import type { UnknownOptions } from "../snapshot/unknown.ts";
import { counted, nodeNames } from "../texts.ts";

export interface StopObstacle {
  readonly kind: "quorum" | "leader" | "min.insync.replicas" | "authentication" | "unknown";
  readonly message: string;
  /** The affected partitions, as `topic-0`. */
  readonly partitions: readonly string[];
  /** Whether it also holds in a healthy cluster: there are too few voters or replicas. */
  readonly isPermanent: boolean;
}

export interface StopVerdict {
  readonly canStop: boolean;
  readonly reasons: readonly StopObstacle[];
}

export interface StopOptions extends UnknownOptions {
  /** Ignores listeners that cannot authenticate clients, now or after a restart. */
  readonly allowAuthenticationErrors?: boolean | undefined;
}

export function canStop(
  snapshot: ClusterSnapshot,
  id: number,
  options: StopOptions = {},
): StopVerdict {
  const reasons = knownStopObstacles(snapshot, id, options);
  for (const { message } of options.allowUnknown ? [] : overridableUnknown(snapshot, [id])) {
    reasons.push({ kind: "unknown", message, partitions: [], isPermanent: false });
  }
  return { canStop: reasons.length === 0, reasons };
}

/** For plans, which list the unknown parts once for all their nodes. */
export function knownStopObstacles(
  snapshot: ClusterSnapshot,
  id: number,
  options: StopOptions = {},
): StopObstacle[] {
  const checks = [quorumObstacles, partitionObstacles];
  if (!options.allowAuthenticationErrors) checks.push(authenticationObstacles);
  return checks.flatMap((check) => check(snapshot, id));
}

/**
 * Leaders would move to a broker that clients cannot use, and this one might return with the same
 * fault. A broker that has the fault may stop, since a restart can be the remedy.
 */
function authenticationObstacles(snapshot: ClusterSnapshot, id: number): StopObstacle[] {
  const own = brokerOf(snapshot, id);
  if (own?.state !== "live" || own.authenticationFailure !== undefined) return [];
  return snapshot.brokers.flatMap(({ id: other, authenticationFailure }): StopObstacle[] => {
    const problem = other === id ? own.authenticationRisk : authenticationFailure;
    if (problem === undefined) return [];
    const message = `On broker ${other}, ${problem}`;
    return [{ kind: "authentication", message, partitions: [], isPermanent: false }];
  });
}

/** The ids of the voters that are caught up. One whose broker is down is about to fall behind. */
export function healthyVoters(snapshot: ClusterSnapshot): number[] {
  return (snapshot.quorum?.voters ?? [])
    .filter(({ id, isCaughtUp }) => {
      return isCaughtUp && (brokerOf(snapshot, id)?.state ?? "live") === "live";
    })
    .map(({ id }) => id);
}

export function majorityOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

export const NO_ACTIVE_CONTROLLER =
  "No active controller responds: check that a majority of the controllers is running";

function quorumObstacles(snapshot: ClusterSnapshot, id: number): StopObstacle[] {
  const obstacle = (message: string, isPermanent: boolean): StopObstacle[] => [
    { kind: "quorum", message, partitions: [], isPermanent },
  ];
  if (snapshot.quorum === null) return obstacle(NO_ACTIVE_CONTROLLER, false);
  if (voterOf(snapshot, id) === undefined) return [];
  const voters = snapshot.quorum.voters.map((voter) => voter.id);
  const remaining = healthyVoters(snapshot).filter((other) => other !== id);
  const needed = majorityOf(voters.length);
  if (remaining.length >= needed) return [];
  const behind = voters.filter((other) => other !== id && !remaining.includes(other));
  const cause = behind.length === 0 ? "" : `; down or lagging: ${nodeNames(behind)}`;
  const left = `${remaining.length} of ${voters.length} voters would remain (minimum: ${needed})`;
  return obstacle(`The controller quorum would be lost: ${left}${cause}`, behind.length === 0);
}

function partitionObstacles(snapshot: ClusterSnapshot, id: number): StopObstacle[] {
  const live = liveBrokerIds(snapshot);
  const costOf = (partition: PartitionSnapshot): PartitionCost | undefined => {
    const { isr, replicas, adding, leader, minInSyncReplicas } = partition;
    // Without eligible leader replicas, the last replica stays in the ISR after it has stopped.
    if (leader === null || !isr.includes(id)) return undefined;
    const remaining = isr.filter((other) => other !== id && live.has(other)).length;
    if (remaining >= minInSyncReplicas) return undefined;
    const factor = replicas.length - adding.length;
    const isComplete = remaining + 1 >= factor;
    const permanent = isComplete ? permanentCost(factor, minInSyncReplicas) : undefined;
    return COSTS[permanent ?? (remaining === 0 ? "lastInSync" : "belowMinimum")];
  };
  const affected = Map.groupBy(snapshot.partitions, costOf);
  return Object.values(COSTS).flatMap((cost) => {
    const partitions = (affected.get(cost) ?? []).map(partitionName);
    if (partitions.length === 0) return [];
    const { kind, isPermanent, effect } = cost;
    const message = `${counted("partition", partitions)} would ${effect}`;
    return [{ kind, message, partitions, isPermanent }];
  });
}

export type PermanentCost = "onlyReplica" | "allRequired";

/** What the loss of one replica costs a partition whose replicas are all in sync. */
export function permanentCost(factor: number, minIsr: number): PermanentCost | undefined {
  if (factor === 1) return "onlyReplica";
  return minIsr >= factor ? "allRequired" : undefined;
}

interface PartitionCost extends Pick<StopObstacle, "kind" | "isPermanent"> {
  readonly effect: string;
}

const COSTS = {
  lastInSync: {
    kind: "leader",
    isPermanent: false,
    effect: "have no leader: no other replica is in sync",
  },
  onlyReplica: {
    kind: "leader",
    isPermanent: true,
    effect: "have no leader: the replication factor is 1",
  },
  belowMinimum: {
    kind: "min.insync.replicas",
    isPermanent: false,
    effect: "be below min.insync.replicas: other replicas are down or out of sync",
  },
  allRequired: {
    kind: "min.insync.replicas",
    isPermanent: true,
    effect: "be below min.insync.replicas, which equals the replication factor",
  },
} as const satisfies Record<string, PartitionCost>;
