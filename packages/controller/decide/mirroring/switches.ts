// Decides the steps of a switch, which turns a primary's topics into mirrors:
//
//   writable ◀──▶ fenced ──▶ fenced and truncated ──▶ mirror
//
// Each step begins a new leader epoch. Those after the fence name the epochs in which the logs were
// compared, so an election or a lifted fence in between makes them fail.

import { epoch, ZERO_UUID } from "@odradek/base";
import { mapInSteps, type Steps } from "@odradek/base/steps";
import {
  type ClusterImage,
  isInternalTopicName,
  storedTopicConfigs,
  type TopicImage,
  topicNamed,
} from "@odradek/metadata";
import { COPY_EPOCH_GAP, copySourceOf } from "@odradek/metadata/copies";
import { type Fence, TRUNCATIONS_MAX } from "@odradek/metadata/extensions/formats";
import { checkedState, readState, stateRecord } from "@odradek/metadata/extensions/stored";
import { EXTENSION_STATE } from "@odradek/metadata/extensions/table";
import { checkTopicChanges } from "@odradek/metadata/guards/check";
import { INHERITABLE_CONFIGS, inheritedKeysOf } from "@odradek/metadata/mirroring/inheritance";
import { detachedTopics, mirrorOf } from "@odradek/metadata/mirroring/state";
import { partitionRecord } from "@odradek/metadata/snapshots";
import type { MirrorResult, SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import type { AlterSwitch, DescribeSwitch } from "@odradek/protocol/messages/odradek/switches";
import { Refusal } from "@odradek/protocol/refusal";
import type { Request } from "@odradek/protocol/schema/mod";
import type { Circumstances } from "../decision.ts";
import { checkNodes, oldNodesProblem } from "../extensions/nodes.ts";
import { newEpochRecords } from "../extensions/repairs.ts";
import { createLink, findLink, invalid } from "./links.ts";
import { atomic, mirrorRecord, type Records } from "./records.ts";
import { checkLeaderEpochs, replaceWithSettings } from "./replacement.ts";
import { configRecords, detachedRecord, type LinkContext, SOURCE_EPOCH_MAX } from "./topics.ts";

type Step = Request<typeof AlterSwitch>;

/** With a halt reason, a mirror stays below the 32,767 bytes of a config value. */
const EMPTY_PARTITIONS_MAX = 4000;

export function* describeSwitch(
  image: ClusterImage,
  link: string,
  circumstances: Circumstances,
): Steps<MirrorResult<typeof DescribeSwitch>> {
  const detached = detachedTopics(image, link);
  const topics = yield* mapInSteps(image.topics.values(), ({ name, id, partitions }) => {
    const fence = readState(image, EXTENSION_STATE.fence, name);
    const { isPromoted = false, cutoverMs = -1, endOffsetSum = -1 } = detached.get(name) ?? {};
    return {
      name,
      topicId: id,
      leaderEpochs: partitions.map(({ leaderEpoch }) => leaderEpoch),
      replicationFactor: partitions[0]?.replicas.length ?? 0,
      mirrorLink: mirrorOf(image, name)?.link ?? null,
      fenceId: fence === undefined ? null : fence.ok ? fence.value.id : "",
      isPromoted,
      cutoverMs,
      wasCompacted: detached.get(name)?.wasCompacted ?? false,
      deleteRetentionMsMin: detached.get(name)?.deleteRetentionMsMin ?? Infinity,
      endOffsetSum,
    };
  });
  const problem = oldNodesProblem(image, EXTENSION_STATE.fence.requires, circumstances) ?? null;
  return { topics, problem };
}

export function decideAlterSwitch(
  image: ClusterImage,
  step: Step,
  circumstances: Circumstances,
): Records {
  const { action, source } = step;
  if (action === "fence") return fence(image, findTopic(image, step), circumstances);
  if (action === "unfence") {
    const { name } = findTopic(image, step);
    return checkedState(image, EXTENSION_STATE.fence, name) ? fenceRecords(image, name, null) : [];
  }
  if (action === "cancel") {
    const isMirror = mirrorOf(image, step.topic)?.link === step.link;
    return isMirror ? atomic(newEpochRecords(image, step.topic)) : [];
  }
  if (action === "link") return reverseLink(image, step, circumstances);
  const context = { ...circumstances, image, link: findLink(image, step.link) };
  if (action === "finish") {
    return [...detachedTopics(image, step.link)]
      .filter(([, one]) => one.endOffsetSum >= 0)
      .map(([name, one]) => detachedRecord(context, name, { ...one, endOffsetSum: -1 }));
  }
  if (action === "truncate") return truncate(context, step);
  if (!["demote", "replace"].includes(action) || source?.name !== step.topic) {
    throw invalid(`Unknown or incomplete action "${action}"`);
  }
  if (mirrorOf(image, step.topic)?.link === step.link) return [];
  if (action === "demote") return demote(context, step, source);
  if (step.topicId !== ZERO_UUID) checkedFence(image, step);
  return replaceWithSettings(context, step.topicId, source);
}

function fence(image: ClusterImage, { name }: TopicImage, circumstances: Circumstances): Records {
  if (checkedState(image, EXTENSION_STATE.fence, name) !== undefined) return [];
  const isCopy = copySourceOf(storedTopicConfigs(image, name)) !== undefined;
  if (isCopy || isInternalTopicName(name) || mirrorOf(image, name) !== undefined) {
    throw invalid(`Cannot fence topic ${name}: it is internal, a mirror, or being restored`);
  }
  checkNodes(image, EXTENSION_STATE.fence.requires, circumstances);
  const id = circumstances.random
    .below(2 ** 31)
    .toString(16)
    .padStart(8, "0");
  return fenceRecords(image, name, { id, endOffsets: [] });
}

/** Brokers may be down, because the link never reuses the id of a topic that is marked here. */
function reverseLink(image: ClusterImage, step: Step, circumstances: Circumstances): Records {
  const { link: name, settings, usedTopics } = step;
  if (settings === null) throw invalid("The settings of the link are missing");
  const detached = detachedTopics(image, name);
  const marks = usedTopics
    .filter((one) => !detached.has(one.name) && mirrorOf(image, one.name) === undefined)
    .map((one) => {
      const value = { isPromoted: false, sourceTopicId: one.topicId, endOffsetSum: -1 };
      return stateRecord(image, EXTENSION_STATE.detachedTopic, {
        name: `${name}.${one.name}`,
        value,
      });
    });
  return [...marks, ...createLink(image, { name, settings, isReversed: true }, circumstances)];
}

function truncate({ image, config }: LinkContext, step: Step): Records {
  const { topic, truncations, leaderEpochs } = step;
  const endOffsets = truncations.map(({ partition, endOffset }) => [partition, endOffset] as const);
  const isValid = endOffsets.every(
    ([i, end]) => i in leaderEpochs && Number.isSafeInteger(end) && end >= 0,
  );
  if (!isValid || endOffsets.length === 0 || endOffsets.length > TRUNCATIONS_MAX) {
    throw invalid(`Expected the offsets of 1 to ${TRUNCATIONS_MAX} partitions of topic ${topic}`);
  }
  const stored = checkedState(image, EXTENSION_STATE.fence, topic);
  if (stored?.endOffsets.join() === endOffsets.join()) return [];
  const { id } = checkedFence(image, step);
  checkTopicChanges(topic, [{ kind: "deleteRecords" }], config);
  return fenceRecords(image, topic, { id, endOffsets });
}

/** Only a PartitionRecord can raise an epoch by more than 1. Kafka replays a repeated one too. */
function demote(context: LinkContext, step: Step, source: SourceTopic): Records {
  const { image, link, now } = context;
  const { id, name, partitions } = findTopic(image, step);
  checkedFence(image, step);
  const highest = Math.max(source.leaderEpoch, ...step.leaderEpochs);
  if (highest > SOURCE_EPOCH_MAX)
    throw invalid(`Invalid leader epoch ${highest}: expected 0 to 2^30`);
  const firstEpoch = epoch(highest + COPY_EPOCH_GAP);
  const times = {
    createdMs: now,
    completeMs: step.cutoverMs >= 0 ? Math.min(now, step.cutoverMs) : now,
  };
  const empty = step.truncations.slice(0, EMPTY_PARTITIONS_MAX).map(({ partition }) => partition);
  const inheritedKeys = inheritedKeysOf(source);
  const unset = INHERITABLE_CONFIGS.filter((key) => !storedTopicConfigs(image, name)?.has(key));
  const formerlyInheritedKeys = unset.filter((key) => !inheritedKeys?.includes(key));
  const configs = source.configs.filter((one) => unset.includes(one.name));
  return atomic([
    ...acceptedConfigs(context, { ...source, configs }),
    stateRecord(image, EXTENSION_STATE.fence, { name, value: null }),
    mirrorRecord(image, name, {
      link: link.name,
      sourceTopicId: source.topicId,
      firstEpoch,
      ...times,
      emptyPartitions: empty.length > 0 ? empty : undefined,
      inheritedKeys,
      formerlyInheritedKeys,
    }),
    detachedRecord(context, name, null),
    ...partitions.map((one) =>
      partitionRecord(image, id, {
        ...one,
        leaderEpoch: firstEpoch,
        partitionEpoch: one.partitionEpoch + 1,
      }),
    ),
  ]);
}

/** A rejected config must not stop a switch. The link sends it again, and reports the error. */
function acceptedConfigs(context: LinkContext, source: SourceTopic): Records {
  try {
    return configRecords(context, source);
  } catch (error) {
    if (error instanceof Refusal) return [];
    throw error;
  }
}

function checkedFence(image: ClusterImage, step: Step): Fence {
  const topic = findTopic(image, step);
  const stored = checkedState(image, EXTENSION_STATE.fence, topic.name);
  if (stored === undefined) throw invalid(`Topic ${topic.name} is not fenced: repeat the command`);
  checkLeaderEpochs(topic, step.leaderEpochs);
  return stored;
}

function fenceRecords(image: ClusterImage, name: string, value: Fence | null): Records {
  const record = stateRecord(image, EXTENSION_STATE.fence, { name, value });
  return atomic([record, ...newEpochRecords(image, name)]);
}

function findTopic(image: ClusterImage, { topic: name, topicId }: Step): TopicImage {
  const topic = topicNamed(image, name);
  if (topic?.id === topicId) return topic;
  throw invalid(`Topic ${name} was deleted or replaced meanwhile: repeat the command`);
}
