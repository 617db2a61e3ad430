// What the administrator works on: a simulated cluster, or the partitions of the log fuzzer.

import type { Replica } from "@odradek/broker/replica/replica";
import type { SimulatedDisk } from "@odradek/log/testing/simulated_disk";

export interface HostedReplica {
  readonly node: string;
  readonly disk: SimulatedDisk;
  readonly partition: Replica;
}

export interface NewRecord {
  readonly key: string;
  readonly value: string | null;
  readonly timestamp: number;
}

type Configs = Readonly<Record<string, string>>;

/** Each topic has one partition. An operation that rejects may still take effect. */
export interface Target {
  /** The open replicas of all topics. */
  replicas(): readonly HostedReplica[];
  create(topic: string, configs: Configs): Promise<unknown>;
  delete(topic: string): Promise<unknown>;
  configure(topic: string, configs: Configs): Promise<unknown>;
  deleteRecords(topic: string, offset: number): Promise<unknown>;
  /** Moves a replica to a random place. */
  move(topic: string): Promise<unknown>;
  /** Resolves with the record's offset. */
  produce(topic: string, record: NewRecord): Promise<number>;
}

export function replicasOf(target: Target, topic: string): HostedReplica[] {
  return target.replicas().filter(({ partition }) => partition.topic === topic);
}
