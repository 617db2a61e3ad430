// The keys and the encoding of a cluster's backups: see "Bucket format" in this folder's README.

import type { PartitionRef } from "@odradek/base";
import {
  type BackupCatalog,
  BackupCatalogSchema,
  type BackupPoint,
  BackupPointSchema,
  type CatalogEntry,
  type ObjectRef,
  UNKNOWN_RETENTION,
} from "@odradek/protocol/schemas/backup";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { corruptObject } from "../failure.ts";
import { decodeFrame, encodeFrame } from "../format/frame.ts";
import { clusterPrefix, DATA_FOLDER, leaderEpochOf, type Term } from "../format/keys.ts";
import type { ManifestCodec, StoredLog } from "../format/stored_log.ts";
import type { ListedObject, Objects } from "../objects/objects.ts";

export interface BackupLocation {
  readonly objects: Objects;
  /** `rsm.config.key.prefix`. */
  readonly keyPrefix: string;
  readonly clusterId: string;
}

export const CATALOGS_FOLDER = "backup/catalog/";
const LOGS_FOLDER = "backup/logs/";
const SCHEMA_VERSION = 0;

export const CATALOG: ManifestCodec<BackupCatalog> = {
  empty: {
    nextId: 1,
    lastStartedMs: 0,
    lineage: [],
    pending: null,
    points: [],
    rebuiltBelowId: 0,
    suspectBelowId: 0,
    suspects: [],
    retentionMs: UNKNOWN_RETENTION,
    shorterRetention: null,
    verification: null,
  },
  encode: encodeCatalog,
  decode: decodeCatalog,
  lossProblem: "there are backups but no catalog",
};

/** It is laid out like a partition: catalogs are its manifests, and points are its data. */
export function catalogLog({ objects, keyPrefix, clusterId }: BackupLocation): StoredLog {
  return { objects, prefix: clusterPrefix(keyPrefix + CATALOGS_FOLDER, clusterId) };
}

export function pointsPrefix(location: BackupLocation): string {
  return catalogLog(location).prefix + DATA_FOLDER;
}

export function logsPrefix({ keyPrefix, clusterId }: BackupLocation): string {
  return clusterPrefix(keyPrefix + LOGS_FOLDER, clusterId);
}

export function partitionLog(location: BackupLocation, ref: PartitionRef): StoredLog {
  const prefix = `${logsPrefix(location)}${ref.topicId}/${ref.partition}/`;
  return { objects: location.objects, prefix };
}

/** The terms of a point's objects have its id in place of a leader epoch. */
export function pointIdOf(term: Term): number {
  return leaderEpochOf(term);
}

export function objectRefOf({ key, sizeBytes }: ListedObject): ObjectRef {
  return { name: key.slice(key.lastIndexOf("/") + 1), sizeBytes };
}

/** The entry of a point whose objects have not been swept. */
export function catalogEntryOf({ summary }: BackupPoint, object: ObjectRef): CatalogEntry {
  return { ...summary, object, sweptAfterId: -1 };
}

function encodeCatalog(catalog: BackupCatalog): Uint8Array {
  return encodeFrame("manifest", BackupCatalogSchema.encode(catalog, SCHEMA_VERSION));
}

/** Throws StorageError "corrupt". */
function decodeCatalog(key: string, bytes: Uint8Array): BackupCatalog {
  const payload = decodeFrame("manifest", key, bytes);
  const catalog = decoded(key, () => BackupCatalogSchema.decode(payload, SCHEMA_VERSION));
  const { points, pending, nextId } = catalog;
  const ids = [...points.map(({ id }) => id), ...(pending ? [pending.id] : []), nextId];
  if (ids.every((id, i) => id > (ids[i - 1] ?? 0))) return catalog;
  throw corruptObject(key, "its point ids do not ascend");
}

export function encodePoint(point: BackupPoint): Uint8Array {
  const frameVersion = point.exceptions.length === 0 ? 1 : 2;
  return encodeFrame("snapshot", BackupPointSchema.encode(point, SCHEMA_VERSION), frameVersion);
}

/** Throws StorageError "corrupt". */
export function decodePoint(key: string, bytes: Uint8Array): BackupPoint {
  const payload = decodeFrame("snapshot", key, bytes);
  const point = decoded(key, () => BackupPointSchema.decode(payload, SCHEMA_VERSION));
  for (const { name, partitions } of point.topics) {
    const isValid = partitions.every(
      ({ startOffset, endOffset, manifest }) =>
        [startOffset, endOffset].every((offset) => Number.isSafeInteger(offset) && offset >= 0) &&
        (manifest === null ? startOffset === endOffset : startOffset < endOffset),
    );
    if (!isValid) throw corruptObject(key, `topic ${name} has invalid offsets`);
  }
  return point;
}

function decoded<Value>(key: string, decode: () => Value): Value {
  try {
    return decode();
  } catch (error) {
    throw error instanceof Malformed ? corruptObject(key, error.message) : error;
  }
}
