// What an internal topic still lacks to survive the loss of a broker, as one request to the
// controller after the other: first the replicas, some partitions at a time, then the minimum of
// in-sync ones, which can be two when there are three. Pure.

import type { NodeId } from "@odradek/base";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  type PartitionImage,
  type TopicImage,
} from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import {
  type InternalTopic,
  openBrokers,
  replicasPossible,
  replicasWanted,
} from "./definitions.ts";
import { withMoreReplicas } from "./more_replicas.ts";

export interface Reassigned {
  readonly partitionIndex: number;
  /** The preferred leader first; null: those from before. */
  readonly replicas: readonly NodeId[] | null;
}

export type Step =
  /** It has all that there are brokers for. */
  | { readonly kind: "none" }
  /** What is under way has to end first. */
  | { readonly kind: "wait" }
  | { readonly kind: "replicas"; readonly partitions: readonly Reassigned[] }
  | { readonly kind: "minimum"; readonly inSyncMin: number };

interface Given {
  readonly config: ResolvedConfig;
  readonly image: ClusterImage;
  /** Whether the controller has taken a step that the image does not show yet. */
  readonly isAsked?: (partition: PartitionImage) => boolean;
}

/** So many partitions are copied at a time: their leaders have clients to serve. */
const PARTITIONS_AT_ONCE = 10;
export const IN_SYNC_MIN = "min.insync.replicas";

export function nextStep(definition: InternalTopic, topic: TopicImage, given: Given): Step {
  // Whoever has set a number wants that number.
  if (given.config.isSet(definition.replicationFactor)) return { kind: "none" };
  const brokers = openBrokers(given.image);
  const { isAsked = () => false } = given;
  const isMoving = (one: PartitionImage): boolean => isMoved(one) || isAsked(one);
  const stuck = topic.partitions.filter((one) => isStuck(one, brokers) && !isAsked(one));
  if (stuck.length > 0) {
    const replicas = null;
    const partitions = stuck.map(({ partition: partitionIndex }) => ({ partitionIndex, replicas }));
    return { kind: "replicas", partitions };
  }
  const count = replicasPossible(definition, given);
  const lacking = withMoreReplicas(topic, { brokers, count });
  if (lacking.length === 0) return minimumStep(definition, topic, given);
  const moving = new Set(topic.partitions.filter(isMoving).map(({ partition }) => partition));
  const partitions = lacking.filter(({ partitionIndex }) => !moving.has(partitionIndex))
    .slice(0, Math.max(0, PARTITIONS_AT_ONCE - moving.size));
  return partitions.length === 0 ? { kind: "wait" } : { kind: "replicas", partitions };
}

function isMoved({ adding, removing }: PartitionImage): boolean {
  return adding.length + removing.length > 0;
}

/** A new replica waits for a broker that is gone, and another one could have it. */
function isStuck(
  { replicas, adding, removing, isr }: PartitionImage,
  brokers: readonly { readonly id: NodeId }[],
): boolean {
  const isOpen = (id: NodeId): boolean => brokers.some((broker) => broker.id === id);
  return removing.length === 0 && adding.some((id) => !isr.includes(id) && !isOpen(id)) &&
    brokers.some(({ id }) => !replicas.includes(id));
}

function minimumStep(
  definition: InternalTopic,
  { partitions }: TopicImage,
  { config, image }: Given,
): Step {
  const { name, inSyncMin: key } = definition;
  if (key === undefined || config.isSet(key)) return { kind: "none" };
  const wanted = replicasWanted(definition, config);
  if (partitions.some(({ replicas }) => replicas.length < wanted)) return { kind: "none" };
  const inSyncMin = Number(config.value(key));
  const settings = image.configs.get(configKey(CONFIG_RESOURCE.topic, name));
  if (Number(settings?.get(IN_SYNC_MIN) ?? inSyncMin) >= inSyncMin) return { kind: "none" };
  const isSafe = partitions.every(({ isr }) => isr.length > inSyncMin);
  return isSafe ? { kind: "minimum", inSyncMin } : { kind: "wait" };
}
