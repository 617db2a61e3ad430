// Finds the topics that a change of configs or of a broker's file stops compacting.

import type { Uuid } from "@odradek/base";
import { forEachInSteps, type Steps } from "@odradek/base/steps";
import {
  type BrokerImage,
  type ClusterImage,
  CONFIG_RESOURCE,
  storedTopicConfigs,
} from "@odradek/metadata";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import {
  DEFAULT_COMPACTION_FEATURE,
  formerCompactionRecords,
  mayCompactByDefault,
} from "@odradek/metadata/extensions/former_compaction";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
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
  return yield* inheritingTopics(image);
}

/** The marks to write when a registration ends. `features` are those of the next one, if any. */
export function* staticCompactionRecords(
  image: ClusterImage,
  broker: BrokerImage | undefined,
  features: readonly { readonly name: string }[] = [],
): Steps<MetadataRecordDraft[]> {
  if (broker?.features.has(DEFAULT_COMPACTION_FEATURE) !== true) return [];
  if (features.some(({ name }) => name === DEFAULT_COMPACTION_FEATURE)) return [];
  return formerCompactionRecords(image, new Set(yield* inheritingTopics(image)));
}

function* inheritingTopics(image: ClusterImage): Steps<Uuid[]> {
  const inheriting: Uuid[] = [];
  yield* forEachInSteps(image.topicIds, ([topic, id]) => {
    if (storedTopicConfigs(image, topic)?.has(POLICY) !== true) inheriting.push(id);
  });
  return inheriting;
}

function isCompacted(configs: Configs, broker: ResolvedConfig): boolean {
  return topicSetting(POLICY, configs, broker).includes("compact");
}
