// Applies the guards to the effective configs of topics: when a topic is created, when its configs
// change, and when a broker default that it inherits changes.

import { forEachInSteps, type Steps } from "@odradek/base/steps";
import { type ClusterImage, CONFIG_RESOURCE, configKey } from "@odradek/metadata";
import {
  inheritedOfTopic,
  type ResolvedConfig,
  topicDefinition,
} from "@odradek/metadata/configs/mod";
import { checkTopicChanges, isExempt } from "@odradek/metadata/guards/check";
import { topicPolicies } from "@odradek/metadata/guards/policies";
import {
  isStateTopic,
  safeInherited,
  stateTopic,
  type TopicChange,
} from "@odradek/metadata/guards/state_topics";
import type { Configs } from "../compatible_configs.ts";

/** The configs that are set for a resource, before and after a request. */
export interface ConfigsChange {
  readonly name: string;
  readonly before: Configs;
  readonly after: Configs;
}

interface NewTopic {
  readonly name: string;
  readonly partitions: number;
  readonly replicas: number;
  readonly configs: Configs;
}

/** The required configs that a state topic can inherit. See `safeInherited` for the others. */
const INHERITABLE_KEYS = ["cleanup.policy", "retention.ms"];

/** Adds the configs that a new state topic requires, if the request omits them. */
export function withRequiredConfigs(
  name: string,
  requested: Configs,
  config: ResolvedConfig,
): Configs {
  const required = stateTopic(name)?.requiredConfigs;
  if (required === undefined || isExempt(name, config)) return requested;
  const added = [...required].filter(
    ([key]) => INHERITABLE_KEYS.includes(key) && !requested.has(key),
  );
  return new Map([...requested, ...added]);
}

export function checkNewTopic(topic: NewTopic, config: ResolvedConfig): void {
  const { name, configs } = topic;
  const changes: TopicChange[] = [
    { kind: "create" },
    { kind: "partitions", after: topic.partitions },
    { kind: "replicas", after: topic.replicas },
  ];
  // No broker default may prevent the creation of a state topic.
  for (const key of isStateTopic(name) ? configs.keys() : policyKeys(config)) {
    changes.push({ kind: "config", key, after: configs.get(key) ?? inherited(name, key, config) });
  }
  checkTopicChanges(name, changes, config);
}

export function checkTopicConfigs(
  { name, before, after }: ConfigsChange,
  config: ResolvedConfig,
): void {
  const changes = [...new Set([...before.keys(), ...after.keys()])].map((key) => ({
    kind: "config" as const,
    key,
    before: before.get(key) ?? inherited(name, key, config),
    after: after.get(key) ?? inherited(name, key, config),
  }));
  checkTopicChanges(name, changes, config);
}

/** Checks the topics that inherit a changed config of one broker, or of all if `name` is empty. */
export function* checkInheritedConfigs(
  image: ClusterImage,
  change: ConfigsChange,
  config: ResolvedConfig,
): Steps {
  const { before: old, after: current } = resolveDefaults(change, config);
  for (const key of new Set([...INHERITABLE_KEYS, ...policyKeys(config)])) {
    const [before, after] = [inheritedOfTopic(key, old), inheritedOfTopic(key, current)];
    if (before === after) continue;
    yield* forEachInSteps(image.topicIds, ([topic]) => {
      if (isStateTopic(topic) && !INHERITABLE_KEYS.includes(key)) return;
      if (image.configs.get(configKey(CONFIG_RESOURCE.topic, topic))?.has(key)) return;
      checkTopicChanges(topic, [{ kind: "config", key, before, after }], config);
    });
  }
}

/** The configuration that topics inherit from, before and after a change of broker configs. */
export function resolveDefaults(
  change: ConfigsChange,
  config: ResolvedConfig,
): Record<"before" | "after", ResolvedConfig> {
  const resolve = (configs: Configs): ResolvedConfig =>
    config.withDynamic(
      change.name === ""
        ? { ...config.dynamic, cluster: configs, broker: new Map() }
        : { ...config.dynamic, broker: configs },
    );
  return { before: resolve(change.before), after: resolve(change.after) };
}

function inherited(topic: string, key: string, config: ResolvedConfig): string | null {
  return safeInherited(topic, key, inheritedOfTopic(key, config));
}

function policyKeys(config: ResolvedConfig): ReadonlySet<string> {
  const rules = topicPolicies(config).map(({ rule }) => rule);
  return new Set(rules.filter((rule) => topicDefinition(rule) !== undefined));
}
