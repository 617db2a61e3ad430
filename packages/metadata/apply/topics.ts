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
  RECOVERING,
  type TopicImage,
  topicNamed,
} from "../image.ts";
import type { Edit } from "../persistent_map.ts";
import { sharedList, sharedPartition } from "./alike.ts";
import { contradiction } from "./contradiction.ts";

export type PartitionChangeDraft = Extract<
  MetadataRecordDraft,
  { readonly type: "PartitionChangeRecord" }
>;

export function applyTopic(
  image: ClusterImage,
  { name, topicId }: TopicRecord,
  edit?: Edit,
): ClusterImage {
  if (image.topicIds.has(name) || image.topics.has(topicId)) {
    throw contradiction(`A topic named ${name} or with id ${topicId} already exists`);
  }
  const topic: TopicImage = { id: topicId, name, partitions: [] };
  return {
    ...image,
    topics: image.topics.with(topicId, topic, edit),
    topicIds: image.topicIds.with(name, topicId, edit),
  };
}

/** A record that creates or changes a partition. */
export type OfPartition = Extract<
  MetadataRecord,
  { readonly type: "PartitionRecord" | "PartitionChangeRecord" }
>;

/** A topic whose partition list is a private copy. */
interface TopicDraft extends TopicImage {
  readonly partitions: PartitionImage[];
}

/** Applies the records in order, and copies the partition list of each topic only once. */
export function applyPartitions(
  image: ClusterImage,
  records: readonly OfPartition[],
  edit?: Edit,
): ClusterImage {
  const drafts = new Map<Uuid, TopicDraft>();
  let hasGrown = false;
  for (const record of records) {
    let draft = drafts.get(record.topicId);
    if (draft === undefined) {
      const { id, name, partitions } = topicOf(image, record.topicId);
      draft = { id, name, partitions: partitions.slice() };
      drafts.set(id, draft);
    }
    hasGrown ||= record.type === "PartitionRecord";
    draft.partitions[record.partitionId] = record.type === "PartitionRecord"
      ? newPartition(draft, record)
      : partitionAfter(draft, record);
  }
  let { topics } = image;
  for (const { id, name, partitions } of drafts.values()) {
    // A list that has grown has spare capacity, and its copy has none.
    const topic = { id, name, partitions: hasGrown ? partitions.slice() : partitions };
    topics = topics.with(id, topic, edit);
  }
  return { ...image, topics };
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
    partition: before.partition,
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

const NO_CHANGE = -1;
/** In a change record: the leader stays. */
const NO_LEADER_CHANGE = -2;
const CLEARED_ELR = { eligibleLeaderReplicas: [], lastKnownElr: [] };

function withoutElr(image: ClusterImage, topic: TopicImage): ClusterImage {
  if (!topic.partitions.some(hasElr)) return image;
  const partitions = topic.partitions.map((before) =>
    hasElr(before)
      ? changedPartition(before, { topicId: topic.id, ...CLEARED_ELR })
      : before
  );
  return { ...image, topics: image.topics.with(topic.id, { ...topic, partitions }) };
}

function hasElr({ eligibleLeaderReplicas, lastKnownElr }: PartitionImage): boolean {
  return eligibleLeaderReplicas.length + lastKnownElr.length > 0;
}

function topicOf(image: ClusterImage, id: Uuid): TopicImage {
  const topic = image.topics.get(id);
  if (topic === undefined) throw contradiction(`No topic has id ${id}`);
  return topic;
}
