// Creates, updates, halts, detaches and replaces mirrored topics. Each change is one batch, so no
// broker sees a mirror without its mark, or a writable topic in a mirror's leader epoch.

import { epoch, METADATA_TOPIC_ID, randomUuid, type Uuid, ZERO_UUID } from "@odradek/base";
import { runSteps } from "@odradek/base/steps";
import {
  applyRecord,
  type ClusterImage,
  CONFIG_RESOURCE,
  type TopicImage,
  storedTopicConfigs,
  topicNamed,
} from "@odradek/metadata";
import { COPY_EPOCH_GAP } from "@odradek/metadata/copies";
import type { DetachedTopic } from "@odradek/metadata/extensions/formats";
import {
  checkedState,
  checkReadable,
  resourceState,
  stateRecord,
} from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { checkTopicChanges } from "@odradek/metadata/guards/check";
import {
  hasInheritanceChanged,
  implicitConfigsOf,
  inheritedKeysOf,
} from "@odradek/metadata/mirroring/inheritance";
import {
  COPIED_CONFIGS,
  changedConfigs,
  topicFilter,
  withOverrides,
} from "@odradek/metadata/mirroring/selection";
import {
  detachedTopics,
  isSameTopic,
  type MirrorLink,
  mirrorOf,
} from "@odradek/metadata/mirroring/state";
import type { AlterMirror, SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { Refusal } from "@odradek/protocol/refusal";
import type { Request } from "@odradek/protocol/schema/mod";
import { decideAlterConfigs } from "../alter_configs.ts";
import { enlarge } from "../create_partitions.ts";
import { newTopicRecords } from "../create_topics.ts";
import type { Circumstances } from "../decision.ts";
import { checkNodes } from "../extensions/nodes.ts";
import { newEpochRecords } from "../extensions/repairs.ts";
import { withSweeps } from "../tiering/transitions.ts";
import { atomic, mirrorRecord, type Records, recordsOf } from "./records.ts";

export interface LinkContext extends Circumstances {
  readonly image: ClusterImage;
  readonly link: MirrorLink;
}

/** It leaves half of the 31 bits for later elections. */
export const SOURCE_EPOCH_MAX = 2 ** 30;
const REASON_LENGTH_MAX = 1000;
const SET_CONFIG = 0;

/** The sender's metadata may be stale, so a topic that must not follow is left unchanged. */
export function followTopic(context: LinkContext, source: SourceTopic): Records {
  const { image, link } = context;
  const local = topicNamed(image, source.name);
  const mirror = checkedState(image, EXTENSION_STATE.mirror, source.name);
  if (local !== undefined && mirror?.link === link.name) {
    if (mirror.haltReason !== undefined || !isSameTopic(mirror, source.topicId)) return [];
    if (mirror.sourceTopicId !== source.topicId) {
      return [mirrorRecord(image, source.name, { ...mirror, sourceTopicId: source.topicId })];
    }
    // A config that is rejected must not keep new partitions from being copied.
    if (source.partitionCount <= local.partitions.length) {
      const configs = configRecords(context, source);
      if (!hasInheritanceChanged(mirror, source)) return configs;
      const marked = { ...mirror, inheritedKeys: inheritedKeysOf(source) };
      return [...configs, mirrorRecord(image, source.name, marked)];
    }
    const request = { name: source.name, count: source.partitionCount, assignments: null };
    const leaderEpoch = epoch(mirror.firstEpoch);
    return enlarge(image, request, context).map((record) => ({ ...record, leaderEpoch }));
  }
  if (link.isClosed || detachedTopics(image, link.name).has(source.name)) return [];
  if (local === undefined) return atomic(creationRecords(context, source, source.topicId));
  if (local.id !== source.topicId) return [];
  return [
    detachedRecord(context, local.name, {
      isPromoted: false,
      sourceTopicId: local.id,
      endOffsetSum: -1,
    }),
  ];
}

export function configRecords(context: LinkContext, source: SourceTopic): Records {
  // The sender may have applied the overrides of the link's previous settings.
  const copied = source.configs.filter(({ name }) => COPIED_CONFIGS.includes(name));
  const { name } = source;
  const current =
    name === SCHEMAS_TOPIC ? source.configs : withOverrides(name, copied, context.link.settings);
  const sent = current.filter((one) => source.configs.some(({ name }) => name === one.name));
  const changed = changedConfigs(context.image, { ...source, configs: sent });
  const configs = changed.map((one) => ({ ...one, configOperation: SET_CONFIG }));
  const resources = [{ resourceType: CONFIG_RESOURCE.topic, resourceName: source.name, configs }];
  const options = { isReplacement: false, validateOnly: false, refusalOf: () => undefined };
  const decision = decideAlterConfigs(context.image, { resources, ...options }, context);
  return runSteps(recordsOf(decision));
}

function creationRecords(context: LinkContext, source: SourceTopic, wantedId: Uuid): Records {
  const { image, link, random, now: createdMs } = context;
  const { name, configs, partitionCount: numPartitions, leaderEpoch } = source;
  checkNodes(image, EXTENSION_STATE.mirror.requires, context);
  if (!topicFilter(link.settings)(name)) {
    throw new Refusal("INVALID_REQUEST", `Link ${link.name} does not select topic ${name}`);
  }
  if (leaderEpoch < 0 || leaderEpoch > SOURCE_EPOCH_MAX) {
    throw new Refusal("INVALID_REQUEST", `Invalid leader epoch ${leaderEpoch}: expected 0 to 2^30`);
  }
  const isTaken = [ZERO_UUID, METADATA_TOPIC_ID].includes(wantedId) || image.topics.has(wantedId);
  const firstEpoch = epoch(leaderEpoch + COPY_EPOCH_GAP);
  const origin = { topicId: isTaken ? randomUuid(random) : wantedId, leaderEpoch: firstEpoch };
  const { replicationFactor } = link.settings;
  const topic = { name, configs, numPartitions, replicationFactor, assignments: [], origin };
  return [
    ...newTopicRecords(image, topic, context),
    mirrorRecord(image, name, {
      link: link.name,
      sourceTopicId: source.topicId,
      firstEpoch,
      createdMs,
      inheritedKeys: inheritedKeysOf(source),
    }),
  ];
}

export function haltTopic({ image, link }: LinkContext, topicId: Uuid, reason: string): Records {
  const { name } = findTopic(image, topicId);
  const mirror = mirrorOf(image, name);
  if (mirror?.link !== link.name || mirror.haltReason !== undefined) return [];
  return [mirrorRecord(image, name, { ...mirror, haltReason: reason.slice(0, REASON_LENGTH_MAX) })];
}

/** Every partition begins a new epoch, which its leader records, and which ends its fetches. */
export function detachTopic(
  context: LinkContext,
  { topicId, leaderEpochs, endOffsetSum, defaults }: Request<typeof AlterMirror>,
): Records {
  const { image, link } = context;
  const { name, partitions } = findTopic(image, topicId);
  const mirror = checkedState(image, EXTENSION_STATE.mirror, name);
  if (mirror?.link !== link.name) return [];
  // An unclean election may have shortened a log since a promotion checked it.
  const isChanged = partitions.some(({ leaderEpoch }, i) => leaderEpoch !== leaderEpochs[i]);
  if (leaderEpochs.length > 0 && (isChanged || mirror.haltReason !== undefined)) {
    const message = `Topic ${name} has halted or changed its leaders: repeat the promotion`;
    throw new Refusal("INVALID_REQUEST", message);
  }
  const { sourceTopicId } = mirror;
  const stored = storedTopicConfigs(image, name);
  const policy = stored?.get("cleanup.policy");
  // No effective value changes, so the topic stays valid and keeps its records.
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: name };
  const resets = implicitConfigsOf(image, name)
    .filter((key) => defaults.some((one) => one.name === key && one.value === stored?.get(key)))
    .map((key) => ({ type: "ConfigRecord", ...resource, name: key, value: null }) as const);
  const detached = detachedRecord(context, name, {
    isPromoted: true,
    sourceTopicId,
    endOffsetSum,
    cutoverMs: context.now,
    wasCompacted: policy?.includes("compact") || undefined,
  });
  const unmarked = mirrorRecord(image, name, null);
  return atomic([unmarked, detached, ...resets, ...newEpochRecords(image, name)]);
}

/** Replaces a topic with an empty mirror. It never reuses an id: see `DetachedTopic`. */
export function resyncTopic(context: LinkContext, replacedId: Uuid, source: SourceTopic): Records {
  const { image, link, config } = context;
  const { name, topicId } = source;
  const resource = { resourceType: CONFIG_RESOURCE.topic, resourceName: name };
  checkReadable(resourceState(image, resource).values());
  const localId = topicNamed(image, name)?.id ?? ZERO_UUID;
  const mirror = mirrorOf(image, name);
  if (mirror !== undefined && mirror.link !== link.name) {
    throw new Refusal("INVALID_REQUEST", `Topic ${name} belongs to link ${mirror.link}`);
  }
  if (localId !== replacedId) {
    if (mirror !== undefined) return [];
    throw new Refusal("INVALID_REQUEST", `Topic ${name} was replaced meanwhile: repeat the resync`);
  }
  const isDetached = detachedTopics(image, link.name).has(name);
  const wasUsed = isDetached || topicId === localId || topicId === mirror?.sourceTopicId;
  const create = (from: ClusterImage): Records => [
    ...creationRecords({ ...context, image: from }, source, wasUsed ? ZERO_UUID : topicId),
    ...(isDetached ? [detachedRecord(context, name, null)] : []),
  ];
  if (localId === ZERO_UUID) return atomic(create(image));
  // The registry creates its topic at startup, so a link can only ever replace that one.
  if (name !== SCHEMAS_TOPIC) checkTopicChanges(name, [{ kind: "delete" }], config);
  const removal = { type: "RemoveTopicRecord", topicId: localId } as const;
  const without = applyRecord(image, { ...removal, version: 0 });
  return atomic([...withSweeps(image, [removal]), ...create(without)]);
}

export function detachedRecord(
  { image, link }: LinkContext,
  topic: string,
  value: DetachedTopic | null,
) {
  return stateRecord(image, EXTENSION_STATE.detachedTopic, {
    name: `${link.name}.${topic}`,
    value,
  });
}

function findTopic({ topics }: ClusterImage, topicId: Uuid): TopicImage {
  const topic = topics.get(topicId);
  if (topic === undefined) throw new Refusal("INVALID_REQUEST", `No topic has the id ${topicId}`);
  return topic;
}
