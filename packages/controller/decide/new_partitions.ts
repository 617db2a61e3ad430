// The record of a partition that is made: for a new topic, or added to one.

import { type Epoch, epoch, NO_NODE, type NodeId, type Uuid, ZERO_UUID } from "@odradek/base";
import {
  type BrokerImage,
  type ClusterImage,
  hasDirectories,
  isActive,
  isCordoned,
} from "@odradek/metadata";
import { leaderCandidates, maintenanceBrokers } from "@odradek/metadata/maintenance";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";

export interface NewPartition {
  readonly topicId: Uuid;
  readonly partitionId: number;
  /** The preferred leader first. */
  readonly replicas: readonly NodeId[];
  readonly leaderEpoch?: Epoch | undefined;
}

const FIRST_EPOCH: Epoch = epoch(0);

/** In sync are those that are alive; the first of them leads. */
export function newPartitionRecord(
  image: ClusterImage,
  { topicId, partitionId, replicas, leaderEpoch = FIRST_EPOCH }: NewPartition,
): MetadataRecordDraft {
  const isr = replicas.filter((id) => {
    const broker = image.brokers.get(id);
    return broker !== undefined && isActive(broker);
  });
  return {
    type: "PartitionRecord",
    partitionId,
    topicId,
    replicas: [...replicas],
    isr,
    removingReplicas: [],
    addingReplicas: [],
    leader: leaderCandidates(isr, maintenanceBrokers(image))[0] ?? NO_NODE,
    leaderEpoch,
    partitionEpoch: 0,
    directories: hasDirectories(image) ? replicas.map((id) => directoryOf(image, id)) : [],
  };
}

/**
 * A cordoned broker gets no new replicas. One that is shutting down gets them only if the others
 * are too few, and then counts as fenced, which it is about to be.
 */
export function placeableBrokers(image: ClusterImage, replicationFactor: number): BrokerImage[] {
  const open = [...image.brokers.values()].filter((broker) => !isCordoned(broker));
  const staying = open.filter((broker) => broker.isFenced || !broker.isInControlledShutdown);
  if (staying.length >= replicationFactor) return staying;
  return open.map((broker) => ({ ...broker, isFenced: !isActive(broker) }));
}

/** A broker with several directories chooses among them by itself. */
export function directoryOf(image: ClusterImage, id: NodeId): Uuid {
  const [only = ZERO_UUID, ...more] = image.brokers.get(id)?.directories ?? [];
  return more.length === 0 ? only : ZERO_UUID;
}
