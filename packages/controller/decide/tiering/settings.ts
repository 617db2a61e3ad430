// Kafka's rules for the effective configs of a tiered topic (KIP-405, KIP-950).

import { forEachInSteps, type Steps } from "@odradek/base/steps";
import { type ClusterImage, storedTopicConfigs, tieringIdOf, tierLimits } from "@odradek/metadata";
import { inheritedOfTopic, type ResolvedConfig, topicSetting } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import type { Configs } from "../compatible_configs.ts";
import { type ConfigsChange, resolveDefaults } from "../guards/topic_configs.ts";

/** The topic configs that `tieringProblems` reads. */
const CHECKED_KEYS = [
  "cleanup.policy",
  "remote.log.copy.disable",
  ...["retention", "local.retention", "remote.copy.lag"].flatMap((key) => [
    `${key}.ms`,
    `${key}.bytes`,
  ]),
];

/** Why a tiered topic cannot have these configs; empty if it can. */
export function tieringProblems(configs: Configs, broker: ResolvedConfig): string[] {
  const isCompacted = topicSetting("cleanup.policy", configs, broker).includes("compact");
  return [
    isCompacted ? "A tiered topic cannot be compacted: use cleanup.policy=delete" : undefined,
    limitProblem("bytes", configs, broker),
    limitProblem("ms", configs, broker),
  ].filter((problem) => problem !== undefined);
}

function limitProblem(
  unit: "ms" | "bytes",
  configs: Configs,
  broker: ResolvedConfig,
): string | undefined {
  const { total, local, copyLag } = tierLimits(unit, configs, broker);
  const localText = `local.retention.${unit}=${local}`;
  const totalText = `retention.${unit}=${total}`;
  if (total >= 0 && (local < 0 || local > total)) {
    return `${localText} exceeds ${totalText}: lower it, or set it to -2`;
  }
  if (local >= 0 && copyLag > local) {
    return `remote.copy.lag.${unit}=${copyLag} exceeds ${localText}: lower it, or set it to -1`;
  }
  if (local !== total && topicSetting("remote.log.copy.disable", configs, broker)) {
    return `With remote.log.copy.disable=true, ${localText} must be -2 or equal to ${totalText}`;
  }
  return undefined;
}

/** Rejects broker defaults that a tiered topic would inherit and cannot have. */
export function* checkTieringDefaults(
  image: ClusterImage,
  change: ConfigsChange,
  config: ResolvedConfig,
): Steps {
  const { before, after } = resolveDefaults(change, config);
  const isSame = (key: string) => inheritedOfTopic(key, before) === inheritedOfTopic(key, after);
  if (CHECKED_KEYS.every(isSame)) return;
  yield* forEachInSteps(image.topicIds, ([topic]) => {
    const configs = storedTopicConfigs(image, topic) ?? new Map();
    if (tieringIdOf(configs) === undefined) return;
    const isNew = (problem: string) => !tieringProblems(configs, before).includes(problem);
    const problem = tieringProblems(configs, after).find(isNew);
    if (problem === undefined) return;
    throw new Refusal("INVALID_CONFIG", `Tiered topic ${topic} inherits this config. ${problem}`);
  });
}
