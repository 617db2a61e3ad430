// Warns at startup of topic configs that Kafka stored and this release ignores.

import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  ignoredTopicConfigs,
  isTieredByKafka,
} from "@odradek/metadata";
import { isHiddenKey } from "@odradek/metadata/extensions/keys";

/** One line per config key. This broker has no replicas of topics that Kafka has tiered. */
export function ignoredConfigWarnings({ topics, configs }: ClusterImage): string[] {
  const ignored = [...topics.values()].flatMap(({ name: topic }) => {
    const own = configs.get(configKey(CONFIG_RESOURCE.topic, topic));
    if (own === undefined || isTieredByKafka(own)) return [];
    return ignoredTopicConfigs(own)
      .filter(({ name }) => !isHiddenKey(name))
      .map((config) => ({ topic, ...config }));
  });
  return Array.from(
    Map.groupBy(ignored, ({ name }) => name),
    ([name, [first, ...others]]) => {
      const more = others.length === 0 ? "" : ` and ${others.length} more`;
      const what = `Ignoring ${name} of topic ${first?.topic}${more} (${first?.problem})`;
      return `${what}: change or delete it with odradek configs alter`;
    },
  );
}
