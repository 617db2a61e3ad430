// Decides at a registration whether the broker's crashes can have cost it confirmed records.

import { type NodeId, safeInteger } from "@odradek/base";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import type { ClusterImage, RegisteredFeature } from "@odradek/metadata";
import {
  FLUSHED_FEATURE,
  FLUSHING_FEATURE,
  wasFlushed,
} from "@odradek/metadata/elections/flushing";
import type { BrokerRegistrationRequest } from "@odradek/protocol/messages/broker_registration";
import { awaitsComparison } from "../decide/partition_change.ts";

/** The features to register. `image` has the previous registration and its partitions. */
export function* withFlushHistory(
  image: ClusterImage,
  { brokerId, features, previousBrokerEpoch }: BrokerRegistrationRequest,
): Steps<readonly RegisteredFeature[]> {
  const own = features.filter(({ name }) => name !== FLUSHED_FEATURE.name);
  const known = image.brokers.get(brokerId as NodeId);
  if (known === undefined || !own.some(({ name }) => name === FLUSHING_FEATURE.name)) return own;
  // A clean shutdown in an earlier epoch shows that the disk has returned from a snapshot.
  const hasKeptAll =
    previousBrokerEpoch < 0n
      ? known.features.has(FLUSHING_FEATURE.name)
      : safeInteger(previousBrokerEpoch) === known.epoch;
  if (!hasKeptAll) return own;
  const hasEarlierLoss = !wasFlushed(known) && (yield* hasLostEligibility(image, known.id));
  return hasEarlierLoss ? own : [...own, FLUSHED_FEATURE];
}

function* hasLostEligibility({ topics }: ClusterImage, id: NodeId): Steps<boolean> {
  const meter = new WorkMeter();
  for (const { partitions } of topics.values()) {
    for (const partition of partitions) {
      const { replicas, isr, lastKnownElr, eligibleLeaderReplicas } = partition;
      const isFormer = awaitsComparison(partition)
        ? isr.includes(id)
        : lastKnownElr.includes(id) && !eligibleLeaderReplicas.includes(id);
      if (isFormer && replicas.length > 1) return true;
    }
    if (meter.isDue(partitions.length)) yield;
  }
  return false;
}
