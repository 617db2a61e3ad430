// Converts a whole image to records and back, for snapshots of the metadata log.

import type { NodeId, Uuid } from "@odradek/base";
import { runSteps, type Steps } from "@odradek/base/steps";
import { readBatches } from "@odradek/protocol/records/batch";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import { applyBatchInSteps } from "./batches.ts";
import { hasDirectories, hasEligibleLeaders, hasRecordType, METADATA_VERSION } from "./features.ts";
import { EMPTY_STATE, type MetadataState } from "./fold.ts";
import type {
  BrokerImage,
  ClusterImage,
  ControllerImage,
  PartitionImage,
  SupportedRange,
} from "./image.ts";

/** The content of a snapshot's file, and the part of the log that it replaces. */
export interface MetadataSnapshot {
  readonly bytes: Uint8Array;
  /** The snapshot replaces the metadata log below this offset. */
  readonly endOffset: number;
  /** Leader epoch of the last record in the snapshot. */
  readonly epoch: number;
}

/** The state that a snapshot holds. Throws Malformed, or Fault "corrupt" for a contradiction. */
export function snapshotState(snapshot: MetadataSnapshot): MetadataState {
  return runSteps(snapshotStateInSteps(snapshot));
}

/** Like `snapshotState`, for a thread that must keep serving meanwhile. */
export function* snapshotStateInSteps(snapshot: MetadataSnapshot): Steps<MetadataState> {
  const { bytes, endOffset, epoch } = snapshot;
  let state = EMPTY_STATE;
  for (const batch of readBatches(bytes)) state = yield* applyBatchInSteps(state, batch);
  return { ...state, image: { ...state.image, endOffset, epoch } };
}

/**
 * The records of an image, in an order in which they can be applied. metadata.version comes first,
 * since it defines the form of the rest; topics come before their partitions.
 */
export function* imageRecords(image: ClusterImage): Generator<MetadataRecordDraft> {
  yield* featureRecords(image);
  // Older builds registered controllers at every level; Kafka cannot load such a snapshot.
  if (hasRecordType(image, "RegisterControllerRecord")) {
    for (const controller of image.controllers.values()) yield controllerRecord(controller);
  }
  for (const broker of image.brokers.values()) yield brokerRecord(broker);
  for (const { id: topicId, name, partitions } of image.topics.values()) {
    yield { type: "TopicRecord", topicId, name };
    for (const partition of partitions) yield partitionRecord(image, topicId, partition);
  }
  yield* configRecords(image);
  for (const quota of image.clientQuotas.values()) {
    yield { type: "ClientQuotaRecord", ...quota, remove: false };
  }
  if (image.nextProducerId > 0) {
    // Who got the last block is not known any more.
    const nextProducerId = BigInt(image.nextProducerId);
    yield { type: "ProducerIdsRecord", brokerId: -1, nextProducerId };
  }
  for (const acl of image.acls.values()) yield { type: "AccessControlEntryRecord", ...acl };
  for (const user of image.scramUsers.values()) yield user;
  for (const token of image.delegationTokens.values()) {
    yield { type: "DelegationTokenRecord", ...token };
  }
}

function* featureRecords({ features }: ClusterImage): Generator<MetadataRecordDraft> {
  const isFirst = (name: string): number => (name === METADATA_VERSION ? 0 : 1);
  for (const [name, featureLevel] of [...features].sort(([a], [b]) => isFirst(a) - isFirst(b))) {
    yield { type: "FeatureLevelRecord", name, featureLevel };
  }
}

function controllerRecord(controller: ControllerImage): MetadataRecordDraft {
  return {
    type: "RegisterControllerRecord",
    controllerId: controller.id,
    incarnationId: controller.incarnationId,
    zkMigrationReady: false,
    endPoints: controller.endpoints,
    features: featuresOf(controller.features),
  };
}

function brokerRecord(broker: BrokerImage): MetadataRecordDraft {
  return {
    type: "RegisterBrokerRecord",
    brokerId: broker.id,
    brokerEpoch: BigInt(broker.epoch),
    incarnationId: broker.incarnationId,
    endPoints: broker.endpoints,
    features: featuresOf(broker.features),
    rack: broker.rack,
    fenced: broker.isFenced,
    inControlledShutdown: broker.isInControlledShutdown,
    logDirs: broker.directories,
    cordonedLogDirs: broker.cordonedDirectories,
  };
}

function featuresOf(features: ReadonlyMap<string, SupportedRange>) {
  return [...features].map(([name, { min, max }]) => ({
    name,
    minSupportedVersion: min,
    maxSupportedVersion: max,
  }));
}

export function partitionRecord(
  image: ClusterImage,
  topicId: Uuid,
  partition: PartitionImage,
): MetadataRecordDraft {
  const { eligibleLeaderReplicas, lastKnownElr } = partition;
  const orNull = (ids: readonly NodeId[]) => (ids.length === 0 ? null : ids);
  return {
    type: "PartitionRecord",
    partitionId: partition.partition,
    topicId,
    replicas: partition.replicas,
    isr: partition.isr,
    removingReplicas: partition.removing,
    addingReplicas: partition.adding,
    leader: partition.leader,
    leaderRecoveryState: partition.isRecovering ? 1 : 0,
    leaderEpoch: partition.leaderEpoch,
    partitionEpoch: partition.partitionEpoch,
    ...(hasDirectories(image) ? { directories: partition.directories } : { directories: [] }),
    ...(hasEligibleLeaders(image)
      ? {
        eligibleLeaderReplicas: orNull(eligibleLeaderReplicas),
        lastKnownElr: orNull(lastKnownElr),
      }
      : {}),
  };
}

function* configRecords({ configs }: ClusterImage): Generator<MetadataRecordDraft> {
  for (const [key, values] of configs) {
    const resourceType = Number.parseInt(key, 10);
    const resourceName = key.slice(key.indexOf(" ") + 1);
    for (const [name, value] of values) {
      yield { type: "ConfigRecord", resourceType, resourceName, name, value };
    }
  }
}
