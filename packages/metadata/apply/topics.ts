// Topics and their partitions: created, changed, removed.

import type { Epoch, NodeId, Uuid } from "@odradek/base";
import type {
  ClearElrRecord,
  MetadataRecord,
  MetadataRecordDraft,
  PartitionChangeRecord,
  PartitionRecord,
  RemoveTopicRecord,
  TopicRecord,
} from "@odradek/protocol/schemas/metadata/mod";
import {
  type ClusterImage,
  CONFIG_RESOURCE,
  configKey,
  type PartitionImage,
  type TopicImage,
  topicNamed,
} from "../image.ts";
import { sharedList, sharedPartition } from "./alike.ts";
import { contradiction } from "./contradiction.ts";

export type PartitionChangeDraft = Extract<
  MetadataRecordDraft,
  { readonly type: "PartitionChangeRecord" }
>;

export function applyTopic(image: ClusterImage, { name, topicId }: TopicRecord): ClusterImage {
  if (image.topicIds.has(name) || image.topics.has(topicId)) {
    throw contradiction(`A topic named ${name} or with id ${topicId} already exists`);
  }
  const topic: TopicImage = { id: topicId, name, partitions: [] };
  return {
    ...image,
    topics: image.topics.with(topicId, topic),
    topicIds: image.topicIds.with(name, topicId),
  };
}

/** Made or changed. */
export type OfPartition = Extract<
  MetadataRecord,
  { readonly type: "PartitionRecord" | "PartitionChangeRecord" }
>;

/** In order, and all of one topic: for that many the lists of an image are copied once. */
export function applyPartitions(
  image: ClusterImage,
  records: readonly OfPartition[],
): ClusterImage {
  const [first] = records;
  if (first === undefined) return image;
  const topic = topicOf(image, first.topicId);
  const partitions = [...topic.partitions];
  const next = { ...topic, partitions };
  for (const record of records) {
    partitions[record.partitionId] = record.type === "PartitionRecord"
      ? newPartition(next, record)
      : partitionAfter(next, record);
  }
  // No longer than it is: a list that has grown has room for more.
  const whole = { ...topic, partitions: partitions.slice() };
  return { ...image, topics: image.topics.with(topic.id, whole) };
}

function newPartition(topic: TopicImage, record: PartitionRecord): PartitionImage {
  if (record.partitionId > topic.partitions.length) {
    throw contradiction(
      `Partition ${record.partitionId} of topic ${topic.name} leaves a gap in the partition ids`,
    );
  }
  const before = topic.partitions.at(-1);
  const replicas = sharedList(record.replicas, before?.replicas);
  return sharedPartition({
    partition: record.partitionId,
    replicas: replicas as NodeId[],
    isr: sharedList(record.isr, replicas) as NodeId[],
    adding: sharedList(record.addingReplicas) as NodeId[],
    removing: sharedList(record.removingReplicas) as NodeId[],
    leader: record.leader as NodeId,
    leaderEpoch: record.leaderEpoch as Epoch,
    partitionEpoch: record.partitionEpoch,
    isRecovering: record.leaderRecoveryState === RECOVERING,
    directories: sharedList(record.directories, before?.directories),
    eligibleLeaderReplicas: sharedList(record.eligibleLeaderReplicas ?? []) as NodeId[],
    lastKnownElr: sharedList(record.lastKnownElr ?? []) as NodeId[],
  });
}

function partitionAfter(topic: TopicImage, record: PartitionChangeRecord): PartitionImage {
  const before = topic.partitions[record.partitionId];
  if (before === undefined) {
    throw contradiction(`Topic ${topic.name} has no partition ${record.partitionId}`);
  }
  return changedPartition(before, record);
}

/** A partition after a change; what the record does not carry stays. */
export function changedPartition(
  before: PartitionImage,
  record: Omit<PartitionChangeDraft, "type">,
): PartitionImage {
  const { leader = NO_LEADER_CHANGE, leaderRecoveryState: recoveryState = NO_CHANGE } = record;
  const hasLeader = leader !== NO_LEADER_CHANGE;
  const replicas = sharedList((record.replicas ?? before.replicas) as NodeId[], before.replicas);
  return sharedPartition({
    ...before,
    replicas,
    isr: sharedList((record.isr ?? before.isr) as NodeId[], replicas),
    adding: sharedList((record.addingReplicas ?? before.adding) as NodeId[]),
    removing: sharedList((record.removingReplicas ?? before.removing) as NodeId[]),
    leader: hasLeader ? (leader as NodeId) : before.leader,
    // The same leader once more begins a new epoch too.
    leaderEpoch: (hasLeader ? before.leaderEpoch + 1 : before.leaderEpoch) as Epoch,
    partitionEpoch: before.partitionEpoch + 1,
    isRecovering: recoveryState === NO_CHANGE
      ? before.isRecovering
      : recoveryState === RECOVERING,
    directories: sharedList(record.directories ?? before.directories, before.directories),
    eligibleLeaderReplicas: sharedList(
      (record.eligibleLeaderReplicas ?? before.eligibleLeaderReplicas) as NodeId[],
    ),
    lastKnownElr: sharedList((record.lastKnownElr ?? before.lastKnownElr) as NodeId[]),
  });
}

/** Clears the eligible leader replicas of the named topic, or of all without a name (KIP-966). */
export function applyClearElr(image: ClusterImage, { topicName }: ClearElrRecord): ClusterImage {
  if (topicName === "") return [...image.topics.values()].reduce(withoutElr, image);
  const topic = topicNamed(image, topicName);
  if (topic === undefined) throw contradiction(`Topic ${topicName} does not exist`);
  return withoutElr(image, topic);
}

export function applyRemoveTopic(image: ClusterImage, record: RemoveTopicRecord): ClusterImage {
  const topic = topicOf(image, record.topicId);
  return {
    ...image,
    topics: image.topics.without(topic.id),
    topicIds: image.topicIds.without(topic.name),
    configs: image.configs.without(configKey(CONFIG_RESOURCE.topic, topic.name)),
  };
}

const RECOVERING = 1;
const NO_CHANGE = -1;
/** In a change record: the leader stays. */
const NO_LEADER_CHANGE = -2;

function withoutElr(image: ClusterImage, topic: TopicImage): ClusterImage {
  const partitions = topic.partitions.map((before): PartitionImage => {
    const { eligibleLeaderReplicas: elr, lastKnownElr, partitionEpoch } = before;
    if (elr.length === 0 && lastKnownElr.length === 0) return before;
    const cleared = { eligibleLeaderReplicas: [], lastKnownElr: [] };
    return { ...before, ...cleared, partitionEpoch: partitionEpoch + 1 };
  });
  if (partitions.every((one, i) => one === topic.partitions[i])) return image;
  return { ...image, topics: image.topics.with(topic.id, { ...topic, partitions }) };
}

function topicOf(image: ClusterImage, id: Uuid): TopicImage {
  const topic = image.topics.get(id);
  if (topic === undefined) throw contradiction(`No topic has id ${id}`);
  return topic;
}
