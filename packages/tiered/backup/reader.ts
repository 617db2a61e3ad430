// Reads backups with only the bucket. It never writes. A missing or damaged object causes a
// StorageError "missing" or "corrupt" that names its key.

import type { PartitionRef } from "@odradek/base";
import type {
  BackedUpPartition,
  BackupCatalog,
  BackupPoint,
  CatalogEntry,
  ObjectRef,
} from "@odradek/protocol/schemas/backup";
import { corruptObject, hasKind, StorageError } from "../failure.ts";
import { PIECE_BYTES_MAX } from "../format/frame.ts";
import { MANIFEST_FOLDER } from "../format/keys.ts";
import {
  decodeManifest,
  EMPTY_MANIFEST,
  endOffsetOf,
  type LogManifest,
  type PageEntry,
  type SegmentEntry,
} from "../format/manifest.ts";
import { walkSegments } from "../format/manifest_tree.ts";
import { readNewest, readPage, type StoredLog } from "../format/stored_log.ts";
import { getBytes, listPages, type Objects } from "../objects/objects.ts";
import {
  type BackupLocation,
  CATALOG,
  CATALOGS_FOLDER,
  catalogEntryOf,
  catalogLog,
  decodePoint,
  objectRefOf,
  partitionLog,
  pointIdOf,
  pointsPrefix,
} from "./format.ts";
import { checkInventory, readInventory } from "./inventory.ts";

export interface PointPartition extends BackedUpPartition, PartitionRef {
  readonly topic: string;
  /** Where its manifest and segments are. */
  readonly log: StoredLog;
}

export interface PointScanOptions {
  /** Called for each object that cannot be used. */
  readonly warn: (message: string) => void;
  readonly progress?: ((doneBytes: number, totalBytes: number) => void) | undefined;
}

const REMEDY = "To rebuild the catalog, run odradek backup repair";

/** The ids of the clusters that have begun a backup. */
export async function listClusters(store: Omit<BackupLocation, "clusterId">): Promise<string[]> {
  const prefix = store.keyPrefix + CATALOGS_FOLDER;
  const folders = new Set<string>();
  for await (const page of listPages(store.objects, prefix)) {
    for (const { key } of page) folders.add(key.slice(prefix.length).replace(/\/.*/s, ""));
  }
  const unescaped = (_: string, hex: string) => String.fromCharCode(Number.parseInt(hex, 16));
  return [...folders].map((folder) => folder.replace(/=([\da-f]{4})/g, unescaped));
}

/**
 * With `warn`, a lost, outdated or corrupt catalog is rebuilt in memory from the point objects. It
 * may then list deleted points, whose other objects are missing.
 */
export async function readCatalog(
  location: BackupLocation,
  warn?: (message: string) => void,
): Promise<BackupCatalog> {
  if (warn === undefined) return await readNewestCatalog(location);
  const current = await readCurrentCatalog(location).catch(skippingDamage(warn));
  if (current !== undefined) return current;
  const points = await scanPoints(location, await listPoints(location), { warn });
  return { ...CATALOG.empty, points };
}

async function readNewestCatalog(location: BackupLocation): Promise<BackupCatalog> {
  try {
    return (await readNewest(catalogLog(location), CATALOG)).manifest;
  } catch (error) {
    if (!hasKind(error, "corrupt")) throw error;
    throw new StorageError("corrupt", `${error.message}. ${REMEDY}`);
  }
}

/**
 * Rejects if a later catalog must have been lost. A point is written only after a confirmed catalog
 * has assigned its id, so every catalog that is read afterwards has a higher `nextId`.
 */
export async function readCurrentCatalog(location: BackupLocation): Promise<BackupCatalog> {
  const lastId = pointIdOf((await listPoints(location)).at(-1)?.name ?? "0");
  const catalog = await readCatalog(location);
  if (lastId < catalog.nextId) return catalog;
  const folder = catalogLog(location).prefix + MANIFEST_FOLDER;
  throw corruptObject(folder, `the catalog is older than backup ${lastId}. ${REMEDY}`);
}

/** The point objects in the order of their ids, whether or not the catalog has them. */
export async function listPoints(location: BackupLocation): Promise<ObjectRef[]> {
  const pages = await Array.fromAsync(listPages(location.objects, pointsPrefix(location)));
  return pages.flatMap((page) => page.map(objectRefOf)).filter(({ name }) => pointIdOf(name) > 0);
}

/** Returns one catalog entry for each id among the listed objects. */
export async function scanPoints(
  location: BackupLocation,
  objects: readonly ObjectRef[],
  { warn, progress }: PointScanOptions,
): Promise<CatalogEntry[]> {
  const points = new Map<number, CatalogEntry>();
  const totalBytes = objects.reduce((total, { sizeBytes }) => total + sizeBytes, 0);
  let doneBytes = 0;
  for (const object of objects) {
    // If two coordinators have written a point, the segments of one may have been swept.
    const read = points.has(pointIdOf(object.name)) ? readIntactPoint : readPoint;
    const point = await read(location, object).catch(skippingDamage(warn));
    if (point !== undefined) points.set(point.summary.id, catalogEntryOf(point, object));
    doneBytes += object.sizeBytes;
    progress?.(doneBytes, totalBytes);
  }
  return [...points.values()];
}

function skippingDamage(warn: PointScanOptions["warn"]): (error: unknown) => undefined {
  return (error) => {
    if (!hasKind(error, "missing", "corrupt")) throw error;
    warn(error.message);
  };
}

/** Like `readPoint`, but also checks that all its objects exist. */
export async function readIntactPoint(
  location: BackupLocation,
  object: ObjectRef,
): Promise<BackupPoint> {
  const point = await readPoint(location, object);
  for (const partition of partitionsOf(location, point)) {
    const { log } = partition;
    await checkInventory(log, await readInventory(log, await readPartitionManifest(partition)));
  }
  return point;
}

/** `object` is that of a catalog entry. */
export async function readPoint(location: BackupLocation, object: ObjectRef): Promise<BackupPoint> {
  const folder = pointsPrefix(location);
  return decodePoint(folder + object.name, await readObject(location.objects, folder, object));
}

export function partitionsOf(
  location: BackupLocation,
  { topics }: Pick<BackupPoint, "topics">,
): PointPartition[] {
  return topics.flatMap(({ name: topic, topicId, partitions }) =>
    partitions.map((stored, partition) => {
      const log = partitionLog(location, { topicId, partition });
      return { ...stored, topic, topicId, partition, log };
    }),
  );
}

export async function readManifest(log: StoredLog, object: ObjectRef): Promise<LogManifest> {
  const folder = log.prefix + MANIFEST_FOLDER;
  return decodeManifest(folder + object.name, await readObject(log.objects, folder, object));
}

/** Checks that the manifest covers exactly the partition's offsets. */
export async function readPartitionManifest(partition: PointPartition): Promise<LogManifest> {
  const { log, manifest: object, startOffset, endOffset } = partition;
  if (object === null) return { ...EMPTY_MANIFEST, startOffset };
  const manifest = await readManifest(log, object);
  if (manifest.startOffset === startOffset && endOffsetOf(manifest) === endOffset) return manifest;
  const problem = `it does not cover offsets ${startOffset} to ${endOffset - 1}`;
  throw corruptObject(log.prefix + MANIFEST_FOLDER + object.name, problem);
}

/** The segments that end after an offset, in order. The first may begin below the start offset. */
export async function* segmentsOf(
  partition: PointPartition,
  fromOffset = 0,
): AsyncGenerator<SegmentEntry> {
  const manifest = await readPartitionManifest(partition);
  const loadPage = (page: PageEntry) => readPage(partition.log, page);
  yield* walkSegments(manifest, loadPage, ({ endOffset }) => endOffset > fromOffset);
}

function readObject(objects: Objects, folder: string, object: ObjectRef): Promise<Uint8Array> {
  const { name, sizeBytes } = object;
  if (!/^[\d-]+$/.test(name) || sizeBytes < 0 || sizeBytes > PIECE_BYTES_MAX) {
    throw corruptObject(folder + name, `its name or its size of ${sizeBytes} bytes is invalid`);
  }
  return getBytes(objects, folder + name, { length: sizeBytes });
}
