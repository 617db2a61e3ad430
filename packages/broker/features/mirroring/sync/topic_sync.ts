// Makes the topics, ACLs and quotas of a link follow its source. The controller decides each
// change, so it is harmless if two brokers do this at once.

import { type Uuid, ZERO_UUID } from "@odradek/base";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { addressOf } from "@odradek/metadata/extensions/keys";
import { unreadableMessage, unreadableRemedy } from "@odradek/metadata/extensions/messages";
import { readState } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { hasInheritanceChanged } from "@odradek/metadata/mirroring/inheritance";
import { changedConfigs, topicFilter } from "@odradek/metadata/mirroring/selection";
import {
  detachedTopics,
  isSameTopic,
  type MirrorLink,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import type { MirrorProblem, SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { Refusal } from "@odradek/protocol/refusal";
import {
  delay,
  failureText,
  type MirrorContext,
  problem,
  problemsOf,
  updateMirror,
  warning,
} from "../context.ts";
import { FETCH_WAIT_MS_MAX } from "../records/fetcher.ts";
import { findPartition, LATEST, listOffset } from "../source/partitions.ts";
import type { SourceCluster, SourceMetadata } from "../source/source_cluster.ts";
import { readTopics } from "../source/topics.ts";
import { describeLink } from "../status.ts";
import { type SentAccess, syncAccess } from "./access_sync.ts";
import type { SyncRound } from "./group_sync.ts";

/** Longer than a fetch waits, so that leaders have seen what the metadata has shown. */
const CONFIRMATION_MS = FETCH_WAIT_MS_MAX + 500;
const FENCED = "No cluster accepts writes to topic";
const UNLIMITED = ["retention.ms", "retention.bytes"].map((name) => ({ name, value: "-1" }));

export async function syncTopics(
  context: MirrorContext,
  cluster: SourceCluster,
  round: SyncRound & { readonly sent: SentAccess },
): Promise<MirrorProblem[]> {
  const { link, metadata, isFinal } = round;
  const { settings, isClosed } = link;
  const { aclProblems, quotaProblems } = await syncAccess(context, cluster, round);
  const { image } = context.metadata;
  const [isSelected, detached] = [topicFilter(settings), detachedTopics(image, link.name)];
  // A new topic must not become readable before its ACLs apply.
  const addsTopics = !isClosed && aclProblems.length === 0;
  const isPromoted = (name: string, topicId: Uuid): boolean => {
    const known = detached.get(name);
    return known?.isPromoted === true && isSameTopic(known, topicId);
  };
  const isWanted = (name: string, topicId: Uuid): boolean =>
    mirrorOf(image, name)?.link === link.name ||
    (addsTopics && isSelected(name) && !isPromoted(name, topicId));
  const selected = metadata.topics.filter(({ name, topicId }) => isWanted(name ?? "", topicId));
  const { topics, problems, stalled, fenced } = await readTopics(
    cluster,
    { topics: selected, brokers: [], isPoll: !isFinal },
    settings,
  );
  problems.push(...fenceProblems(image, fenced));
  const isConflict = (name: string): boolean =>
    detached.has(name) || hasConflict(image, link.name, name);
  for (const { name } of topics)
    if (isConflict(name)) problems.push(problem(conflictText(image, name), name));
  const isDue = (topic: SourceTopic): boolean =>
    !detached.has(topic.name) &&
    (needsUpdate(image, link, topic) || needsInheritance(image, link, topic));
  const names = new Set(topics.filter(isDue).map(({ name }) => name));
  // The defaults of the source's brokers may differ, so a change is read from all of them.
  const reread = await readTopics(
    cluster,
    { ...metadata, image, topics: selected.filter(({ name }) => names.has(name ?? "")) },
    settings,
  );
  const due = reread.topics.filter(isDue);
  const doubtful = await findDoubtful(context, link, due);
  for (const topic of due) {
    const { name } = topic;
    if (!doubtful.has(name))
      problems.push(
        ...(await problemsOf(`mirror topic ${name}`, updateTopic(context, link, topic), name)),
      );
    if (isFinal && !isConflict(name) && needsUpdate(image, link, topic)) {
      problems.push(problem(`Topic ${name} has just changed: repeat the promotion`, name));
    }
  }
  // Producers may still run while a switch is planned, but not in the round that must be quiet.
  if (round.quietSinceMs < Infinity) {
    problems.push(...(await findUnseenRecords(context, cluster, round)));
  }
  return [...aclProblems, ...quotaProblems, ...problems, ...reread.problems, ...stalled];
}

/** At most one, since every planned switch passes through this state. */
function fenceProblems(image: ClusterImage, fenced: readonly string[]): MirrorProblem[] {
  const [first, ...others] = fenced.filter((name) => mirrorOf(image, name) !== undefined);
  if (first === undefined) return [];
  const more = others.length > 0 ? ` and ${others.length} more` : "";
  const remedy = "unless a switch still runs, repeat odradek mirror reverse, or add --abort";
  return [warning(`${FENCED} ${first}${more}, which the source has fenced: ${remedy}`, first)];
}

/** Whether a promotion has ended a problem since the round that found it. */
export function isResolved(image: ClusterImage, { topic, message }: MirrorProblem): boolean {
  return message.startsWith(FENCED) && mirrorOf(image, topic) === undefined;
}

/** A fetch session omits idle partitions, so a promotion needs their end offsets explicitly. */
async function findUnseenRecords(
  context: MirrorContext,
  cluster: SourceCluster,
  { link, metadata }: SyncRound,
): Promise<MirrorProblem[]> {
  const { partitions } = await describeLink(context, link);
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  const checks = metadata.topics.flatMap((source) => {
    const topic = source.name ?? "";
    const own = byTopic.get(topic);
    if (!own?.every(({ state }) => state === "mirroring")) return [];
    const seen = own.reduce((sum, one) => sum + one.sourceEndOffset, 0);
    const found = problem(`The source still writes to topic ${topic}: stop its producers`, topic);
    const reading = sumOfEnds(cluster, source).then((sum) => (sum > seen ? [found] : []));
    return problemsOf(`read the end offsets of topic ${topic}`, reading, topic);
  });
  return (await Promise.all(checks)).flat();
}

async function sumOfEnds(
  cluster: SourceCluster,
  metadata: SourceMetadata["topics"][number],
): Promise<number> {
  const ends = metadata.partitions.map(async ({ partitionIndex: partition }) => {
    const source = findPartition(metadata, { topic: metadata.name ?? "", partition });
    return await listOffset(await cluster.broker(source.leaderId), source, LATEST);
  });
  return (await Promise.all(ends)).reduce((sum, end) => sum + end, 0);
}

/** Without a topic id, only its leaders can find that changed configs are a recreated topic's. */
async function findDoubtful(
  context: MirrorContext,
  link: MirrorLink,
  changed: readonly SourceTopic[],
): Promise<Set<string>> {
  const lacksId = (name: string): boolean =>
    mirrorOf(context.metadata.image, name)?.sourceTopicId === ZERO_UUID;
  if (!changed.some(({ name }) => lacksId(name))) return new Set();
  await delay(context, CONFIRMATION_MS);
  const { partitions } = await describeLink(context, link);
  return new Set(
    partitions
      .filter(({ state }) => state !== "mirroring")
      .map(({ topic }) => topic)
      .filter(lacksId),
  );
}

/** A rejected config must not keep the others from following, above all a longer retention. */
async function updateTopic(
  context: MirrorContext,
  link: MirrorLink,
  topic: SourceTopic,
): Promise<[]> {
  try {
    await updateMirror(context, link, { topic });
    return [];
  } catch (error) {
    const { image } = context.metadata;
    if (!(error instanceof Refusal) || mirrorOf(image, topic.name) === undefined) throw error;
    const isPermanent = changedConfigs(image, topic).some(
      ({ name, value }) => name === "cleanup.policy" && !value.includes("delete"),
    );
    const wanted = new Map(
      [...topic.configs, ...(isPermanent ? UNLIMITED : [])].map((one) => [one.name, one]),
    );
    for (const config of changedConfigs(image, { ...topic, configs: [...wanted.values()] })) {
      const update = { topic: { ...topic, partitionCount: 0, configs: [config] } };
      // The first error is reported.
      await updateMirror(context, link, update).catch(failureText);
    }
    throw error;
  }
}

export function hasConflict(image: ClusterImage, link: string, topic: string): boolean {
  return topicNamed(image, topic) !== undefined && mirrorOf(image, topic)?.link !== link;
}

export function conflictText(image: ClusterImage, topic: string): string {
  const mirror = readState(image, EXTENSION_STATE.mirror, topic);
  if (mirror?.ok === false) {
    const state = { ...addressOf(EXTENSION_STATE.mirror, topic), problem: mirror.problem };
    return `${unreadableMessage(state)}. ${unreadableRemedy(state)}`;
  }
  const remedy = "exclude it, or replace it with odradek mirror resync";
  return `Topic ${topic} is not mirrored, because this cluster already had it: ${remedy}`;
}

function needsUpdate(image: ClusterImage, link: MirrorLink, source: SourceTopic): boolean {
  const [local, mirror] = [topicNamed(image, source.name), mirrorOf(image, source.name)];
  if (local === undefined) return true;
  // The controller notes that the id is used.
  if (mirror?.link !== link.name) return local.id === source.topicId;
  if (mirror.haltReason !== undefined || !isSameTopic(mirror, source.topicId)) return false;
  const hasGrown = source.partitionCount > local.partitions.length;
  return (
    hasGrown || mirror.sourceTopicId !== source.topicId || changedConfigs(image, source).length > 0
  );
}

/** It blocks no promotion, since a controller of release 0.5.0 never stores it. */
function needsInheritance(image: ClusterImage, link: MirrorLink, source: SourceTopic): boolean {
  const mirror = mirrorOf(image, source.name);
  if (mirror?.link !== link.name || mirror.haltReason !== undefined) return false;
  return isSameTopic(mirror, source.topicId) && hasInheritanceChanged(mirror, source);
}

/** A link cannot fence the source's producers, so it reports what they write after a cutover. */
export async function findStragglers(
  context: MirrorContext,
  cluster: SourceCluster,
  { topics }: SourceMetadata,
): Promise<MirrorProblem[]> {
  const detached = detachedTopics(context.metadata.image, cluster.name);
  const isSelected = cluster.link && topicFilter(cluster.link.settings);
  const problems: MirrorProblem[] = [];
  const checks = topics.map(async (metadata) => {
    const topic = metadata.name ?? "";
    const known = detached.get(topic);
    const isKnown = known
      ? isSameTopic(known, metadata.topicId)
      : topicNamed(context.metadata.image, topic) !== undefined;
    if (!isKnown && cluster.link?.isClosed && isSelected?.(topic)) {
      problems.push(
        warning(
          `The source has a new topic ${topic}, which is not copied after the cutover`,
          topic,
        ),
      );
    }
    if (!known || known.endOffsetSum < 0 || !isSameTopic(known, metadata.topicId)) return;
    if (!isSelected?.(topic) || topicNamed(context.metadata.image, topic) === undefined) return;
    const excess = (await sumOfEnds(cluster, metadata)) - known.endOffsetSum;
    const message = `The source has ${excess} offsets of topic ${topic} beyond its cutover`;
    if (excess > 0) problems.push(warning(`${message}, which are not copied`, topic));
  });
  await Promise.all(checks);
  return problems;
}
