// Gives a topic the default `min.insync.replicas` of its replication factor: when it is created,
// when its own value is removed, and when a reassignment brings it to three replicas.

import {
  type ClusterImage,
  CONFIG_RESOURCE,
  type PartitionImage,
  storedTopicConfigs,
  type TopicImage,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { defaultMinIsr, MIN_ISR_KEY, REDUNDANT_REPLICAS } from "@odradek/metadata/redundancy";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Configs } from "./compatible_configs.ts";

interface ClusterContext {
  readonly image: ClusterImage;
  readonly config: ResolvedConfig;
}

export function withDefaultMinIsr(
  { image, config }: ClusterContext,
  configs: Configs,
  replicationFactor: number,
): Configs {
  if (configs.has(MIN_ISR_KEY)) return configs;
  const value = defaultMinIsr(image, config, replicationFactor);
  return value === undefined ? configs : new Map([...configs, [MIN_ISR_KEY, `${value}`]]);
}

/** The lowest of any partition, without the replicas that are being added. */
export function replicationFactorOf(partitions: readonly PartitionImage[]): number {
  return partitions.reduce((least, one) => Math.min(least, replicaCount(one)), Infinity);
}

/** `changed` are the partitions of the topic that a decision has changed, by number. */
export function grownTopicRecords(
  { image, config }: ClusterContext,
  { name, partitions }: TopicImage,
  changed: ReadonlyMap<number, PartitionImage>,
): MetadataRecordDraft[] {
  const isRedundant = (one: PartitionImage | undefined): boolean =>
    one !== undefined && replicaCount(one) >= REDUNDANT_REPLICAS;
  const hasGrown = [...changed].some(
    ([at, one]) => isRedundant(one) && !isRedundant(partitions[at]),
  );
  if (!hasGrown || storedTopicConfigs(image, name)?.has(MIN_ISR_KEY)) return [];
  const factor = replicationFactorOf(partitions.map((one) => changed.get(one.partition) ?? one));
  const value = defaultMinIsr(image, config, factor);
  if (value === undefined) return [];
  // The eligible leaders stay valid, since a higher minimum commits nothing without them.
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: name };
  return [{ type: "ConfigRecord", ...resource, name: MIN_ISR_KEY, value: `${value}` }];
}

function replicaCount({ replicas, adding }: PartitionImage): number {
  return replicas.length - adding.length;
}
