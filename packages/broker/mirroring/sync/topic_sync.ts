// Makes the topics, ACLs and quotas of a link follow its source. The controller decides each
// change, so it is harmless if two brokers do this at once.

import type { Uuid } from "@odradek/base";
import { type ClusterImage, topicNamed } from "@odradek/metadata";
import { changedConfigs, topicFilter } from "@odradek/metadata/mirroring/selection";
import {
  detachedTopics,
  isSameTopic,
  type MirrorLink,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import type {
  MirrorProblem,
  MirrorUpdate,
  SourceTopic,
} from "@odradek/protocol/messages/odradek/mirrors";
import { type MirrorContext, problem, problemsOf, updateMirror, warning } from "../context.ts";
import { findPartition, LATEST, listOffset } from "../source/partitions.ts";
import type { SourceCluster, SourceMetadata } from "../source/source_cluster.ts";
import { readAcls, readQuotas, readTopics } from "../source/topics.ts";
import type { SyncRound } from "./group_sync.ts";

/** Both sides of the last update of ACLs and of quotas. It is repeated only after a change. */
export type SentAccess = Map<string, { readonly source: string; readonly local: object }>;

export async function syncTopics(
  context: MirrorContext,
  cluster: SourceCluster,
  { link, metadata, isFinal, sent }: SyncRound & { readonly sent: SentAccess },
): Promise<MirrorProblem[]> {
  const { settings, isClosed } = link;
  const send = async (update: Partial<MirrorUpdate>): Promise<MirrorProblem[]> => {
    await updateMirror(context, link, update);
    return [];
  };
  const copy = async (kind: "acls" | "clientQuotas", update: Partial<MirrorUpdate>) => {
    const [source, local] = [JSON.stringify([link, update]), context.metadata.image[kind]];
    if (sent.get(kind)?.source === source && sent.get(kind)?.local === local) return [];
    await send(update).catch(async (error: unknown) => {
      // An ACL that this cluster rejects must not keep revoked permissions alive.
      if (kind === "acls") await send({ ...update, revokesOnly: true });
      throw error;
    });
    sent.set(kind, { source, local });
    return [];
  };
  const copyAcls = async () => await copy("acls", await readAcls(cluster));
  const copyQuotas = async () => await copy("clientQuotas", await readQuotas(cluster));
  const aclProblems =
    settings.copiesAcls && !isClosed ? await problemsOf("copy ACLs", copyAcls()) : [];
  const quotaProblems =
    settings.copiesQuotas && !isClosed ? await problemsOf("copy quotas", copyQuotas()) : [];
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
  const { topics, problems } = await readTopics(cluster, selected, settings);
  for (const topic of topics) {
    const { name } = topic;
    const conflict = detached.has(name) || hasConflict(image, link.name, name);
    if (conflict) problems.push(problem(conflictText(name), name));
    if (detached.has(name) || !needsUpdate(image, link, topic)) continue;
    problems.push(...(await problemsOf(`mirror topic ${name}`, send({ topic }), name)));
    if (isFinal && !conflict) {
      problems.push(problem(`Topic ${name} has just changed: repeat the promotion`, name));
    }
  }
  return [...aclProblems, ...quotaProblems, ...problems];
}

export function hasConflict(image: ClusterImage, link: string, topic: string): boolean {
  return topicNamed(image, topic) !== undefined && mirrorOf(image, topic)?.link !== link;
}

export function conflictText(topic: string): string {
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
  return hasGrown || changedConfigs(image, source).length > 0;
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
  for (const metadata of topics) {
    const topic = metadata.name ?? "";
    const known = detached.get(topic);
    if (!known || known.endOffsetSum < 0 || !isSameTopic(known, metadata.topicId)) continue;
    if (!isSelected?.(topic) || topicNamed(context.metadata.image, topic) === undefined) continue;
    const ends = metadata.partitions.map(async ({ partitionIndex: partition }) => {
      const source = findPartition(metadata, { topic, partition });
      return await listOffset(await cluster.broker(source.leaderId), source, LATEST);
    });
    const excess = (await Promise.all(ends)).reduce((sum, end) => sum + end, -known.endOffsetSum);
    const message = `The source has ${excess} offsets of topic ${topic} beyond its cutover`;
    if (excess > 0) problems.push(warning(`${message}, which are not copied`, topic));
  }
  return problems;
}
