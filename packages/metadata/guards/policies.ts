// Evaluates the optional topic policies.

import { matchesAny } from "../configs/key_pattern.ts";
import type { ResolvedConfig } from "../configs/resolved_config.ts";
import { parseTopicPolicy, policyNumber, type TopicPolicy } from "../configs/topic_policies.ts";
import { EXTENSION_STATE } from "../extensions/table.ts";
import { canonicalTopicValue, isUnchanged, type TopicChange } from "./state_topics.ts";

export const POLICIES_KEY = EXTENSION_STATE.topicPolicies.key;

const parsed = new WeakMap<ResolvedConfig, readonly TopicPolicy[]>();

export function topicPolicies(config: ResolvedConfig): readonly TopicPolicy[] {
  const policies =
    parsed.get(config) ??
    config
      .value(POLICIES_KEY)
      .map(parseTopicPolicy)
      .filter((policy) => typeof policy !== "string");
  parsed.set(config, policies);
  return policies;
}

/** How the change violates the policy, as a sentence without its period; undefined if not. */
export function policyProblem(
  policy: TopicPolicy,
  name: string,
  change: TopicChange,
): string | undefined {
  if (policy.rule !== ruleOf(change) || !matchesAny([policy.pattern], name)) return undefined;
  if (isUnchanged(change)) return undefined;
  switch (change.kind) {
    case "create":
      return matchesAny(policy.values, name) ? undefined : `The topic name ${name} is not allowed`;
    case "delete":
      return `Topic ${name} is protected from deletion`;
    case "deleteRecords":
      return `The records of topic ${name} are protected from deletion`;
    case "partitions":
      if (distance(policy, change.after) === 0) return undefined;
      return `Topic ${name} would have a partition count of ${change.after}`;
    case "replicas": {
      const { before, after } = change;
      // A reassignment may reach the allowed range in several steps.
      const isCloser = before !== undefined && distance(policy, after) < distance(policy, before);
      if (isCloser || distance(policy, after) === 0) return undefined;
      return `Topic ${name} would have a replication factor of ${after}`;
    }
    case "config": {
      const value = canonicalTopicValue(change.key, change.after);
      if (value === null || allowsValue(policy, value)) return undefined;
      return `Topic ${name} would have ${change.key}=${value}`;
    }
  }
}

const RULES = {
  create: "name",
  delete: "deletion",
  deleteRecords: "record.deletion",
  partitions: "partitions",
  replicas: "replicas",
} as const;

function ruleOf(change: TopicChange): string {
  return change.kind === "config" ? change.key : RULES[change.kind];
}

function allowsValue(policy: TopicPolicy, value: string): boolean {
  if (policy.ranges.length > 0) return distance(policy, policyNumber(policy.rule, value)) === 0;
  return value.split(",").every((entry) => policy.values.includes(entry));
}

/** The distance to the nearest allowed number. */
function distance({ ranges }: TopicPolicy, value: number): number {
  const distances = ranges.map(({ min, max }) => {
    if (min <= value && value <= max) return 0;
    return value < min ? min - value : value - max;
  });
  return Math.min(...distances);
}
