// Decides AlterMirror, which administrators send, and UpdateMirror, which brokers send.

import { forEachInSteps, type Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import { UPGRADE_RULE } from "@odradek/metadata/compatibility";
import { producerIdRange } from "@odradek/metadata/copies";
import type { StateKind } from "@odradek/metadata/extensions/kind";
import { checkedState, readStates, stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { checkLinkSettings } from "@odradek/metadata/mirroring/selection";
import {
  type MirrorLink,
  linksOf,
  lostLinkMessage,
  lostLinks,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import {
  type AlterMirror,
  FORCED_RESYNC,
  type MirrorUpdate,
} from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Request } from "@odradek/protocol/schema/mod";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { Circumstances } from "../decision.ts";
import { checkNodes } from "../extensions/nodes.ts";
import { followQuotas } from "./quotas.ts";
import { removedOverrideRecords } from "./overrides.ts";
import { mirrorRecord, producerJumpRecords, type Records } from "./records.ts";
import { checkLeaderEpochs, replaceWithSettings } from "./replacement.ts";
import { detachTopic, followTopic, haltTopic, type LinkContext, resyncTopic } from "./topics.ts";

export function* decideAlterMirror(
  image: ClusterImage,
  request: Request<typeof AlterMirror>,
  circumstances: Circumstances,
): Steps<Records> {
  const { link: name, action, settings, source } = request;
  if (action === "create" && settings !== null) {
    return createLink(image, { name, settings }, circumstances);
  }
  if (action === "delete") return yield* deleteLink(image, name);
  const lost = findLostLink(image, name);
  if (lost !== undefined) {
    if (action === "close") return [];
    if (action === "detach") return detachTopic({ ...circumstances, image, link: lost }, request);
    throw invalid(lostLinkMessage(name));
  }
  const link = findLink(image, name);
  const context = { ...circumstances, image, link };
  if (action === "pause") return [linkRecord(image, { ...link, isPaused: true })];
  if (action === "resume") return yield* resumeLink(context);
  if (action === "close") return [linkRecord(image, { ...link, isClosed: true })];
  if (action === "detach") return detachTopic(context, request);
  if (action === "resync" && source !== null) {
    const { topicId, leaderEpochs } = request;
    const replaced = image.topics.get(topicId);
    if (replaced && leaderEpochs.length > 0) checkLeaderEpochs(replaced, leaderEpochs);
    else if (replaced && request.endOffsetSum !== FORCED_RESYNC) {
      const why = `The request to resync ${replaced.name} has not compared its logs`;
      throw new Refusal("POLICY_VIOLATION", `${why}: use odradek mirror resync of this release`);
    }
    // The registry has chosen the settings that keep its topic durable.
    const replace = source.name === SCHEMAS_TOPIC ? replaceWithSettings : resyncTopic;
    return replace(context, topicId, source);
  }
  throw invalid(`Unknown or incomplete action "${action}"`);
}

export function* decideUpdateMirror(
  image: ClusterImage,
  { link: name, sourceClusterId, topic, halt, producer, acls, quotas }: MirrorUpdate,
  circumstances: Circumstances,
): Steps<Records> {
  if (acls !== null) throw invalid(`Cannot copy ACLs for an outdated broker: ${UPGRADE_RULE}`);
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
  return quotas !== null && link.settings.copiesQuotas ? yield* followQuotas(context, quotas) : [];
}

/** The producer ids jump in the same batch, so no failover can precede the jump. */
export function createLink(
  image: ClusterImage,
  { name, settings, isReversed }: Pick<MirrorLink, "name" | "settings" | "isReversed">,
  circumstances: Circumstances,
): Records {
  checkLinkSettings(name, settings);
  checkNodes(image, EXTENSION_STATE.mirror.requires, circumstances);
  if (["", circumstances.clusterId].includes(settings.sourceClusterId)) {
    throw invalid(`The source of link ${name} must have another cluster id than this cluster`);
  }
  // An ACL belongs to one link, which could delete a Deny that the other source still has.
  const other = linksOf(image).find((one) => one.name !== name && one.settings.copiesAcls);
  if (settings.copiesAcls && other !== undefined) {
    throw invalid(`Link ${other.name} already copies ACLs: delete it, or omit --acls`);
  }
  const existing = checkedState(image, EXTENSION_STATE.link, name);
  if (existing !== undefined) {
    checkSource(existing, settings.sourceClusterId);
    const resets = removedOverrideRecords({ ...circumstances, image, link: existing }, settings);
    const reversal = isReversed && { isReversed, isPaused: false };
    return [...resets, linkRecord(image, { ...existing, settings, isClosed: false, ...reversal })];
  }
  // A stopped broker may still have replicas of deleted topics whose ids the link would reuse.
  const fenced = [...image.brokers.values()].filter(({ isFenced }) => isFenced).map(({ id }) => id);
  if (fenced.length > 0 && !isReversed) {
    throw invalid(`Some brokers are down (${fenced.join(", ")}): start or unregister them first`);
  }
  const link = linkRecord(image, { name, settings, isPaused: false, isClosed: false, isReversed });
  return [...producerJumpRecords(image, circumstances.random), link];
}

/** Ends a pause. Only on a running link does it clear the halts, which leaders then check again. */
function* resumeLink({ image, link }: LinkContext): Steps<Records> {
  if (link.isPaused) return [linkRecord(image, { ...link, isPaused: false })];
  const records: MetadataRecordDraft[] = [];
  yield* forEachInSteps(image.topics.values(), ({ name }) => {
    const mirror = mirrorOf(image, name);
    if (mirror?.link !== link.name || mirror.haltReason === undefined) return;
    records.push(mirrorRecord(image, name, { ...mirror, haltReason: undefined }));
  });
  return records;
}

function* deleteLink(image: ClusterImage, name: string): Steps<Records> {
  const existing = checkedState(image, EXTENSION_STATE.link, name) ?? findLostLink(image, name);
  if (existing === undefined) return [];
  const { link, mirror, detachedTopic, mirroredQuota, uncopiedGroups } = EXTENSION_STATE;
  yield* forEachInSteps(image.topics.values(), ({ name: topic }) => {
    // This also rejects an unreadable mirror, which may belong to this link.
    if (checkedState(image, mirror, topic)?.link !== name) return;
    throw invalid(`Link ${name} still mirrors topic ${topic}: promote it, or fail over`);
  });
  const records = [stateRecord(image, link, { name, value: null })];
  const kinds: readonly StateKind[] = [detachedTopic, mirroredQuota, uncopiedGroups];
  for (const kind of kinds) {
    yield* forEachInSteps(readStates(image, kind, `${name}.`), ([rest]) => {
      records.push(stateRecord(image, kind, { name: `${name}.${rest}`, value: null }));
    });
  }
  return records;
}

function checkSource({ name, settings }: MirrorLink, clusterId: string): void {
  if (settings.sourceClusterId === clusterId) return;
  throw invalid(`Link ${name} mirrors cluster ${settings.sourceClusterId}, not ${clusterId}`);
}

export function findLink(image: ClusterImage, name: string): MirrorLink {
  const link = checkedState(image, EXTENSION_STATE.link, name);
  if (link === undefined) throw new Refusal("RESOURCE_NOT_FOUND", `Link ${name} does not exist`);
  return link;
}

function findLostLink(image: ClusterImage, name: string): MirrorLink | undefined {
  if (checkedState(image, EXTENSION_STATE.link, name) !== undefined) return undefined;
  return lostLinks(image).find((one) => one.name === name);
}

function linkRecord(image: ClusterImage, link: MirrorLink) {
  return stateRecord(image, EXTENSION_STATE.link, { name: link.name, value: link });
}

export function invalid(message: string): Refusal {
  return new Refusal("INVALID_REQUEST", message);
}
