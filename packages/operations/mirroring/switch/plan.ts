// Plans the reversal of a link, and checks what can be checked before producers are fenced.

import { isCopiedEpoch } from "@odradek/metadata/copies";
import type { SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { assessChange } from "../../assessment/assess.ts";
import {
  type ChangeFindings,
  type Consequence,
  judgeConsequences,
} from "../../assessment/change.ts";
import { recordsText } from "../../assessment/expiry.ts";
import { permissionObstacles } from "../../assessment/permissions.ts";
import { assessProtection } from "../../assessment/protected_topics.ts";
import { unlessRejected } from "../../assessment/reads.ts";
import type { OperationContext, OperationPlan } from "../../operation.ts";
import { readMinIsr } from "../../snapshot/read.ts";
import { counted, durationText } from "../../texts.ts";
import { planPromotion } from "../cutover.ts";
import { aclSteps } from "../link_effects.ts";
import { planLink } from "../links.ts";
import { assessDeletedOffsets } from "./deleted_offsets.ts";
import { offsetCount } from "./difference.ts";
import { COMMIT_GRACE_MS, topicNames, type UnfencePlan } from "./fences.ts";
import { creationObstacles } from "./new_mirrors.ts";
import { failureOf } from "./requests.ts";
import { createSavedTopic, savedTopicName } from "./saved_records.ts";
import {
  type ComparedTopic,
  comparePair,
  oldTopics,
  readReversal,
  readSources,
  type Reversal,
  reversalOf,
  type ReversalRequest,
  type ReversalState,
  type TopicPair,
} from "./state.ts";

type Draft = Record<"steps" | "warnings" | "obstacles", string[]>;

export async function planReversal(
  context: OperationContext,
  request: ReversalRequest,
): Promise<OperationPlan> {
  const reversal = reversalOf(context, request);
  const { link, sourceLink, old, allowDataLoss } = reversal;
  const state = await readReversal(reversal);
  const { mirrored, promoted, settings } = state;
  const pairs = [...mirrored, ...promoted];
  const draft: Draft = { steps: [], warnings: [], obstacles: pairObstacles(state) };
  const plan = { clusterId: context.cluster.view.clusterId, ...draft };
  if (state.isComplete || draft.obstacles.length > 0) return plan;
  const oldName = `cluster ${state.link.settings.sourceClusterId}`;
  const opposite = await planLink(old, sourceLink, { ...settings, ...overridesOf(request) });
  draft.obstacles.push(
    ...opposite.obstacles.map((one) => `Link ${sourceLink} of ${oldName}: ${one}`),
    ...(await replicaObstacles(old, mirrored)),
  );
  if (draft.obstacles.length > 0) return plan;
  const open = oldTopics(pairs).filter(({ fenceId }) => fenceId === null);
  if (open.length > 0) {
    draft.steps.push(`Fence the producers of ${topicNames(open)} in ${oldName}`);
    draft.steps.push(
      `Abort their transactions that are still open after ${durationText(COMMIT_GRACE_MS)}`,
    );
  }
  if (mirrored.length > 0) {
    const cutover = { link, allowDataLoss, ignoresLag: true, isSwitch: true };
    const promotion = await planPromotion(context, cutover);
    draft.steps.push(
      `Copy the last records and group offsets, and make ${topicNames(mirrored)} writable here`,
    );
    draft.warnings.push(...promotion.warnings);
    draft.obstacles.push(...promotion.obstacles);
  }
  const sourceOf = await readSources(reversal, state);
  const deleted = new Set<string>();
  const truncated: string[] = [];
  for (const pair of promoted) {
    context.showActivity?.(`Comparing topic ${pair.name}`);
    const source = sourceOf(pair.name);
    if (pair.old === undefined) continue;
    const topic = await comparePair(reversal, { ...pair, old: pair.old }, source);
    if (topic.recopyCause !== undefined) deleted.add(topic.name);
    if (topic.truncations.length > 0) truncated.push(topic.name);
    await planDifference(reversal, topic, draft);
  }
  draft.warnings.push(...(await policyWarnings(old, [...deleted], truncated)));
  draft.obstacles.push(...(await creationObstacles(old, state, { deleted, sourceOf })));
  addLosses(reversal, await assessDeletedOffsets(reversal, settings, deleted), draft);
  await assessConfigs(
    reversal,
    oldTopics(pairs).map(({ name }) => sourceOf(name)),
    draft,
  );
  draft.steps.push(`Make ${oldName} mirror this cluster through its link ${sourceLink}`);
  if (opposite.acls) draft.steps.push(...aclSteps(opposite.acls).map((one) => `There: ${one}`));
  draft.warnings.push(...(await leftovers(reversal, state)));
  return plan;
}

function overridesOf({ allowDataLoss, allowLockout, allowAccess }: ReversalRequest) {
  return { allowDataLoss, allowLockout, allowAccess };
}

/** Such a partition never becomes final, so all producers would stay fenced until the timeout. */
async function replicaObstacles(
  { cluster }: OperationContext,
  pairs: readonly TopicPair[],
): Promise<string[]> {
  const names = new Set(pairs.map(({ name }) => name));
  const topics = (await cluster.admin.listTopics()).filter(({ name }) => names.has(name));
  const minIsr = await readMinIsr(cluster, topics, []);
  const below = topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ leader, replicas, inSyncReplicas }) => {
        const required = Math.min(minIsr.get(name) ?? 1, replicas.length);
        return leader === undefined || inSyncReplicas.length < required;
      })
      .map(({ partition }) => `${name}-${partition}`),
  );
  if (below.length === 0) return [];
  const cause = `The old primary is below min.insync.replicas in ${counted("partition", below)}`;
  return [`${cause}: start their replicas, or run odradek mirror failover`];
}

/** An abort lifts the fences of the topics that the new primary has not promoted. */
export async function planAbort(
  context: OperationContext,
  request: ReversalRequest,
): Promise<UnfencePlan> {
  const { mirrored, promoted } = await readReversal(reversalOf(context, request));
  const fenced = (pairs: readonly TopicPair[]) =>
    oldTopics(pairs).filter(({ fenceId }) => fenceId !== null);
  const [topics, late] = [fenced(mirrored), fenced(promoted)];
  return {
    clusterId: context.cluster.view.clusterId,
    topics,
    steps:
      topics.length > 0
        ? [`Make ${topicNames(topics)} writable again in cluster ${request.source.view.clusterId}`]
        : [],
    warnings: [],
    obstacles: late.length > 0 ? [lateAbortObstacle(late)] : [],
  };
}

export function lateAbortObstacle(promoted: UnfencePlan["topics"]): string {
  const remedy = "complete the switch, and then switch back";
  return `The new primary has promoted ${topicNames(promoted)}: ${remedy}`;
}

export function pairObstacles({ mirrored, promoted }: ReversalState): string[] {
  const chained = [...mirrored, ...promoted].filter(({ old }) => old && old.mirrorLink !== null);
  const opposite = promoted.filter(({ old, next }) => {
    if (next.fenceId !== null) return true;
    const isLater =
      old?.isPromoted === true && (old.topicId === next.topicId || old.cutoverMs >= next.cutoverMs);
    return isLater && isCopiedEpoch(next.leaderEpochs[0] ?? 0, old.leaderEpochs[0] ?? 0);
  });
  return [
    ...(chained.length > 0
      ? [`The source only mirrors ${topicNames(chained)}: promote them there first`]
      : []),
    ...(opposite.length > 0
      ? [
          `The source is the newer primary of ${topicNames(opposite)}, or they are fenced here: ` +
            "exchange the two clusters in this command",
        ]
      : []),
  ];
}

export function divergenceObstacle({ name, ranges }: ComparedTopic): string {
  return (
    `Only the old primary has up to ${recordsText(offsetCount(ranges))} of topic ${name}. ` +
    "Add --save-diverged to move them to a separate topic. If the failover was a rehearsal, " +
    "run odradek mirror resync --discard-writes in this cluster instead"
  );
}

/** No flag is needed, since no command can prevent this loss any more. */
export function lostRecordsWarning({ name, lostOffsets }: ComparedTopic): string {
  return (
    `Retention or DeleteRecords at the old primary has deleted at least ${lostOffsets} offsets ` +
    `of topic ${name} that were never copied. They cannot be saved: only a backup may have them`
  );
}

async function planDifference(
  { old, next, saveDiverged }: Reversal,
  topic: ComparedTopic,
  { steps, warnings, obstacles }: Draft,
): Promise<void> {
  const { name, ranges, truncations, recopyCause } = topic;
  if (topic.lostOffsets > 0) warnings.push(lostRecordsWarning(topic));
  if (ranges.length > 0) {
    const savedTopic = savedTopicName(name, topic.old.fenceId ?? "ID");
    steps.push(
      `Save up to ${recordsText(offsetCount(ranges))} of ${name} here, in topic ${savedTopic}`,
    );
    if (!saveDiverged) obstacles.push(divergenceObstacle(topic));
    await createSavedTopic({ ...next, validateOnly: true }, savedTopic, topic).catch(
      (error: unknown) => {
        obstacles.push(`Cannot create topic ${savedTopic}: ${failureOf(next, error)}`);
      },
    );
    const required = (["Read", "Delete"] as const).map((operation) => ({ operation, topic: name }));
    obstacles.push(
      ...(await permissionObstacles(old.cluster, required)).map(
        (one) => `At the old primary: ${one}`,
      ),
    );
  }
  const offsets = truncations.map(
    ({ partition, endOffset }) => `${name}-${partition} to offset ${endOffset}`,
  );
  if (offsets.length > 0)
    steps.push(`Truncate ${counted("partition", offsets)} at the old primary`);
  if (recopyCause !== undefined) {
    steps.push(
      `Delete topic ${name} and its group offsets at the old primary, ` +
        `and copy it again, because ${recopyCause}`,
    );
  }
}

async function policyWarnings(
  { cluster }: OperationContext,
  deleted: readonly string[],
  truncated: readonly string[],
): Promise<string[]> {
  const findings: ChangeFindings = { consequences: [], inherited: [], unknown: [] };
  await assessProtection(cluster, { kind: "delete", topics: deleted }, findings);
  await assessProtection(cluster, { kind: "deleteRecords", topics: truncated }, findings);
  return findings.consequences.map(({ message }) => `At the old primary: ${message}`);
}

/** The old primary's topics get the new one's retention, which may be shorter. */
async function assessConfigs(
  reversal: Reversal,
  sources: readonly SourceTopic[],
  draft: Draft,
): Promise<void> {
  const alterConfig = sources.map(({ name, configs }) => {
    return {
      type: "topic",
      name,
      set: Object.fromEntries(configs.map((one) => [one.name, one.value])),
    } as const;
  });
  const { consequences, unknown } = await assessChange(
    reversal.old.cluster,
    { alterConfig },
    { isPreview: false },
  );
  const losses = [...consequences.filter(({ kind }) => kind === "data-loss"), ...unknown].map(
    ({ message }) => {
      return {
        kind: "data-loss",
        needsOverride: true,
        message: `The old primary gets this cluster's topic configs. ${message}`,
      } as const;
    },
  );
  addLosses(reversal, losses, draft);
}

function addLosses(reversal: Reversal, losses: Consequence[], draft: Draft): void {
  const { warnings, obstacles } = judgeConsequences(losses, reversal);
  draft.warnings.push(...warnings);
  draft.obstacles.push(...obstacles);
}

async function leftovers(
  { old, next }: Reversal,
  { unrelated, settings, promoted }: ReversalState,
): Promise<string[]> {
  const warnings: string[] = [];
  if (unrelated.length > 0) {
    warnings.push(
      `The link has not copied ${topicNames(unrelated)}: ` +
        "the old primary keeps accepting writes there",
    );
  }
  if (!settings.copiesAcls || promoted.length === 0) return warnings;
  const aclsOf = async ({ cluster }: OperationContext): Promise<Set<string>> => {
    const acls = (await unlessRejected(cluster.admin.describeAcls())) ?? [];
    const copied = acls.filter((one) =>
      ["topic", "group", "transactional-id"].includes(one.resourceType),
    );
    return new Set(
      copied.map(
        (one) =>
          `${one.permission} ${one.principal} ${one.operation} ` +
          `on ${one.resourceType} ${one.resourceName}`,
      ),
    );
  };
  const own = [...(await aclsOf(old)).difference(await aclsOf(next))];
  if (own.length > 0) {
    warnings.push(
      `Only the old primary has ${counted("ACL", own)}: ` +
        "delete there any that were revoked since the failover",
    );
  }
  return warnings;
}
