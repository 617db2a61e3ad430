// Checks that the old primary can create the topics that a failback copies as a whole. The
// controller creates them by the rules of CreateTopics, but only after the producers are fenced.

import { unlessAborted } from "@odradek/base";
import { BrokerRefused } from "@odradek/client";
import type { TopicPolicy } from "@odradek/metadata/configs/topic_policies";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { POLICIES_KEY, policyProblem } from "@odradek/metadata/guards/policies";
import { isStateTopic, type TopicChange } from "@odradek/metadata/guards/state_topics";
import type { SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { readTopicPolicies } from "../../assessment/protected_topics.ts";
import type { OperationContext } from "../../operation.ts";
import { forEachTopic } from "../each_topic.ts";
import type { ReversalState } from "./state.ts";

interface Copies {
  /** The topics that the old primary deletes, and copies again. */
  readonly deleted: ReadonlySet<string>;
  readonly sourceOf: (name: string) => SourceTopic;
}

interface Creation {
  readonly name: string;
  readonly partitions: number;
  /** -1 for the broker default. */
  readonly replicationFactor: number;
  readonly configs: Record<string, string>;
}

/** CreateTopics rejects an existing name before it checks anything else. */
const UNUSED_NAME = "odradek-failback-dry-run";

export async function creationObstacles(
  old: OperationContext,
  { settings, promoted }: ReversalState,
  { deleted, sourceOf }: Copies,
): Promise<string[]> {
  const mirrors = promoted.filter((pair) => pair.old === undefined || deleted.has(pair.name));
  if (mirrors.length === 0) return [];
  const policiesOf = await readTopicPolicies(old.cluster);
  const obstacles: string[] = [];
  await forEachTopic(mirrors, async ({ name, old: replaced }) => {
    const source = sourceOf(name);
    const topic = {
      name,
      partitions: source.partitionCount,
      replicationFactor: Math.max(settings.replicationFactor, replaced?.replicationFactor ?? -1),
      configs: Object.fromEntries(source.configs.map((one) => [one.name, one.value])),
    };
    const problem = replaced
      ? await replacementProblem(old, topic, policiesOf(name))
      : await creationProblem(old, topic, policiesOf(name));
    if (problem !== undefined) {
      obstacles.push(`The old primary cannot create topic ${name}: ${problem}`);
    }
  });
  return obstacles.sort();
}

async function creationProblem(
  old: OperationContext,
  topic: Creation,
  policies: readonly TopicPolicy[],
): Promise<string | undefined> {
  const rejection = await dryRun(old, topic);
  // The dry run needs the Create permission, but the failback does not.
  const isUnchecked = rejection?.error === "TOPIC_AUTHORIZATION_FAILED";
  return isUnchecked ? policyViolation(topic, policies) : rejection?.message;
}

/** Policies depend on the name, so a dry run with another name checks only the placement. */
async function replacementProblem(
  old: OperationContext,
  topic: Creation,
  policies: readonly TopicPolicy[],
): Promise<string | undefined> {
  const rejection = await dryRun(old, { ...topic, name: UNUSED_NAME, partitions: 1, configs: {} });
  if (rejection?.error === "INVALID_REPLICATION_FACTOR") return rejection.message;
  if (policies.length === 0) return undefined;
  // The new topic keeps the configs that a link does not copy.
  const resource = { type: "topic", name: topic.name } as const;
  const described = await unlessAborted(old.cluster.admin.describeConfigs([resource]), old.signal);
  const entries = described.get(resource);
  const kept = Array.isArray(entries) ? entries : [];
  const configs = Object.fromEntries(
    kept.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])),
  );
  return policyViolation({ ...topic, configs: { ...configs, ...topic.configs } }, policies);
}

async function dryRun(
  { cluster, signal }: OperationContext,
  topic: Creation,
): Promise<BrokerRefused | undefined> {
  const outcomes = cluster.admin.createTopics([topic], { validateOnly: true });
  const outcome = (await unlessAborted(outcomes, signal)).get(topic);
  return outcome instanceof BrokerRefused ? outcome : undefined;
}

function policyViolation(
  { name, partitions, replicationFactor, configs }: Creation,
  policies: readonly TopicPolicy[],
): string | undefined {
  if (isStateTopic(name)) return undefined;
  const changes: TopicChange[] = [
    { kind: "create" },
    { kind: "partitions", after: partitions },
    ...Object.entries(configs).map(([key, after]) => ({ kind: "config", key, after }) as const),
  ];
  if (replicationFactor > 0) changes.push({ kind: "replicas", after: replicationFactor });
  for (const policy of policies) {
    const problem = changes.map((one) => policyProblem(policy, name, one)).find(Boolean);
    if (problem === undefined) continue;
    return (
      `${problem} (rule "${policy.text}" of ${POLICIES_KEY}). ` +
      `To override, set the cluster-wide broker config ${EXEMPT_KEY}=${name}`
    );
  }
  return undefined;
}
