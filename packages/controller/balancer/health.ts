// Decides from the metadata whether continuous balancing may start moves.

import type { NodeId } from "@odradek/base";
import { type Steps, WorkMeter } from "@odradek/base/steps";
import {
  brokersWithoutExtensions,
  type ClusterImage,
  isActive,
  type PartitionImage,
} from "@odradek/metadata";
import { maintenanceBrokers } from "@odradek/metadata/maintenance";

export interface BalancingHealth {
  /** The brokers that have replicas, but are not active or not registered. */
  readonly down: ReadonlySet<NodeId>;
  /** Why no move may start, apart from `down`; undefined if there is no other reason. */
  readonly obstacle: string | undefined;
}

/** `own` has the names of the partitions that the balancer is reassigning. */
export function* healthOf(image: ClusterImage, own: ReadonlySet<string>): Steps<BalancingHealth> {
  const meter = new WorkMeter();
  const active = activeBrokers(image);
  const down = new Set<NodeId>();
  let obstacle = clusterObstacle(image);
  for (const topic of image.topics.values()) {
    for (const partition of topic.partitions) {
      if (meter.isDue()) yield;
      const { replicas, adding, isr } = partition;
      let isLagging = false;
      for (const id of replicas) {
        if (!active.has(id)) down.add(id);
        else if (!isr.includes(id) && !adding.includes(id)) isLagging = true;
      }
      if (obstacle !== undefined || !(isLagging || isReassigning(partition))) continue;
      const name = `${topic.name}-${partition.partition}`;
      if (isLagging) obstacle = `partition ${name} is under-replicated`;
      else if (!own.has(name)) obstacle = `a client is reassigning partition ${name}`;
    }
  }
  // So many failures at once suggest a network partition or the outage of a site.
  if (down.size >= active.size) obstacle ??= "at least half of the brokers are down";
  return { down, obstacle };
}

export function activeBrokers({ brokers }: ClusterImage): Set<NodeId> {
  return new Set([...brokers.values()].filter(isActive).map(({ id }) => id));
}

export function isReassigning({ adding, removing }: PartitionImage): boolean {
  return adding.length + removing.length > 0;
}

function clusterObstacle(image: ClusterImage): string | undefined {
  const [maintained] = maintenanceBrokers(image);
  if (maintained !== undefined) return `broker ${maintained} is in maintenance`;
  const [foreign] = brokersWithoutExtensions(image);
  return foreign === undefined ? undefined : `broker ${foreign} runs Kafka or an older release`;
}
