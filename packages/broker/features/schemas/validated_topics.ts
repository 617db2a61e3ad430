// Finds the topics that validate schema ids, at a cost that depends on what has changed.

import { type ClusterImage, CONFIG_RESOURCE, configKey, EMPTY_IMAGE } from "@odradek/metadata";
import { type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import type { SubjectNameStrategy } from "@odradek/schemas/subjects";

/** The requirement on either the keys or the values of a topic. */
export interface SchemaRule {
  readonly topic: string;
  readonly isKey: boolean;
  readonly strategy: SubjectNameStrategy;
}

const TOPIC_PREFIX = configKey(CONFIG_RESOURCE.topic, "");

export class ValidatedTopics {
  readonly #config: ResolvedConfig;
  readonly #rules = new Map<string, readonly SchemaRule[]>();
  #configs = EMPTY_IMAGE.configs;

  constructor(config: ResolvedConfig) {
    this.#config = config;
  }

  /** The rules by topic name; topics without validation are absent. */
  of({ configs }: ClusterImage): ReadonlyMap<string, readonly SchemaRule[]> {
    if (configs === this.#configs) return this.#rules;
    for (const key of configs.changedKeys(this.#configs)) {
      if (!key.startsWith(TOPIC_PREFIX)) continue;
      const topic = key.slice(TOPIC_PREFIX.length);
      const rules = this.#read(topic, configs.get(key) ?? new Map());
      if (rules.length > 0) this.#rules.set(topic, rules);
      else this.#rules.delete(topic);
    }
    this.#configs = configs;
    return this.#rules;
  }

  #read(topic: string, overrides: ReadonlyMap<string, string>): SchemaRule[] {
    const config = this.#config;
    return (["key", "value"] as const)
      .filter((part) => topicSetting(`confluent.${part}.schema.validation`, overrides, config))
      .map((part) => {
        const name = topicSetting(`confluent.${part}.subject.name.strategy`, overrides, config);
        const strategy = name.slice(name.lastIndexOf(".") + 1) as SubjectNameStrategy;
        return { topic, isKey: part === "key", strategy };
      });
  }
}
