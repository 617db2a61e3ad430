// Plans the restore of a cluster or of one topic. All progress is in the target cluster, so the
// plan of an interrupted restore has only what is left.

import { unlessAborted } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import { isTieredConfig } from "@odradek/metadata/compatibility";
import { rollbackNotice } from "@odradek/metadata/extensions/messages";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { isStateTopic } from "@odradek/metadata/guards/state_topics";
import { mirrorOf } from "@odradek/metadata/mirroring/state";
import type { BackedUpGroup, BackedUpPartition } from "@odradek/protocol/schemas/backup";
import type { OperationContext, OperationPlan } from "../operation.ts";
import { counted, placeName, sizeText } from "../texts.ts";
import { assessExpiry } from "./expiry.ts";
import { planGroups } from "./groups.ts";
import { planSettings, type RestoredSettings } from "./settings.ts";
import type { RestoreFindings, RestoreRequest } from "./source.ts";
import { planTopics, type TopicRestore } from "./topics.ts";

export interface RestorePlan extends OperationPlan {
  readonly point: { readonly clusterId: string; readonly id: number; readonly startedMs: number };
  readonly topics: readonly PlannedRestore[];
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
  const { source, withOffsets } = request;
  const { point } = source;
  const isCluster = request.topic === undefined;
  const findings: RestoreFindings = { warnings: [], obstacles: [] };
  const allSettings = isCluster ? await planSettings(cluster, source, findings) : undefined;
  const clusterConfigs = allSettings?.clusterConfigs ?? {};
  const all = await planTopics(context, { ...request, clusterConfigs }, findings);
  assessExpiry(all, { ...request, nowMs: cluster.clock.now() }, findings);
  const topics = all.filter(({ state }) => state !== "complete");
  // Settings precede the first complete topic, and may have been changed deliberately since.
  const settings = topics.length === all.length ? allSettings : undefined;
  const hasGroups = isCluster || withOffsets === true;
  const groups = hasGroups ? await planGroups(cluster, { ...point, topics }, findings) : [];
  if (isCluster) findings.obstacles.unshift(...(await clusterObstacles(cluster, request, all)));
  findings.warnings.push(
    ...contentWarnings(request, topics),
    ...ageWarnings(request, all),
    ...rollbackWarnings(topics),
  );
  const plan = {
    ...findings,
    steps: [...stepsOf({ topics, groups, settings })],
    clusterId: cluster.view.clusterId,
    point: { clusterId: point.clusterId, id: point.summary.id, startedMs: point.summary.startedMs },
    topics: all.map(
      ({ name, sizeBytes, state, creation: { numPartitions, replicationFactor } }) => {
        return { name, partitions: numPartitions, replicationFactor, sizeBytes, state };
      },
    ),
  };
  return { plan, topics, groups, settings };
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
  const names = (await cluster.admin.listTopics()).map(({ name }) => name);
  const existing = names.filter((name) => !isStateTopic(name));
  return existing.length > 0 ? [`This cluster has ${counted("topic", existing)}: ${remedy}`] : [];
}

function* contentWarnings({ source, topic, as }: RestoreRequest, topics: readonly TopicRestore[]) {
  const { skippedTopics } = source.point;
  if (topic === undefined && skippedTopics.length > 0) {
    const skipped = counted("topic", skippedTopics);
    yield `The point lacks ${skipped}, deleted or being restored at the time`;
  }
  if (as !== undefined && as !== topic && source.image.acls.size > 0) {
    yield `The ACLs of ${topic} do not protect its records in ${as}: check who may read that topic`;
  }
  const namesOf = (matches: (partition: BackedUpPartition) => boolean): string[] =>
    topics.flatMap(({ name, stored }) =>
      stored.partitions.flatMap((one, partition) =>
        matches(one) ? placeName({ topic: name, partition }) : [],
      ),
    );
  const shortened = namesOf(({ missedOffsets }) => missedOffsets > 0);
  if (shortened.length > 0) {
    yield `The oldest records of ${counted("partition", shortened)} were deleted while the point ` +
      "was taken. An earlier --point may have them";
  }
  const cut = namesOf(({ openTransactions }) => openTransactions.length > 0);
  if (cut.length === 0) return;
  yield `Transactions are open at the end of ${counted("partition", cut)}. They will be aborted ` +
    "there, even if another partition has their commit";
}

/** Names the topics whose records may be older than the point. */
function* ageWarnings({ source: { image } }: RestoreRequest, topics: readonly TopicRestore[]) {
  const complete = topics.filter(({ state }) => state === "complete").map(({ name }) => name);
  if (complete.length > 0) {
    yield `An earlier restore has completed ${counted("topic", complete)}. This one changes no ` +
      "complete topic and no settings, even if its point is another";
  }
  const mirrors = topics.map(({ stored }) => stored.name).filter((name) => mirrorOf(image, name));
  if (mirrors.length === 0) return;
  yield `The point has ${counted("mirror", mirrors)}. A restored mirror is writable, and lacks ` +
    "what its link had not copied yet";
  const halted = mirrors.filter((name) => mirrorOf(image, name)?.haltReason !== undefined);
  if (halted.length === 0) return;
  yield `Mirroring had halted for ${counted("topic", halted)}, possibly long before the point`;
}

function* rollbackWarnings(topics: readonly TopicRestore[]): Generator<string> {
  const { copySource, tieringId } = EXTENSION_STATE;
  const names = topics.map(({ name }) => name);
  if (names.length > 0) yield rollbackNotice(copySource.rollback, names);
  const tiered = topics
    .filter(({ creation }) =>
      isTieredConfig(new Map(creation.configs.map(({ name, value }) => [name, value ?? ""]))),
    )
    .map(({ name }) => name);
  if (tiered.length > 0) yield rollbackNotice(tieringId.rollback, tiered);
}

function* stepsOf({ topics, groups, settings }: Omit<RestoreWork, "plan">): Generator<string> {
  const created = topics.filter(({ state }) => state !== "incomplete").map(({ name }) => name);
  if (created.length > 0) yield `Create ${counted("topic", created)}, closed to clients`;
  const changed = topics.filter(({ changes }) => changes.size > 0).map(({ name }) => name);
  if (changed.length > 0) yield `Apply --topic-config to ${counted("incomplete topic", changed)}`;
  const groupIds = groups.map(({ groupId }) => groupId);
  if (groups.length > 0) yield `Set the offsets of ${counted("group", groupIds)}`;
  if (settings !== undefined) {
    const { users, quotas, acls } = settings;
    yield `Restore dynamic configs, SCRAM users (${users.length}), quotas (${quotas.length}) ` +
      `and ACLs (${acls.length}); existing users keep their passwords`;
  }
  if (topics.length === 0) return;
  const size = sizeText(topics.reduce((sum, one) => sum + one.sizeBytes, 0));
  const amount = created.length < topics.length ? `the rest of ${size}` : size;
  yield `Copy ${amount} of records, and open each topic once it is complete`;
}
