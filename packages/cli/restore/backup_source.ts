// Selects a backup point in a bucket, and presents it as the source of a restore.

import { assert, Fault, idKeyOf } from "@odradek/base";
import { decodeBackupImage } from "@odradek/metadata/backup/image";
import { PointDeleted, type RestoreSource } from "@odradek/operations/restore/source";
import { counted } from "@odradek/operations/texts";
import type {
  BackedUpTopic,
  BackupCatalog,
  BackupPoint,
  CatalogEntry,
} from "@odradek/protocol/schemas/backup";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { downloadPartition } from "@odradek/tiered/backup/download";
import type { BackupLocation } from "@odradek/tiered/backup/format";
import {
  listClusters,
  partitionsOf,
  readCatalog,
  readCurrentCatalog,
  readPoint,
} from "@odradek/tiered/backup/reader";
import { unsealSecrets } from "@odradek/tiered/backup/secrets";
import { hasKind, StorageError } from "@odradek/tiered/failure";

type Store = Omit<BackupLocation, "clusterId">;

export interface PointChoice {
  /** Default: the only cluster in the bucket. */
  readonly clusterId?: string | undefined;
  /** Default: the newest point that has `topic`. */
  readonly pointId?: number | undefined;
  readonly topic?: string | undefined;
  /** Without it, the source has no secrets. */
  readonly secret?: string | undefined;
  /** With it, a lost or corrupt catalog is reported, and the points are found by a listing. */
  readonly warn?: ((message: string) => void) | undefined;
  /** The size of each download and append. */
  readonly chunkBytes?: number | undefined;
}

/** Throws Fault "configuration" if there is no such point, and otherwise like `read`. */
export async function openBackup(store: Store, choice: PointChoice = {}): Promise<RestoreSource> {
  try {
    const location = await locateBackups(store, choice.clusterId);
    return sourceOf(location, await findPoint(location, choice), choice);
  } catch (error) {
    throw asFault(error);
  }
}

export async function locateBackups(store: Store, wanted?: string): Promise<BackupLocation> {
  const { objects, keyPrefix } = store;
  const ids = await listClusters(store);
  const [clusterId, ...others] = ids.filter((id) => id === (wanted ?? id));
  if (clusterId !== undefined && others.length === 0) return { objects, keyPrefix, clusterId };
  throw new Fault(
    "configuration",
    ids.length === 0
      ? `The bucket has no backups with rsm.config.key.prefix="${keyPrefix}"`
      : `Set --from-cluster to one of the clusters with backups in the bucket: ${ids.join(", ")}`,
  );
}

async function findPoint(location: BackupLocation, choice: PointChoice): Promise<BackupPoint> {
  const { pointId, topic } = choice;
  const catalog = await readCatalog(location, choice.warn);
  const points = catalog.points.toReversed();
  for (const entry of points.filter(({ id }) => id === (pointId ?? id))) {
    const point = await readPoint(location, entry.object).catch((error: unknown) => {
      if (!hasKind(error, "missing", "corrupt")) throw error;
      throw new Fault("corrupt", `${error.message}. Select another --point than ${entry.id}`);
    });
    if (entry.id < catalog.suspectBelowId) {
      const state = entry.isDamaged ? "is" : "may be";
      choice.warn?.(`Point ${entry.id} ${state} damaged: see odradek backup verify --records`);
    }
    if (topic === undefined) return point;
    const found = point.topics.find(({ name }) => name === topic);
    if (found === undefined) continue;
    const older = pointId === undefined ? points.filter(({ id }) => id < entry.id) : [];
    const previous = await findPredecessor(location, found, older);
    if (previous !== undefined) {
      choice.warn?.(`Topic ${topic} was created again: the deleted one is in --point ${previous}`);
    }
    return point;
  }
  throw await noSuchPoint(location, catalog, choice);
}

async function noSuchPoint(
  location: BackupLocation,
  catalog: BackupCatalog,
  { pointId, topic }: PointChoice,
): Promise<Fault> {
  const which = pointId === undefined ? "complete backup point" : `backup point ${pointId}`;
  const content = topic === undefined ? "" : ` with topic ${topic}`;
  const ids = catalog.points.map(({ id }) => String(id)).reverse();
  const others = ids.length === 0 ? "" : `; it has ${counted("point", ids)}`;
  const cause =
    pointId !== undefined && isDeleted(catalog, pointId)
      ? ". That point has expired or was deleted. If its restore is incomplete, delete the " +
        "topics of that restore, and restore another --point"
      : "";
  const clusters = (await listClusters(location)).filter((id) => id !== location.clusterId);
  const elsewhere =
    clusters.length === 0 ? "" : `. --from-cluster selects other backups: ${clusters.join(", ")}`;
  return new Fault(
    "configuration",
    `Cluster ${location.clusterId} has no ${which}${content}${others}${cause}${elsewhere}`,
  );
}

function isDeleted({ points, pending, nextId }: BackupCatalog, pointId: number): boolean {
  return (
    pointId >= 1 && pointId < nextId && ![...points, pending].some((one) => one?.id === pointId)
  );
}

/**
 * The newest point with another topic of this name, since a client may have created a deleted topic
 * again. A topic's points are consecutive, so a binary search finds the one before them.
 */
async function findPredecessor(
  location: BackupLocation,
  { name, topicId }: BackedUpTopic,
  newestFirst: readonly CatalogEntry[],
): Promise<number | undefined> {
  let found: number | undefined;
  for (let [low, high] = [0, newestFirst.length]; low < high; ) {
    const middle = (low + high) >>> 1;
    const { id, object } = newestFirst[middle] as CatalogEntry;
    // Damage to another point must not prevent this restore.
    const point = await readPoint(location, object).catch(() => undefined);
    const other = point?.topics.find((topic) => topic.name === name);
    if (other?.topicId === topicId) low = middle + 1;
    else [high, found] = [middle, other === undefined ? found : id];
  }
  return found;
}

function sourceOf(
  location: BackupLocation,
  point: BackupPoint,
  choice: PointChoice,
): RestoreSource {
  const secrets = choice.secret === undefined ? undefined : unsealSecrets(point, choice.secret);
  const partitions = new Map(partitionsOf(location, point).map((one) => [idKeyOf(one), one]));
  return {
    point,
    image: decodeBackupImage(point.metadata, secrets),
    hasSecrets: secrets !== undefined,
    async *read(ref, offset) {
      const partition = partitions.get(idKeyOf(ref));
      assert(partition !== undefined, "A restored partition is in its point");
      try {
        yield* downloadPartition(partition, offset, choice.chunkBytes);
      } catch (error) {
        if (hasKind(error, "missing")) await checkNotDeleted(location, point.summary.id, error);
        throw asFault(error);
      }
    },
  };
}

/** A sweep does not wait for restores. Without a readable catalog, the caller reports `cause`. */
async function checkNotDeleted(location: BackupLocation, pointId: number, cause: unknown) {
  const catalog = await readCurrentCatalog(location).catch(() => undefined);
  if (catalog && isDeleted(catalog, pointId)) throw new PointDeleted(pointId, { cause });
}

/** Converts the errors of a bucket, so that commands print them and clients retry them. */
export function asFault(error: unknown): unknown {
  if (error instanceof Malformed) return new Fault("corrupt", `Invalid backup: ${error.message}`);
  if (!(error instanceof StorageError)) return error;
  const kind = error.kind === "missing" || error.kind === "corrupt" ? "corrupt" : "network";
  return new Fault(kind, error.message, { cause: error });
}
