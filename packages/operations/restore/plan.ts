// Plans the restore of a cluster or of one topic. All progress is in the target cluster, so the
// plan of an interrupted restore has only what is left.

import { unlessAborted, ZERO_UUID } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import {
  type BackedUpGroup,
  exceptionText,
  type PointException,
} from "@odradek/protocol/schemas/backup";
import type { OperationContext, OperationPlan } from "../operation.ts";
import { counted, placeName, sizeText } from "../texts.ts";
import { assessRestoredAcls, assessTopicAccess } from "./access.ts";
import { completedObstacles } from "./completed.ts";
import { assessExpiry, findExpiring, retentionOf } from "./expiry.ts";
import { planGroups } from "./groups.ts";
import { type ExistingTopic, findExistingTopics, onlyParts } from "./parts.ts";
import { planReplacement, type ReplacedTopic } from "./replacement.ts";
import { groupObstacles } from "./replacement_checks.ts";
import { exceptionsOf, restoresOffsets } from "./selection.ts";
import { planSettings, type RestoredSettings } from "./settings.ts";
import type { RestoreFindings, RestoreRequest } from "./source.ts";
import { planTopics, type TopicRestore } from "./topics.ts";
import { ageWarnings, contentWarnings, rollbackWarnings } from "./warnings.ts";

const EXCEPTIONS_SHOWN = 10;

export interface RestorePlan extends OperationPlan {
  readonly point: { readonly clusterId: string; readonly id: number; readonly startedMs: number };
  readonly topics: readonly PlannedRestore[];
  /** What the point lacks of the selection. */
  readonly exceptions: readonly PointException[];
}

export interface PlannedRestore extends Pick<TopicRestore, "name" | "sizeBytes" | "state"> {
  readonly partitions: number;
  readonly replicationFactor: number;
}

/** What is left to do. Unlike the plan, it has secrets. */
export interface RestoreWork {
  readonly plan: RestorePlan;
  readonly topics: readonly TopicRestore[];
  readonly groups: readonly BackedUpGroup[];
  readonly settings: RestoredSettings | undefined;
  /** The topics that get only their group offsets. */
  readonly existing: readonly ExistingTopic[];
  readonly replaced: ReplacedTopic | undefined;
}

export async function planRestore(
  context: OperationContext,
  request: RestoreRequest,
): Promise<RestorePlan> {
  return (await unlessAborted(findRestoreWork(context, request), context.signal)).plan;
}

export async function findRestoreWork(
  context: OperationContext,
  request: RestoreRequest,
): Promise<RestoreWork> {
  const { cluster } = context;
  const { point } = request.source;
  const findings: RestoreFindings = { warnings: [], obstacles: [] };
  const planWork = request.only === undefined ? planWithTopics : planParts;
  const { all, steps, ...work } = await planWork(context, request, findings);
  if (work.settings !== undefined) await assessRestoredAcls(cluster, work.settings.acls, findings);
  const exceptions = exceptionsOf(point, request);
  const lacks = exceptions.slice(0, EXCEPTIONS_SHOWN).map(exceptionText);
  findings.warnings.push(...lacks);
  if (exceptions.length > 0 && request.allowIncomplete !== true) {
    const names = exceptions.map(placeName);
    findings.obstacles.push(
      `Point ${point.summary.id} is incomplete in ${counted("partition", names)}. Select another ` +
        "--point, or add --allow-incomplete",
    );
  }
  const plan = {
    ...findings,
    steps: [...steps, ...stepsOf(work, request)],
    clusterId: cluster.view.clusterId,
    point: { clusterId: point.clusterId, id: point.summary.id, startedMs: point.summary.startedMs },
    topics: all.map(
      ({ name, sizeBytes, state, creation: { numPartitions, replicationFactor } }) => {
        return { name, partitions: numPartitions, replicationFactor, sizeBytes, state };
      },
    ),
    exceptions,
  };
  return { plan, ...work };
}

type PlannedWork = Omit<RestoreWork, "plan"> & {
  /** Includes the topics that an earlier run has completed. */
  readonly all: readonly TopicRestore[];
  /** The steps that precede the usual ones. */
  readonly steps: readonly string[];
};

async function planParts(
  { cluster }: OperationContext,
  request: RestoreRequest,
  findings: RestoreFindings,
): Promise<PlannedWork> {
  const { source, only = [] } = request;
  const hasSettings = only.some((part) => part !== "offsets");
  const all = hasSettings ? await planSettings(cluster, request, findings) : undefined;
  const existing = only.includes("offsets")
    ? await findExistingTopics(cluster, request, findings)
    : [];
  const backup = { ...source.point, topics: existing };
  const groups = existing.length > 0 ? await planGroups(cluster, backup, findings) : [];
  if (groups.length > 0) {
    findings.warnings.push("These groups lose their current offsets, and may read records again");
  }
  const settings = all && onlyParts(all, only);
  return { all: [], topics: [], steps: [], groups, settings, existing, replaced: undefined };
}

async function planWithTopics(
  context: OperationContext,
  request: RestoreRequest,
  findings: RestoreFindings,
): Promise<PlannedWork> {
  const { cluster } = context;
  const { source } = request;
  const isCluster = request.topic === undefined;
  const allSettings = isCluster ? await planSettings(cluster, request, findings) : undefined;
  const all = await planKeptTopics(context, { ...request, ...allSettings }, findings);
  const topics = all.filter(({ state }) => state !== "complete");
  // Settings precede the first complete topic, and may have been changed deliberately since.
  const settings = topics.length === all.length ? allSettings : undefined;
  const { name = "", replacedId: topicId = ZERO_UUID } = topics[0]?.creation ?? {};
  const isReplacing = request.replace && topicId !== ZERO_UUID && topics[0]?.state === "new";
  const backup = { ...source.point, topics, isReplacing };
  const groups = restoresOffsets(request) ? await planGroups(cluster, backup, findings) : [];
  if (isCluster) findings.obstacles.unshift(...(await clusterObstacles(cluster, request, all)));
  else await assessTopicAccess(cluster, request, findings);
  findings.obstacles.push(...(await completedObstacles(cluster, request, all)));
  findings.warnings.push(
    ...contentWarnings(request, topics),
    ...ageWarnings(request, all),
    ...rollbackWarnings(topics),
  );
  const replaced = isReplacing ? { name, topicId } : undefined;
  if (replaced) findings.obstacles.push(...(await groupObstacles(cluster, groups)));
  const steps = replaced
    ? [await planReplacement(cluster, { ...request, ...replaced }, findings)]
    : [];
  return { all, topics, steps, groups, settings, existing: [], replaced };
}

/** With `keepExpired`, the topics are planned a second time, once it is known which expire. */
async function planKeptTopics(
  context: OperationContext,
  request: RestoreRequest & Partial<Pick<RestoredSettings, "clusterConfigs">>,
  findings: RestoreFindings,
): Promise<TopicRestore[]> {
  const timed = { clusterConfigs: {}, ...request, nowMs: context.cluster.clock.now() };
  const first: RestoreFindings = request.keepExpired ? { warnings: [], obstacles: [] } : findings;
  let topics = await planTopics(context, { ...timed, unlimited: new Set() }, first);
  let expiring = await findExpiring(topics, timed);
  if (request.keepExpired) {
    const unlimited = new Set(expiring.map(({ topic }) => topic.stored.name));
    const names = expiring.map(({ topic }) => `${topic.name}: was ${retentionOf(topic)}`);
    if (names.length > 0) {
      findings.warnings.push(
        `retention.ms becomes -1 for ${counted("topic", names)}. Set it back later`,
      );
    }
    topics = await planTopics(context, { ...timed, unlimited }, findings);
    expiring = [];
  }
  assessExpiry({ topics, expiring }, timed, findings);
  return topics;
}

async function clusterObstacles(
  cluster: Cluster,
  { source }: RestoreRequest,
  topics: readonly TopicRestore[],
): Promise<string[]> {
  const remedy = "restore into a new cluster, or use --topic";
  if (cluster.view.clusterId === source.point.clusterId) {
    const problem = "This cluster has the backup's cluster id, and so would share its objects";
    return [`${problem}: restore into a new cluster with another id, or use --topic`];
  }
  if (topics.some(({ state }) => state === "incomplete" || state === "complete")) return [];
  // An earlier restore may have selected other topics of this backup.
  const restored = new Set<string>(source.point.topics.map(({ topicId }) => topicId));
  const others = (await cluster.admin.listTopics()).filter(({ topicId }) => !restored.has(topicId));
  const existing = others.map(({ name }) => name).filter((name) => !isStateTopic(name));
  return existing.length > 0 ? [`This cluster has ${counted("topic", existing)}: ${remedy}`] : [];
}

function* stepsOf(
  { topics, groups, settings }: Omit<RestoreWork, "plan">,
  { only }: RestoreRequest,
): Generator<string> {
  const created = topics.filter(({ state }) => state !== "incomplete").map(({ name }) => name);
  if (created.length > 0) yield `Create ${counted("topic", created)}, closed to clients`;
  const changed = topics.filter(({ changes }) => changes.size > 0).map(({ name }) => name);
  if (changed.length > 0) yield `Apply --topic-config to ${counted("incomplete topic", changed)}`;
  const groupIds = groups.map(({ groupId }) => groupId);
  if (groups.length > 0) yield `Set the offsets of ${counted("group", groupIds)}`;
  if (settings !== undefined) {
    const { users, quotas, acls } = settings;
    const configs = only?.includes("configs") === false ? "" : "dynamic configs, ";
    yield `Restore ${configs}SCRAM users (${users.length}), quotas (${quotas.length}) ` +
      `and ACLs (${acls.length}); existing users keep their passwords`;
  }
  if (topics.length === 0) return;
  const size = sizeText(topics.reduce((sum, one) => sum + one.sizeBytes, 0));
  const amount = created.length < topics.length ? `the rest of ${size}` : size;
  yield `Copy ${amount} of records, and open each topic once it is complete`;
}
