// The state of an open replica between two reactors, and how its owner gives it up.
// `PartitionOpener.adopt` continues it.

import type { PartitionRef, Uuid } from "@odradek/base";
import type { LogHandover } from "@odradek/log";
import type { ReplicaHandover } from "../core.ts";
import type { Partition } from "../partition.ts";

/** It can be cloned. */
export interface PartitionHandover extends PartitionRef {
  readonly directoryId: Uuid;
  readonly replica: ReplicaHandover;
  readonly log: LogHandover;
}

/**
 * Returns the state of a quiescent partition, whose log then rejects writes. After a Fault the
 * partition is unchanged.
 */
export function handOverPartition(owned: Partition): PartitionHandover {
  const { topicId, partition, directory } = owned;
  const replica = owned.mobility.handOver();
  return { topicId, partition, directoryId: directory.id, replica, log: owned.log.handOver() };
}
