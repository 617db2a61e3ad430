// The state of an open replica between two reactors, and how its owner gives it up.
// `PartitionOpener.adopt` continues it.

import type { PartitionRef, Uuid } from "@odradek/base";
import type { LogHandover } from "@odradek/log";
import type { FeatureHandovers, ReplicaFeatures } from "../../replica/feature.ts";
import type { Replica, ReplicaHandover } from "../../replica/replica.ts";

/** It can be cloned. */
export interface PartitionHandover extends PartitionRef {
  readonly directoryId: Uuid;
  readonly replica: ReplicaHandover;
  readonly log: LogHandover;
  readonly features: FeatureHandovers;
}

/**
 * Returns the state of a quiescent partition, whose log then rejects writes. After a Fault the
 * partition is unchanged.
 */
export function handOverPartition(owned: Replica, features: ReplicaFeatures): PartitionHandover {
  const { topicId, partition, directory } = owned;
  const replica = owned.handOver();
  // Only this step can fail, so it precedes those of the features.
  const log = owned.log.handOver();
  return {
    topicId,
    partition,
    directoryId: directory.id,
    replica,
    log,
    features: features.handOver(owned),
  };
}
