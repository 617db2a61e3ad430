// What a topic's leaders require of records. Each partition accepts or rejects its batch alone, so
// a request is checked against these rules first: an invalid one must write nothing.

import {
  type SchemaRule,
  ValidatedTopics,
} from "@odradek/broker/features/schemas/validated_topics";
import { type ClusterImage, CONFIG_RESOURCE, configKey, topicNamed } from "@odradek/metadata";
import { LiveConfig, type NodeConfig, topicSetting } from "@odradek/metadata/configs/mod";

/** It can be cloned. */
export interface TopicRules {
  readonly partitionCount: number;
  readonly batchBytesMax: number;
  readonly isCompacted: boolean;
  readonly schemaRules: readonly SchemaRule[];
}

/** The function returns undefined for a topic that does not exist. */
export function topicRulesReader(
  node: NodeConfig,
  currentImage: () => ClusterImage,
): (name: string) => TopicRules | undefined {
  const live = new LiveConfig(node.config, node.nodeId);
  const validated = new ValidatedTopics(node.config);
  return (name) => {
    const image = currentImage();
    const topic = topicNamed(image, name);
    if (topic === undefined) return undefined;
    live.follow(image);
    const overrides = image.configs.get(configKey(CONFIG_RESOURCE.topic, name)) ?? new Map();
    return {
      partitionCount: topic.partitions.length,
      batchBytesMax: topicSetting("max.message.bytes", overrides, live.current),
      isCompacted: topicSetting("cleanup.policy", overrides, live.current).includes("compact"),
      schemaRules: validated.of(image).get(name) ?? [],
    };
  };
}
