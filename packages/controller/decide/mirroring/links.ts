// Decides AlterMirror, which administrators send, and UpdateMirror, which brokers send.

import type { ClusterImage } from "@odradek/metadata";
import { producerIdRange } from "@odradek/metadata/copies";
import { checkLinkSettings } from "@odradek/metadata/mirroring/selection";
import {
  detachedPrefix,
  type MirrorLink,
  LINK_PREFIX,
  linkNamed,
  linksOf,
  mirroredTopics,
  mirrorOf,
  quotaPrefix,
  storedUnder,
} from "@odradek/metadata/mirroring/state";
import type { AlterMirror, MirrorUpdate } from "@odradek/protocol/messages/odradek/mirrors";
import { Refusal } from "@odradek/protocol/refusal";
import type { Request } from "@odradek/protocol/schema/mod";
import type { Circumstances } from "../decision.ts";
import { followAcls, followQuotas } from "./access.ts";
import { clusterRecord, mirrorRecord, producerJumpRecords, type Records } from "./records.ts";
import {
  checkNodes,
  detachTopic,
  followTopic,
  haltTopic,
  type LinkContext,
  resyncTopic,
} from "./topics.ts";

export function decideAlterMirror(
  image: ClusterImage,
  request: Request<typeof AlterMirror>,
  circumstances: Circumstances,
): Records {
  const { link: name, action, settings, source } = request;
  if (action === "create" && settings !== null) {
    return createLink(image, { name, settings }, circumstances);
  }
  if (action === "delete") return deleteLink(image, name);
  const link = findLink(image, name);
  const context = { ...circumstances, image, link };
  if (action === "pause") return [linkRecord({ ...link, isPaused: true })];
  if (action === "resume") return resumeLink(context);
  if (action === "close") return [linkRecord({ ...link, isClosed: true })];
  if (action === "detach") return detachTopic(context, request);
  if (action === "resync" && source !== null) return resyncTopic(context, request.topicId, source);
  throw invalid(`Unknown or incomplete action "${action}"`);
}

export function decideUpdateMirror(
  image: ClusterImage,
  { link: name, sourceClusterId, topic, halt, producer, acls, revokesOnly, quotas }: MirrorUpdate,
  circumstances: Circumstances,
): Records {
  const link = findLink(image, name);
  checkSource(link, sourceClusterId);
  const context = { ...circumstances, image, link };
  if (halt !== null) return haltTopic(context, halt.topicId, halt.reason);
  if (producer !== null) {
    const isShared = producerIdRange(producer.id) === producerIdRange(image.nextProducerId);
    return isShared ? producerJumpRecords(image, circumstances.random) : [];
  }
  if (link.isPaused) return [];
  if (topic !== null) return followTopic(context, topic);
  if (link.isClosed) return [];
  if (acls !== null && link.settings.copiesAcls) return followAcls(context, acls, revokesOnly);
  return quotas !== null && link.settings.copiesQuotas ? followQuotas(context, quotas) : [];
}

/** The producer ids jump in the same batch, so no failover can precede the jump. */
function createLink(
  image: ClusterImage,
  { name, settings }: Pick<MirrorLink, "name" | "settings">,
  circumstances: Circumstances,
): Records {
  checkLinkSettings(name, settings);
  checkNodes(image, circumstances);
  if (["", circumstances.clusterId].includes(settings.sourceClusterId)) {
    throw invalid(`The source of link ${name} must have another cluster id than this cluster`);
  }
  // An ACL belongs to one link, which could delete a Deny that the other source still has.
  const other = linksOf(image).find((one) => one.name !== name && one.settings.copiesAcls);
  if (settings.copiesAcls && other !== undefined) {
    throw invalid(`Link ${other.name} already copies ACLs: delete it, or omit --acls`);
  }
  const existing = linkNamed(image, name);
  if (existing !== undefined) {
    checkSource(existing, settings.sourceClusterId);
    return [linkRecord({ ...existing, settings, isClosed: false })];
  }
  // A stopped broker may still have replicas of deleted topics whose ids the link would reuse.
  const fenced = [...image.brokers.values()].filter(({ isFenced }) => isFenced).map(({ id }) => id);
  if (fenced.length > 0) {
    throw invalid(`Some brokers are down (${fenced.join(", ")}): start or unregister them first`);
  }
  const link = linkRecord({ name, settings, isPaused: false, isClosed: false });
  return [...producerJumpRecords(image, circumstances.random), link];
}

/** Ends a pause. Only on a running link does it clear the halts, which leaders then check again. */
function resumeLink({ image, link }: LinkContext): Records {
  if (link.isPaused) return [linkRecord({ ...link, isPaused: false })];
  return mirroredTopics(image, link.name).flatMap(({ name }) => {
    const mirror = mirrorOf(image, name);
    if (mirror?.haltReason === undefined) return [];
    return [mirrorRecord(name, { ...mirror, haltReason: undefined })];
  });
}

function deleteLink(image: ClusterImage, name: string): Records {
  if (linkNamed(image, name) === undefined) return [];
  const [topic] = mirroredTopics(image, name);
  if (topic !== undefined) {
    throw invalid(`Link ${name} still mirrors topic ${topic.name}: promote it, or fail over`);
  }
  const keys = [detachedPrefix(name), quotaPrefix(name)].flatMap((prefix) =>
    [...storedUnder(image, prefix).keys()].map((rest) => prefix + rest),
  );
  return [LINK_PREFIX + name, ...keys].map((key) => clusterRecord(key, null));
}

function checkSource({ name, settings }: MirrorLink, clusterId: string): void {
  if (settings.sourceClusterId === clusterId) return;
  throw invalid(`Link ${name} mirrors cluster ${settings.sourceClusterId}, not ${clusterId}`);
}

function findLink(image: ClusterImage, name: string): MirrorLink {
  const link = linkNamed(image, name);
  if (link === undefined) throw new Refusal("RESOURCE_NOT_FOUND", `Link ${name} does not exist`);
  return link;
}

function linkRecord(link: MirrorLink) {
  return clusterRecord(LINK_PREFIX + link.name, link);
}

function invalid(message: string): Refusal {
  return new Refusal("INVALID_REQUEST", message);
}
