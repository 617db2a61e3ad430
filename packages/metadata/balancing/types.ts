// The input and output of the balancing planner. Both are plain data: `odradek balance` builds the
// input from admin responses, and the controller builds it from its image.

import type { TopicPartition } from "@odradek/base";

export interface DirectoryReplica extends TopicPartition {
  readonly sizeBytes: number;
  /** Whether this is the destination of a move between log directories. */
  readonly isFuture: boolean;
}

/** An online log directory. */
export interface BalanceDirectory {
  readonly path: string;
  readonly isCordoned: boolean;
  /** The size of its volume; null if the broker does not report it. */
  readonly totalBytes: number | null;
  readonly usableBytes: number | null;
  readonly replicas: readonly DirectoryReplica[];
}

/**
 * Only `open` brokers receive replicas. An `unavailable` broker is down or in maintenance. It may
 * stay in a new assignment, but a `cordoned` one may not: the controller would reject that.
 */
export type BrokerAvailability = "open" | "cordoned" | "unavailable";

export interface BalanceBroker {
  readonly id: number;
  /** Brokers without a rack form one rack. */
  readonly rack: string | null;
  readonly state: BrokerAvailability;
  /** Its share of the load relative to the other brokers. Default: 1. */
  readonly capacity?: number;
  readonly directories: readonly BalanceDirectory[];
}

export interface BalancePartition extends TopicPartition {
  /** The preferred leader first. During a reassignment, its target. */
  readonly replicas: readonly number[];
  /** Empty if the partition has no leader. */
  readonly isr: readonly number[];
  readonly isReassigning: boolean;
  /** The size of one replica. */
  readonly sizeBytes: number;
  /** For a tiered partition, the bytes that a new replica copies. It later grows to `sizeBytes`. */
  readonly copyBytes?: number | undefined;
  /** The rate at which producers write to it. */
  readonly bytesPerSecond: number;
}

export interface BalanceInput {
  /** A broker that has replicas but is missing here is unregistered, and counts as cordoned. */
  readonly brokers: readonly BalanceBroker[];
  readonly partitions: readonly BalancePartition[];
}

/** The goals in order of priority. A later goal never undoes an earlier one. */
export const GOALS = [
  "racks",
  "space",
  "bytes",
  "traffic",
  "replicas",
  "leaders",
  "disks",
] as const;

export type GoalName = (typeof GOALS)[number];

export interface BalanceOptions {
  /** Default: all. Without goals, only `drain` and `replicationFactor` cause moves. */
  readonly goals?: readonly GoalName[] | undefined;
  /** The topics to move and to even out. Default: all. */
  readonly topics?: readonly string[] | undefined;
  /** The brokers to empty. */
  readonly drain?: readonly number[] | undefined;
  readonly replicationFactor?: number | undefined;
  /** The fraction by which a broker may differ from its share. Default: 0.1. */
  readonly tolerance?: number | undefined;
  /** The used fraction of a volume above which it is relieved. Default: 0.85. */
  readonly maxDiskUsage?: number | undefined;
  /** Whether `drain` and `replicationFactor` too must respect that limit. Default: false. */
  readonly isFillLimitStrict?: boolean | undefined;
  /** Limits the planning time: the goals stop after about this many moves of replicas. */
  readonly maxMoves?: number | undefined;
}

export interface PartitionMove extends TopicPartition {
  readonly from: readonly number[];
  readonly to: readonly number[];
  /** The bytes to copy; 0 if replicas are only removed or reordered. */
  readonly bytes: number;
}

export interface DirectoryMove extends TopicPartition {
  readonly broker: number;
  /** Null for a replica that a `PartitionMove` adds to the broker. */
  readonly from: string | null;
  readonly to: string;
  /** The bytes to copy, in addition to those of the `PartitionMove`. */
  readonly bytes: number;
}

/** A partition that cannot get the replicas that `drain` or `replicationFactor` requires. */
export interface UnplaceablePartition extends TopicPartition {
  readonly reason: string;
}

/** A replica that stays in a cordoned log directory although the goal `disks` is pursued. */
export interface StrandedReplica extends TopicPartition {
  readonly broker: number;
  readonly path: string;
}

export interface BrokerLoad {
  readonly replicas: number;
  /** The partitions that have the broker as their preferred leader. */
  readonly leaders: number;
  readonly bytes: number;
  readonly bytesPerSecond: number;
}

export interface BrokerChange {
  readonly id: number;
  readonly rack: string | null;
  readonly before: BrokerLoad;
  readonly after: BrokerLoad;
}

export interface BalancePlan {
  readonly moves: readonly PartitionMove[];
  readonly directoryMoves: readonly DirectoryMove[];
  readonly unplaceable: readonly UnplaceablePartition[];
  readonly stranded: readonly StrandedReplica[];
  readonly brokers: readonly BrokerChange[];
  /** Whether `maxMoves` has ended the planning, so that another plan has to follow. */
  readonly isPartial: boolean;
}
