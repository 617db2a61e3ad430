// The features of a cluster: what this release supports, what a fresh cluster runs, and in which
// version a record must be written at the finalized metadata.version.

import { METADATA_VERSIONS } from "@odradek/protocol/metadata_versions";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordName } from "@odradek/protocol/schemas/metadata/mod";
import type { ClusterImage, SupportedRange } from "./image.ts";

export { METADATA_VERSIONS };

export const METADATA_VERSION = "metadata.version";
export const KRAFT_VERSION = "kraft.version";
/** From level 1 on, partitions have eligible leader replicas (KIP-966). */
export const ELIGIBLE_LEADERS = "eligible.leader.replicas.version";
/** From level 2 on, each transaction of a producer has an epoch of its own (KIP-890). */
export const TRANSACTION_VERSION = "transaction.version";
/** From level 1 on, brokers serve the consumer group protocol (KIP-848). */
export const GROUP_VERSION = "group.version";
/** From level 1 on, brokers serve streams groups (KIP-1071). */
export const STREAMS_VERSION = "streams.version";
/** From level 1 on, brokers serve share groups (KIP-932); level 2 adds dead letters (KIP-1191). */
export const SHARE_VERSION = "share.version";

/** The levels that this release supports. */
export const SUPPORTED_FEATURES: ReadonlyMap<string, SupportedRange> = new Map([
  [METADATA_VERSION, { min: 7, max: 33 }],
  [KRAFT_VERSION, { min: 0, max: 1 }],
  [ELIGIBLE_LEADERS, { min: 0, max: 1 }],
  [GROUP_VERSION, { min: 0, max: 1 }],
  [SHARE_VERSION, { min: 0, max: 2 }],
  [STREAMS_VERSION, { min: 0, max: 1 }],
  [TRANSACTION_VERSION, { min: 0, max: 2 }],
]);

/** The metadata.version of a new cluster: 4.3-IV0. */
export const FRESH_METADATA_VERSION = 30;

/** The features of a new cluster, with the metadata.version that each requires. */
const FRESH_FEATURES: readonly { name: string; level: number; since: number }[] = [
  { name: ELIGIBLE_LEADERS, level: 1, since: 26 },
  { name: GROUP_VERSION, level: 1, since: 22 },
  { name: STREAMS_VERSION, level: 1, since: 29 },
  { name: TRANSACTION_VERSION, level: 2, since: 24 },
];

/** The level of share.version that Kafka gives a new cluster, by its lowest metadata.version. */
const SHARE_LEVELS: readonly { level: number; since: number }[] = [
  { level: 2, since: 33 },
  { level: 1, since: 28 },
];

/**
 * The levels of a new cluster. metadata.version is first, since it defines how to write others. A
 * cluster that is formatted for a release has only levels that this release of Kafka supports.
 */
export function freshLevels(release?: number): Map<string, number> {
  const metadataVersion = release ?? FRESH_METADATA_VERSION;
  const share = SHARE_LEVELS.find(({ since }) => release === undefined || release >= since);
  return new Map([
    [METADATA_VERSION, metadataVersion],
    ...FRESH_FEATURES.filter(({ since }) => metadataVersion >= since)
      .map(({ name, level }) => [name, level] as const),
    ...(share === undefined ? [] : [[SHARE_VERSION, share.level] as const]),
  ]);
}

/** The name of a metadata.version: `4.3-IV0` for 30; undefined for an unknown level. */
export function metadataVersionName(level: number): string | undefined {
  return METADATA_VERSIONS.get(level);
}

/** The level of `4.3-IV0`. A release without an IV suffix means its last version. */
export function metadataVersionNamed(release: string): number | undefined {
  return [...METADATA_VERSIONS].findLast(
    ([, name]) => name === release || name.startsWith(`${release}-`),
  )?.[0];
}

/** Levels that introduced record types, which a downgrade below them loses. */
const WITH_NEW_RECORDS = [8, 11, 13, 14, 15, 17, 23, 30, 32, 33];

/** Whether a downgrade to a lower level loses metadata. */
export function losesMetadata(level: number, lower: number): boolean {
  return WITH_NEW_RECORDS.some((one) => lower < one && one <= level);
}

/** The metadata.version that introduced a record type, if that is above the oldest supported. */
const RECORD_LEVELS: Readonly<Partial<Record<MetadataRecordName, number>>> = {
  ZkMigrationStateRecord: 8,
  UserScramCredentialRecord: 11,
  RemoveUserScramCredentialRecord: 11,
  BeginTransactionRecord: 13,
  EndTransactionRecord: 13,
  AbortTransactionRecord: 13,
  DelegationTokenRecord: 14,
  RemoveDelegationTokenRecord: 14,
  RegisterControllerRecord: 15,
  ClearElrRecord: 23,
  UnregisterControllerRecord: 33,
};

/** Whether the finalized metadata.version has a record type. Kafka exits on one that it lacks. */
export function hasRecordType(image: ClusterImage, type: MetadataRecordName): boolean {
  return metadataVersion(image) >= (RECORD_LEVELS[type] ?? 0);
}

/** Throws Refusal UNSUPPORTED_VERSION unless `hasRecordType`. */
export function checkRecordType(image: ClusterImage, type: MetadataRecordName): void {
  if (hasRecordType(image, type)) return;
  const needed = metadataVersionName(RECORD_LEVELS[type] ?? 0);
  const present = metadataVersionName(metadataVersion(image));
  throw new Refusal(
    "UNSUPPORTED_VERSION",
    `${type} needs ${METADATA_VERSION} ${needed}, but the cluster has ${present}: raise it with ` +
      "odradek features upgrade",
  );
}

/** Levels that added a field to records. */
const WITH_ZOOKEEPER_BROKERS = 8;
const WITH_DIRECTORIES = 17;
export const WITH_ELIGIBLE_LEADERS = 23;
const WITH_CORDONED_DIRECTORIES = 30;
const WITH_NETWORK_ACLS = 32;

/** The reason why other features do not allow a level of this one; undefined: they do. */
export function problemOfDependency(
  name: string,
  level: number,
  others: ReadonlyMap<string, number>,
): string | undefined {
  if (name !== ELIGIBLE_LEADERS || level === 0) return undefined;
  const metadataVersion = others.get(METADATA_VERSION) ?? FRESH_METADATA_VERSION;
  if (metadataVersion >= WITH_ELIGIBLE_LEADERS) return undefined;
  const needs = `${METADATA_VERSION} level ${WITH_ELIGIBLE_LEADERS}`;
  return `${name} could not be set to ${level} because it depends on ${needs}`;
}

/** All finalized levels, the quorum's `kraft.version` included. */
export function finalizedFeatures(image: ClusterImage): ReadonlyMap<string, number> {
  if (image.kraftVersion === 0) return image.features;
  return new Map([...image.features, [KRAFT_VERSION, image.kraftVersion]]);
}

/** Whether the metadata log may contain delegation tokens. */
export function hasDelegationTokens(image: ClusterImage): boolean {
  return hasRecordType(image, "DelegationTokenRecord");
}

/** Whether partitions and registrations contain log directories (KIP-858). */
export function hasDirectories(image: ClusterImage): boolean {
  return metadataVersion(image) >= WITH_DIRECTORIES;
}

/** Whether registrations contain cordoned log directories (KIP-1066). */
export function hasCordonedDirectories(image: ClusterImage): boolean {
  return metadataVersion(image) >= WITH_CORDONED_DIRECTORIES;
}

/** Whether the hosts in ACLs may be networks, from 4.4-IV1 on. */
export function hasNetworkAcls(image: ClusterImage): boolean {
  return metadataVersion(image) >= WITH_NETWORK_ACLS;
}

/** Whether partitions have eligible leader replicas (KIP-966). */
export function hasEligibleLeaders(image: ClusterImage): boolean {
  return metadataVersion(image) >= WITH_ELIGIBLE_LEADERS;
}

/**
 * What transactions do in this cluster (KIP-890). 1: their records have tagged fields. 2: the epoch
 * of a producer rises with each of its transactions, and partitions join by the first produce.
 */
export function transactionVersion({ features }: ClusterImage): 0 | 1 | 2 {
  const level = features.get(TRANSACTION_VERSION) ?? 0;
  return level >= 2 ? 2 : level === 1 ? 1 : 0;
}

/** 0: share groups are disabled. 1: they are served. 2: they also write dead letters. */
export function shareVersion({ features }: ClusterImage): number {
  return features.get(SHARE_VERSION) ?? 0;
}

/** The version of a record that every node of the cluster can read. */
export function recordVersion(type: MetadataRecordName, image: ClusterImage): number {
  const level = metadataVersion(image);
  switch (type) {
    case "RegisterBrokerRecord":
      if (level >= WITH_CORDONED_DIRECTORIES) return 4;
      if (level >= WITH_DIRECTORIES) return 3;
      return level >= WITH_ZOOKEEPER_BROKERS ? 2 : 1;
    case "BrokerRegistrationChangeRecord":
      if (level >= WITH_CORDONED_DIRECTORIES) return 3;
      return level >= WITH_DIRECTORIES ? 2 : 1;
    case "PartitionRecord":
    case "PartitionChangeRecord":
      if (level >= WITH_ELIGIBLE_LEADERS) return 2;
      return level >= WITH_DIRECTORIES ? 1 : 0;
    default:
      return 0;
  }
}

function metadataVersion(image: ClusterImage): number {
  return image.features.get(METADATA_VERSION) ?? FRESH_METADATA_VERSION;
}
