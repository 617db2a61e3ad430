// Finds the topics that a change of configs stops compacting.

import type { Uuid } from "@odradek/base";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  storedTopicConfigs,
} from "@odradek/metadata";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import type { Configs } from "../compatible_configs.ts";
import { type ConfigsChange, resolveDefaults } from "../guards/topic_configs.ts";

const POLICY = "cleanup.policy";
const NO_CONFIGS: Configs = new Map();

export function* topicsLosingCompaction(
  image: ClusterImage,
  change: ConfigsChange & { readonly resourceType: number },
  config: ResolvedConfig,
): Steps<Uuid[]> {
  if (change.resourceType === CONFIG_RESOURCE.topic) {
    const id = image.topicIds.get(change.name);
    if (id === undefined || change.before.get(POLICY) === change.after.get(POLICY)) return [];
    const wasCompacted = change.before.has(POLICY)
      ? isCompacted(change.before, config)
      : mayCompactByDefault(image, config);
    // An unset policy counts as disabled: the same request can change the default.
    const staysCompacted = change.after.has(POLICY) && isCompacted(change.after, config);
    return wasCompacted && !staysCompacted ? [id] : [];
  }
  if (change.resourceType !== CONFIG_RESOURCE.broker) return [];
  const { before, after } = resolveDefaults(change, config);
  if (!isCompacted(NO_CONFIGS, before) || isCompacted(NO_CONFIGS, after)) return [];
  const inheriting: Uuid[] = [];
  yield* forEachInSteps(image.topicIds, ([topic, id]) => {
    if (storedTopicConfigs(image, topic)?.has(POLICY) !== true) inheriting.push(id);
  });
  return inheriting;
}

/** The controller's own configuration lacks other brokers' defaults, and uncommitted ones. */
function mayCompactByDefault(image: ClusterImage, config: ResolvedConfig): boolean {
  const stored = (name: string): Configs =>
    image.configs.get(configKey(CONFIG_RESOURCE.broker, name)) ?? NO_CONFIGS;
  return [...image.brokers.keys()].some((id) =>
    isCompacted(
      NO_CONFIGS,
      config.withDynamic({ cluster: stored(""), broker: stored(String(id)) }),
    ),
  );
}

function isCompacted(configs: Configs, broker: ResolvedConfig): boolean {
  return topicSetting(POLICY, configs, broker).includes("compact");
}
