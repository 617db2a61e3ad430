// Rejects a change of a topic that breaks the cluster's state or violates a policy, unless the
// operator has exempted the topic.

import { Refusal } from "@odradek/protocol/refusal";
import { matchesAny } from "../configs/key_pattern.ts";
import type { ResolvedConfig } from "../configs/resolved_config.ts";
import { POLICIES_KEY, policyProblem, topicPolicies } from "./policies.ts";
import { isStateTopic, stateTopicProblem, type TopicChange } from "./state_topics.ts";

/** A broker config, because Kafka and earlier releases accept unknown keys only for brokers. */
export const EXEMPT_KEY = "odradek.guards.exempt";

export interface ViolatedRule {
  /** Groups similar violations for rate-limited logging. It contains no client input. */
  readonly kind: string;
  readonly rule: string;
  /** The topic or config key whose exemption allows the change. */
  readonly subject: string;
}

export class GuardViolation extends Refusal {
  readonly kind: string;

  constructor(problem: string, { kind, rule, subject }: ViolatedRule) {
    super(
      "POLICY_VIOLATION",
      `${problem} (rule ${rule}). To override, set the cluster-wide broker config ` +
        `${EXEMPT_KEY}=${subject}, and delete it afterwards.`,
    );
    this.kind = kind;
  }
}

export function isExempt(subject: string, config: ResolvedConfig): boolean {
  return matchesAny(config.value(EXEMPT_KEY), subject);
}

/**
 * Throws GuardViolation for the first change that is not allowed. Policies do not apply to the
 * topics that hold state, which brokers must be able to create and replicate.
 */
export function checkTopicChanges(
  name: string,
  changes: readonly TopicChange[],
  config: ResolvedConfig,
): void {
  if (isExempt(name, config)) return;
  const policies = isStateTopic(name) ? [] : topicPolicies(config);
  for (const change of changes) {
    const breakage = stateTopicProblem(name, change);
    if (breakage !== undefined) {
      const kind = `${name} ${change.kind}`;
      throw new GuardViolation(breakage, { kind, rule: "internal-topics", subject: name });
    }
    for (const policy of policies) {
      const problem = policyProblem(policy, name, change);
      if (problem === undefined) continue;
      const rule = `"${policy.text}" of ${POLICIES_KEY}`;
      throw new GuardViolation(problem, { kind: policy.rule, rule, subject: name });
    }
  }
}
