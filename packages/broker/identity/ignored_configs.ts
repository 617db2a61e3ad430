// Warns at startup of topic configs that Kafka stored and this release ignores.

import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  ignoredTopicConfigs,
  isTieredConfig,
} from "@odradek/metadata";

/** One line per config key. Tiered topics are left out: this broker has none of their replicas. */
export function ignoredConfigWarnings({ topics, configs }: ClusterImage): string[] {
  const ignored = [...topics.values()].flatMap(({ name: topic }) => {
    const own = configs.get(configKey(CONFIG_RESOURCE.topic, topic));
    if (own === undefined || isTieredConfig(own)) return [];
    return ignoredTopicConfigs(own).map((config) => ({ topic, ...config }));
  });
  return Array.from(
    Map.groupBy(ignored, ({ name }) => name),
    ([name, [first, ...others]]) => {
      const more = others.length === 0 ? "" : ` and ${others.length} more`;
      const what = `Ignoring ${name} of topic ${first?.topic}${more} (${first?.problem})`;
      return `${what}: change or delete it with odradek configs --alter`;
    },
  );
}
