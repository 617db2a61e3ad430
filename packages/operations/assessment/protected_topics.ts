// Finds the deletions that a topic policy forbids. DeleteTopics has no dry run that could show it.

import { type Cluster, unwrap } from "@odradek/client";
import { matchesAny } from "@odradek/metadata/configs/key_pattern";
import { parseTopicPolicy, type TopicPolicy } from "@odradek/metadata/configs/topic_policies";
import { EXEMPT_KEY } from "@odradek/metadata/guards/check";
import { POLICIES_KEY, policyProblem } from "@odradek/metadata/guards/policies";
import { readAccess } from "../snapshot/access.ts";
import { counted } from "../texts.ts";
import type { ChangeFindings } from "./change.ts";
import { unlessRejected } from "./reads.ts";

/** Only warns, and reads only the cluster-wide configs: the controller enforces the policies. */
export async function assessProtection(
  cluster: Cluster,
  { kind, topics }: { kind: "delete" | "deleteRecords"; topics: readonly string[] },
  { consequences }: ChangeFindings,
): Promise<void> {
  if (topics.length === 0) return;
  const policiesOf = await readTopicPolicies(cluster);
  const names = topics.filter((name) =>
    policiesOf(name).some((policy) => policyProblem(policy, name, { kind })),
  );
  if (names.length === 0) return;
  const what = `${kind === "delete" ? "" : "the records of "}${counted("topic", names)}`;
  const message =
    `${POLICIES_KEY} currently protects ${what} from deletion. ` +
    `To override, set the cluster-wide broker config ${EXEMPT_KEY}`;
  consequences.push({ kind: "data-loss", needsOverride: false, message });
}

/** Returns a lookup of the cluster-wide policies, which has none for an exempt topic. */
export async function readTopicPolicies(
  cluster: Cluster,
): Promise<(topic: string) => readonly TopicPolicy[]> {
  if (!(await readAccess(cluster))("DescribeConfigs")) return () => [];
  const defaults = { type: "broker", name: "" } as const;
  const described = cluster.admin.describeConfigs([defaults]);
  const entries = await unlessRejected(described.then((all) => unwrap(all.get(defaults))));
  const listOf = (key: string): string[] => {
    const value = entries?.find(({ name }) => name === key)?.value;
    return value?.split(",").map((entry) => entry.trim()) ?? [];
  };
  const exempt = listOf(EXEMPT_KEY);
  const policies = listOf(POLICIES_KEY)
    .map(parseTopicPolicy)
    .filter((policy) => typeof policy !== "string");
  return (topic) => (matchesAny(exempt, topic) ? [] : policies);
}
