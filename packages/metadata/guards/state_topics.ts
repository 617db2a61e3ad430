// The topics that hold the cluster's own state, and the changes that break them. The controller
// rejects these changes; tools use the same rule to assess a change, also on Apache Kafka.

import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { topicDefinition } from "../configs/catalogue.ts";
import { parseConfig } from "../configs/parse.ts";
import type { ResolvedConfig } from "../configs/resolved_config.ts";
import { inheritedOfTopic } from "../configs/topic_config.ts";

/** One aspect of a change of a topic. `before` is absent if the topic is being created. */
export type TopicChange =
  | { readonly kind: "create" | "delete" | "deleteRecords" }
  | { readonly kind: "partitions" | "replicas"; readonly before?: number; readonly after: number }
  | TopicConfigChange;

/** The values are effective ones: after a reset, `after` is the inherited value. */
export interface TopicConfigChange {
  readonly kind: "config";
  readonly key: string;
  readonly before?: string | null;
  readonly after: string | null;
}

export interface StateTopic {
  /** A noun phrase for messages. */
  readonly holds: string;
  /** With any other value, the log loses state or grows without limit. */
  readonly requiredConfigs: ReadonlyMap<string, string>;
}

const COMPACTED = new Map([["cleanup.policy", "compact"]]);
/** The share coordinator deletes obsolete records itself, and needs all updates of a key. */
const PRUNED = new Map([
  ["cleanup.policy", "delete"],
  ["retention.ms", "-1"],
  ["retention.bytes", "-1"],
]);

/** Confluent's registry has the same requirements for `_schemas`, so its owner is irrelevant. */
const STATE_TOPICS: ReadonlyMap<string, StateTopic> = new Map([
  ["__consumer_offsets", { holds: "the offsets of all groups", requiredConfigs: COMPACTED }],
  ["__transaction_state", { holds: "the state of all transactions", requiredConfigs: COMPACTED }],
  ["__share_group_state", { holds: "the state of all share groups", requiredConfigs: PRUNED }],
  [SCHEMAS_TOPIC, { holds: "the registry's schemas", requiredConfigs: COMPACTED }],
]);

const SIZE_LIMITS = [
  "max.message.bytes",
  "max.decompressed.message.bytes",
  "internal.segment.bytes",
];
/** Just below the default of every Kafka release. */
export const SIZE_LIMIT_MIN = 1_000_000;
const APPLICATION_FEATURES = [
  "confluent.key.schema.validation",
  "confluent.value.schema.validation",
  "errors.deadletterqueue.group.enable",
];

export function stateTopic(name: string): StateTopic | undefined {
  return STATE_TOPICS.get(name);
}

/** Whether this is an internal topic or the schema registry's. */
export function isStateTopic(name: string): boolean {
  return STATE_TOPICS.has(name);
}

/**
 * The value that a topic uses instead of `inherited`, the broker's. No broker config may block the
 * writes of a state topic, or delete its records by size. Kafka makes no such exception.
 */
export function safeInherited(topic: string, key: string, inherited: string | null): string | null {
  const required = stateTopic(topic)?.requiredConfigs;
  if (required === undefined || inherited === null) return inherited;
  if (key === "retention.bytes") return required.get(key) ?? inherited;
  return SIZE_LIMITS.includes(key) && Number(inherited) < SIZE_LIMIT_MIN
    ? `${SIZE_LIMIT_MIN}`
    : inherited;
}

/** The topic configs in which `safeInherited` differs from the broker's config. */
export function safeDefaults(topic: string, config: ResolvedConfig): Map<string, string> {
  const defaults = new Map<string, string>();
  for (const key of isStateTopic(topic) ? ["retention.bytes", ...SIZE_LIMITS] : []) {
    const inherited = inheritedOfTopic(key, config);
    const value = safeInherited(topic, key, inherited);
    if (value !== null && value !== inherited) defaults.set(key, value);
  }
  return defaults;
}

/**
 * Why the change breaks the topic, as a sentence without its period. Undefined if it does not, or
 * if the topic holds no state. A value that stays the same is never a problem.
 */
export function stateTopicProblem(name: string, change: TopicChange): string | undefined {
  const topic = stateTopic(name);
  const problem = topic && problemOf(name, topic, change);
  return topic && problem && `Topic ${name} holds ${topic.holds}: ${problem}`;
}

/** The spelling that DescribeConfigs uses, so that equal values compare equal. */
export function canonicalTopicValue(key: string, text: string | null): string | null {
  const definition = topicDefinition(key);
  const parsed = definition && text !== null ? parseConfig(definition, text) : undefined;
  return parsed?.ok ? parsed.text : text;
}

export function isUnchanged(change: TopicChange): boolean {
  if (!("after" in change) || change.before === undefined) return false;
  if (change.kind !== "config") return change.before === change.after;
  const { key, before, after } = change;
  return canonicalTopicValue(key, before) === canonicalTopicValue(key, after);
}

function problemOf(name: string, topic: StateTopic, change: TopicChange): string | undefined {
  if (isUnchanged(change)) return undefined;
  switch (change.kind) {
    case "delete":
      return "deleting it would lose that data";
    case "deleteRecords":
      return "deleting its records would lose that data";
    case "partitions":
      if (name === SCHEMAS_TOPIC) {
        return change.after > 1 ? `it must have one partition, not ${change.after}` : undefined;
      }
      if (change.before === undefined) return undefined;
      return (
        `with ${change.after} partitions instead of ${change.before}, ` +
        "coordinators would no longer find that data"
      );
    case "config":
      return configProblem(topic, change);
    case "create":
    case "replicas":
      return undefined;
  }
}

function configProblem(topic: StateTopic, change: TopicConfigChange): string | undefined {
  const { key, before } = change;
  const after = canonicalTopicValue(key, change.after);
  const required = APPLICATION_FEATURES.includes(key) ? "false" : topic.requiredConfigs.get(key);
  if (required !== undefined && after !== required) {
    return `${key} must be ${required}, but would be ${after || "empty"}`;
  }
  const min = Math.min(SIZE_LIMIT_MIN, Number(before ?? Infinity));
  if (!SIZE_LIMITS.includes(key) || after === null || Number(after) >= min) return undefined;
  return `${key} must be at least ${SIZE_LIMIT_MIN} for its writes to succeed, not ${after}`;
}
