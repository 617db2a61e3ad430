// What a link copies: which topics and groups, and which configs of a topic. Pure.

import { LinearPattern } from "@odradek/base/patterns/linear_pattern";
import { alternativesOf } from "@odradek/base/patterns/literal_names";
import { PatternError } from "@odradek/base/patterns/pattern_error";
import type { LinkSettings, SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { TopicConfigName } from "../configs/catalogue.ts";
import { validateTopicConfig } from "../configs/topic_config.ts";
import type { ClusterImage } from "../image.ts";
import { storedTopicConfigs } from "../tiering/topic_tiering.ts";

type Configs = SourceTopic["configs"];

/** Their effective values are copied, because the defaults of two clusters differ. */
export const COPIED_CONFIGS: readonly string[] = [
  "cleanup.policy",
  "compression.type",
  "delete.retention.ms",
  "max.compaction.lag.ms",
  "max.message.bytes",
  "message.timestamp.after.max.ms",
  "message.timestamp.before.max.ms",
  "message.timestamp.type",
  "min.cleanable.dirty.ratio",
  "min.compaction.lag.ms",
  "retention.bytes",
  "retention.ms",
  "segment.bytes",
  "segment.ms",
] satisfies TopicConfigName[];

/** It keeps a stored link below the 32,767 bytes of a config value. */
const SETTINGS_LENGTH_MAX = 10_000;

const VENDOR_PREFIXES = ["_confluent", "_redpanda"];

export function linkNameProblem(name: string): string | undefined {
  if (/^[a-z0-9-]{1,64}$/.test(name)) return undefined;
  return `Invalid link name "${name}": expected 1 to 64 of a-z, 0-9 and -`;
}

/** Throws Refusal. */
export function checkLinkSettings(name: string, settings: LinkSettings): void {
  const nameProblem = linkNameProblem(name);
  if (nameProblem !== undefined) throw invalid(nameProblem);
  if (JSON.stringify(settings).length > SETTINGS_LENGTH_MAX) {
    throw invalid(`The settings of a link may have at most ${SETTINGS_LENGTH_MAX} characters`);
  }
  const { bytesPerSecond, replicationFactor, topicConfigs, startTimeMs = -1 } = settings;
  if (!Number.isSafeInteger(startTimeMs) || startTimeMs < -1) {
    throw invalid(`Invalid start time ${startTimeMs}: expected milliseconds since 1970`);
  }
  if (!Number.isSafeInteger(bytesPerSecond) || bytesPerSecond < 0) {
    throw invalid(`Invalid rate ${bytesPerSecond}: expected bytes per second, or 0 for no limit`);
  }
  if (replicationFactor < 1 && replicationFactor !== -1) {
    throw invalid(`Invalid replication factor ${replicationFactor}: expected at least 1`);
  }
  for (const config of topicConfigs) {
    const problem = validateTopicConfig(config.name, config.value);
    if (problem !== undefined) throw invalid(problem.message);
  }
  topicFilter(settings);
  groupFilter(settings);
}

/** A vendor's internal topic is copied only if the link's pattern contains its prefix. */
export function isSkippedVendorTopic(topic: string, { topicPattern }: LinkSettings): boolean {
  // The topics of ksqlDB are the state of an application.
  if (topic.startsWith("_confluent-ksql-")) return false;
  return VENDOR_PREFIXES.some((one) => topic.startsWith(one) && !topicPattern.includes(one));
}

export function topicFilter(settings: LinkSettings): (topic: string) => boolean {
  const matches = patternFilter(settings);
  return (topic) => matches(topic) && !isSkippedVendorTopic(topic, settings);
}

/** Kafka begins the names of internal topics with two underscores. */
export function patternFilter(settings: LinkSettings): (topic: string) => boolean {
  const included = compile(settings.topicPattern);
  const excluded = compile(settings.excludedTopicPattern);
  return (topic) => !topic.startsWith("__") && included.matches(topic) && !excluded.matches(topic);
}

export function groupFilter(settings: LinkSettings): (groupId: string) => boolean {
  const { groupPattern, excludedGroupPattern } = settings;
  const isIncluded = groupMatcher(groupPattern);
  const isExcluded = excludedGroupPattern ? groupMatcher(excludedGroupPattern) : undefined;
  return (groupId) => isIncluded(groupId) && isExcluded?.(groupId) !== true;
}

/** A group id can contain operators, as `$Default` does, and must still match itself. */
function groupMatcher(pattern: string): (groupId: string) => boolean {
  const compiled = compile(pattern);
  const ids = new Set([pattern, ...alternativesOf(pattern)]);
  return (groupId) => ids.has(groupId) || compiled.matches(groupId);
}

/** -1 for the whole log. A compacted topic is a table, which needs its old records too. */
export function startTimeOf({ startTimeMs = -1 }: LinkSettings, isCompacted: boolean): number {
  return isCompacted ? -1 : startTimeMs;
}

/** Applies a link's overrides, except where they would delete schemas or tier a compacted log. */
export function withOverrides(topic: string, copied: Configs, settings: LinkSettings): Configs {
  if (topic === SCHEMAS_TOPIC) return [...copied, { name: "flush.messages", value: "1" }];
  const all = new Map([...copied, ...settings.topicConfigs].map((one) => [one.name, one]));
  if (all.get("cleanup.policy")?.value.includes("compact")) all.delete("remote.storage.enable");
  return [...all.values()];
}

export function changedConfigs(image: ClusterImage, source: SourceTopic): Configs {
  const stored = storedTopicConfigs(image, source.name);
  return source.configs.filter(({ name, value }) => stored?.get(name) !== value);
}

function compile(pattern: string): LinearPattern {
  try {
    return new LinearPattern(pattern);
  } catch (error) {
    if (!(error instanceof PatternError)) throw error;
    throw invalid(`Invalid regular expression "${pattern}": ${error.message}`);
  }
}

function invalid(message: string): Refusal {
  return new Refusal("INVALID_REQUEST", message);
}
