// Assesses a change before it is made, for the commands, `apply` and the console. It changes
// nothing, and reads only what the kinds of requests in the change require.

import type { Acl, Cluster } from "@odradek/client";
import {
  isStateTopic,
  safeInherited,
  stateTopicProblem,
} from "@odradek/metadata/guards/state_topics";
import { aclCodes } from "@odradek/client/admin/security/acls";
import { topicsOf } from "../texts.ts";
import { assessAclChange } from "./access_changes.ts";
import { aclLockouts, isClusterAcl } from "./acl_lockouts.ts";
import type { ChangeAssessment, ChangeFindings, ProposedChange } from "./change.ts";
import { assessCredentials } from "./credentials.ts";
import { readBrokerResets, readTransitions } from "./effective_configs.ts";
import { assessDeletions, assessExpiry } from "./expiry.ts";
import { assessFirstAcls } from "./first_acls.ts";
import { ignoredGroupAcls, ineffectiveAcls, isOfGroup } from "./ineffective_acls.ts";
import { idleConfigs } from "./mistakes/idle_configs.ts";
import {
  checkQuota,
  connectionLockouts,
  securityChanges,
  tinyQuotas,
  tinySizeLimits,
  wideDenials,
} from "./mistakes/limits.ts";
import { checkNewNames, unknownNames } from "./mistakes/names.ts";
import { permissionObstacles, type RequiredPermission } from "./permissions.ts";
import { assessProtection } from "./protected_topics.ts";
import { hasGuards, readPrincipals, unlessRejected } from "./reads.ts";
import { assessRecordDeletions, assessWrites, compactionObstacles } from "./records.ts";
import { assessRollback } from "./rollback.ts";
import type { TopicTransition } from "./tightening.ts";
import { assessUntiering } from "./remote_records.ts";

export interface AssessOptions {
  /** Adds what matters only to a user who has yet to decide, such as a deleted topic's size. */
  readonly isPreview: boolean;
  /** Adds the doubts about a single change that a person has typed. A manifest would raise many. */
  readonly isInteractive?: boolean;
}

export async function assessChange(
  cluster: Cluster,
  change: ProposedChange,
  { isPreview, isInteractive = false }: AssessOptions,
): Promise<ChangeAssessment> {
  const { alterConfig = [], deleteTopic = [], deleteRecords = [], writeRecord = [] } = change;
  const findings: ChangeFindings = { consequences: [], inherited: [], unknown: [] };
  const { clusterId } = await cluster.admin.describeCluster();
  const missingPermissions = await permissionObstacles(cluster, requiredPermissions(change));
  await checkInput(cluster, change);
  await assessAccess(cluster, change, findings);
  findings.consequences.push(
    ...wideDenials(change.createAcl ?? []),
    ...tinyQuotas(change.alterQuota ?? []),
    ...connectionLockouts(alterConfig),
    ...tinySizeLimits(alterConfig),
  );
  if (isInteractive && missingPermissions.length === 0)
    await assessTyped(cluster, change, findings);
  // Controllers serve neither topic metadata nor offsets.
  if (!cluster.settings.ofControllers) {
    const transitions = await readTransitions(cluster, alterConfig, findings);
    const problems = await stateTopicProblems(cluster, change, transitions);
    // A cluster with guards rejects these changes itself, and has its own override.
    const needsOverride = problems.length > 0 && !(await hasGuards(cluster));
    for (const message of problems) {
      findings.consequences.push({ kind: "data-loss", needsOverride, message });
    }
    await assessExpiry(
      cluster,
      transitions.filter(({ topic }) => !isStateTopic(topic)),
      findings,
    );
    await assessUntiering(cluster, transitions, findings);
    await assessRollback(cluster, { ...change, transitions }, findings);
    if (missingPermissions.length === 0) await assessWrites(cluster, writeRecord, findings);
    if (isPreview) {
      await assessDeletions(cluster, deleteTopic, findings);
      await assessRecordDeletions(cluster, deleteRecords, findings);
      await assessFirstAcls(cluster, change.createAcl ?? [], findings);
      await assessProtection(cluster, { kind: "delete", topics: deleteTopic }, findings);
      await assessProtection(
        cluster,
        { kind: "deleteRecords", topics: topicsOf(deleteRecords) },
        findings,
      );
      await readBrokerResets(cluster, alterConfig, findings);
    }
  }
  return { clusterId, missingPermissions, ...findings };
}

/** Throws Fault "configuration" for what no override or confirmation allows. */
export async function checkInput(cluster: Cluster, change: ProposedChange): Promise<void> {
  for (const quota of change.alterQuota ?? []) checkQuota(quota);
  await checkNewNames(cluster, change);
}

/**
 * The assessment as the checks of a plan. An obstacle is something that the brokers reject. `risks`
 * omit the counts that change on a busy cluster, so those of two previews can be compared.
 */
export async function previewChange(
  cluster: Cluster,
  change: ProposedChange,
): Promise<Record<"warnings" | "obstacles" | "risks", string[]>> {
  const assessment = await assessChange(cluster, change, { isPreview: true, isInteractive: true });
  const { consequences, unknown, missingPermissions } = assessment;
  const compacted = await compactionObstacles(cluster, topicsOf(change.deleteRecords ?? []));
  return {
    warnings: [...consequences, ...unknown].map(({ message }) => message),
    risks: [
      ...consequences.flatMap((one) => one.risks ?? []),
      ...unknown.map((one) => one.message),
    ],
    obstacles: [...missingPermissions, ...compacted],
  };
}

function requiredPermissions(change: ProposedChange): RequiredPermission[] {
  const { addPartitions = [], deleteTopic = [], alterConfig = [], alterQuota = [] } = change;
  const { setCredential, deleteCredential, createAcl, deleteAcl } = change;
  const required: RequiredPermission[] = [];
  for (const { name } of addPartitions) required.push({ operation: "Alter", topic: name });
  for (const topic of deleteTopic) required.push({ operation: "Delete", topic });
  for (const topic of topicsOf(change.deleteRecords ?? []))
    required.push({ operation: "Delete", topic });
  for (const topic of topicsOf(change.writeRecord ?? []))
    required.push({ operation: "Write", topic });
  for (const { type, name } of alterConfig) {
    if (type === "group") continue;
    required.push({ operation: "AlterConfigs", topic: type === "topic" ? name : undefined });
  }
  if (alterQuota.length > 0) required.push({ operation: "AlterConfigs" });
  if ([setCredential, deleteCredential, createAcl, deleteAcl].some((list) => list?.length)) {
    required.push({ operation: "Alter" });
  }
  return required;
}

async function assessAccess(
  cluster: Cluster,
  change: ProposedChange,
  findings: ChangeFindings,
): Promise<void> {
  const { createAcl = [], deleteAcl = [], setCredential = [], deleteCredential = [] } = change;
  const changesClusterAcls = createAcl.some(isClusterAcl) || deleteAcl.some(isClusterAcl);
  const needsPrincipals =
    changesClusterAcls ||
    createAcl.some(isOfGroup) ||
    setCredential.length + deleteCredential.length > 0 ||
    createAcl.some(({ permission }) => permission === "deny");
  const principals = needsPrincipals ? await readPrincipals(cluster) : undefined;
  const { consequences } = findings;
  for (const one of ineffectiveAcls(createAcl, principals?.superUsers ?? []))
    consequences.push(one);
  if (principals === undefined) return;
  consequences.push(...ignoredGroupAcls(createAcl, principals.usesGroups));
  await assessCredentials(cluster, change, { principals, findings });
  if (!changesClusterAcls) return;
  const current = await unlessRejected(cluster.admin.describeAcls({ resourceType: "cluster" }));
  if (current !== undefined) consequences.push(...aclLockouts(current, change, principals));
}

async function assessTyped(
  cluster: Cluster,
  change: ProposedChange,
  { consequences }: ChangeFindings,
): Promise<void> {
  const { alterConfig = [], alterQuota = [], createAcl = [], deleteAcl = [] } = change;
  consequences.push(...securityChanges(alterConfig), ...idleConfigs(alterConfig));
  if (createAcl.length + alterQuota.length > 0) {
    consequences.push(...(await unknownNames(cluster, change, await readPrincipals(cluster))));
  }
  const contentOf = (acl: Acl) => {
    const { resourcePatternType: patternType, ...codes } = aclCodes(acl);
    return { ...codes, patternType };
  };
  const added = createAcl.filter(({ permission }) => permission === "deny").map(contentOf);
  const changes = assessAclChange(cluster, { added, removed: deleteAcl.map(contentOf) });
  // Taking access away is the purpose of these changes, so they only say who is affected.
  for (const one of (await unlessRejected(changes)) ?? []) {
    if (one.needsOverride) consequences.push({ ...one, needsOverride: false });
  }
}

async function stateTopicProblems(
  cluster: Cluster,
  { deleteTopic = [], addPartitions = [], deleteRecords = [], alterConfig = [] }: ProposedChange,
  transitions: readonly TopicTransition[],
): Promise<string[]> {
  const problems = deleteTopic.map((name) => stateTopicProblem(name, { kind: "delete" }));
  for (const name of topicsOf(deleteRecords)) {
    problems.push(stateTopicProblem(name, { kind: "deleteRecords" }));
  }
  for (const { name, partitions: after } of addPartitions.filter((one) => isStateTopic(one.name))) {
    const topic = (await cluster.admin.listTopics()).find((one) => one.name === name);
    const before = topic?.partitions.length ?? after;
    if (after > before)
      problems.push(stateTopicProblem(name, { kind: "partitions", before, after }));
  }
  for (const { topic, configs } of transitions) {
    for (const [key, values] of configs) {
      const problem = stateTopicProblem(topic, { kind: "config", key, ...values });
      if (problem === undefined) continue;
      const own = alterConfig.filter(({ type, name }) => type === "topic" && name === topic);
      const isInherited = own.every(({ set = {} }) => !(key in set));
      const isIgnored = isInherited && safeInherited(topic, key, values.after) !== values.after;
      if (isIgnored && (await hasGuards(cluster))) continue;
      const remedy = `. First set ${key}=${values.before} on the topic`;
      const isByBroker = isInherited && own.every(({ unset = [] }) => !unset.includes(key));
      problems.push(isByBroker ? problem + remedy : problem);
    }
  }
  return [...new Set(problems)].filter((problem) => problem !== undefined);
}
