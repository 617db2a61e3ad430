// Finds replicas of Kafka's tiered topics (KIP-405), which this broker must never open. As their
// leader it would report its first local offset as the log start offset. Kafka's followers would
// adopt that offset, and later delete all remote segments below it.

import { Fault, type NodeId } from "@odradek/base";
import {
  type ClusterImage,
  isTieredByKafka,
  storedTopicConfigs,
  type TopicImage,
} from "@odradek/metadata";

const NAMES_MAX = 5;

function hasKafkaTier(image: ClusterImage, { name }: TopicImage): boolean {
  return isTieredByKafka(storedTopicConfigs(image, name));
}

/** The names, such as `orders-0`, of a broker's replicas of Kafka's tiered topics. */
export function tieredReplicas(image: ClusterImage, nodeId: NodeId): string[] {
  return [...image.topics.values()]
    .filter((topic) => hasKafkaTier(image, topic))
    .flatMap(({ name, partitions }) =>
      partitions
        .filter(({ replicas }) => replicas.includes(nodeId))
        .map(({ partition }) => `${name}-${partition}`),
    );
}

/** Throws Fault "configuration" unless `names` is empty. */
export function rejectTieredReplicas(names: readonly string[], nodeId: NodeId): void {
  if (names.length === 0) return;
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : "";
  throw new Fault(
    "configuration",
    `Cannot start broker ${nodeId}: it has replicas of topics with remote.storage.enable=true ` +
      `(${names.slice(0, NAMES_MAX).join(", ")}${more}), whose remote segments are in the format ` +
      "of a Kafka plugin; run Kafka on this node until they are reassigned to " +
      "other Kafka brokers or no longer tiered",
  );
}
