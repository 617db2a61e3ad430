// Finds the settings with which `_schemas` can lose an acknowledged write, so that its id is given
// to another schema. A topic that another registry has created often has them.

import { type ClusterImage, CONFIG_RESOURCE, configKey, topicNamed } from "@odradek/metadata";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { managedTopics, openBrokers } from "../../cluster/internal_topics/definitions.ts";
import { nextStep } from "../../cluster/internal_topics/next_step.ts";

const SAFE_REPLICAS = 3;

/** Returns each unsafe setting with its remedy, except those that the broker is correcting. */
export function unsafeSettings(image: ClusterImage, config: ResolvedConfig): string[] {
  const topic = topicNamed(image, SCHEMAS_TOPIC);
  if (topic === undefined) return [];
  const overrides = image.configs.get(configKey(CONFIG_RESOURCE.topic, SCHEMAS_TOPIC)) ?? new Map();
  const problems: string[] = [];
  if (topicSetting("unclean.leader.election.enable", overrides, config)) {
    problems.push("unclean.leader.election.enable is true (set it to false)");
  }
  const definition = managedTopics(config).find(({ name }) => name === SCHEMAS_TOPIC);
  if (definition && nextStep(definition, topic, { image, config }).kind !== "none") return problems;
  const replicas = topic.partitions[0]?.replicas.length ?? 0;
  const possible = Math.min(SAFE_REPLICAS, openBrokers(image).length);
  if (replicas < possible) {
    problems.push(`the replication factor is ${replicas} (raise it to ${possible})`);
  }
  if (replicas >= SAFE_REPLICAS && topicSetting("min.insync.replicas", overrides, config) < 2) {
    problems.push("min.insync.replicas is 1 (set it to 2)");
  }
  if (replicas < SAFE_REPLICAS && topicSetting("flush.messages", overrides, config) > 1) {
    problems.push(
      `it has fewer than ${SAFE_REPLICAS} replicas and is not flushed (set flush.messages=1)`,
    );
  }
  return problems;
}
