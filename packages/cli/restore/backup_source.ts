// Presents a backup point in a bucket as the source of a restore.

import { assert, Fault, idKeyOf, type PartitionRef } from "@odradek/base";
import { decodeBackupImage } from "@odradek/metadata/backup/image";
import {
  PointDeleted,
  type RestoreSource,
  type SkippedRange,
} from "@odradek/operations/restore/source";
import type { BackupPoint } from "@odradek/protocol/schemas/backup";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { downloadPartition } from "@odradek/tiered/backup/download";
import type { BackupLocation } from "@odradek/tiered/backup/format";
import { listClusters, partitionsOf, readCurrentCatalog } from "@odradek/tiered/backup/reader";
import { unsealSecrets } from "@odradek/tiered/backup/secrets";
import { offsetAfter } from "@odradek/tiered/backup/time_search";
import { hasKind, StorageError } from "@odradek/tiered/failure";
import { cutAt } from "./as_of.ts";
import { findPoint, isDeleted, type PointCriteria } from "./point_choice.ts";

type Store = Omit<BackupLocation, "clusterId">;

export interface PointChoice extends PointCriteria {
  /** Default: the only cluster in the bucket. */
  readonly clusterId?: string | undefined;
  /** Without it, the source has no secrets. */
  readonly secret?: string | undefined;
  /** Whether a partition keeps the records that its leader has not confirmed for this point. */
  readonly allowUnconfirmed?: boolean | undefined;
  /** The size of each download and append. */
  readonly chunkBytes?: number | undefined;
}

/** Throws Fault "configuration" if there is no such point, and otherwise like `read`. */
export async function openBackup(store: Store, choice: PointChoice = {}): Promise<RestoreSource> {
  try {
    const location = await locateBackups(store, choice.clusterId);
    const found = await findPoint(location, choice);
    const point = choice.allowUnconfirmed === true ? found : withoutUnconfirmed(found);
    const source = sourceOf(location, point, choice);
    return choice.asOfMs === undefined ? source : await cutAt(source, point, choice);
  } catch (error) {
    throw asFault(error);
  }
}

/** After a rollback or a resync, the records of an earlier point are of another history. */
function withoutUnconfirmed(point: BackupPoint): BackupPoint {
  const none = { manifest: null, sizeBytes: 0, openTransactions: [] };
  const topics = point.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((one) =>
      one.isUnconfirmed ? { ...one, ...none, startOffset: one.endOffset } : one,
    ),
  }));
  return { ...point, topics };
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

function sourceOf(
  location: BackupLocation,
  point: BackupPoint,
  choice: PointChoice,
): RestoreSource {
  const secrets = choice.secret === undefined ? undefined : unsealSecrets(point, choice.secret);
  const partitions = new Map(partitionsOf(location, point).map((one) => [idKeyOf(one), one]));
  const partitionOf = (ref: PartitionRef) => {
    const partition = partitions.get(idKeyOf(ref));
    assert(partition !== undefined, "A restored partition is in its point");
    return partition;
  };
  return {
    point,
    image: decodeBackupImage(point.metadata, secrets),
    hasSecrets: secrets !== undefined,
    offsetAfter: (ref, timestamp) =>
      offsetAfter(partitionOf(ref), timestamp).catch((error) => Promise.reject(asFault(error))),
    async *read(ref, offset, skipped) {
      const found: SkippedRange[] = [];
      // The objects of a point that was deleted meanwhile must not be skipped as damaged.
      const confirmDamage = async (): Promise<void> => {
        const ranges = found.splice(0);
        if (ranges.length > 0) await checkNotDeleted(location, point.summary.id, undefined);
        for (const range of ranges) skipped?.(range);
      };
      const collect = skipped && ((range: SkippedRange) => void found.push(range));
      const options = { chunkBytes: choice.chunkBytes, skipped: collect };
      try {
        for await (const chunk of downloadPartition(partitionOf(ref), offset, options)) {
          await confirmDamage();
          yield chunk;
        }
        await confirmDamage();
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
