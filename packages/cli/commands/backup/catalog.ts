// Reads backup points through a running cluster or, after its loss, from the bucket.

import { systemClock } from "@odradek/base";
import type { Cluster } from "@odradek/client";
import {
  type BackupStatus,
  type BackupVerification,
  describeBackups,
  type VerifyBackupOptions,
  verifyBackup,
  verifyInSlices,
} from "@odradek/operations/backup/backups";
import type { PointSummary } from "@odradek/protocol/schemas/backup";
import { partitionsOf, readCatalog, readPoint } from "@odradek/tiered/backup/reader";
import { unsealSecrets } from "@odradek/tiered/backup/secrets";
import { verifyPoint } from "@odradek/tiered/backup/verify";
import { Failure } from "../../failure.ts";
import { type BackupBucket, type BucketFlags, openBucket } from "../../flags/bucket.ts";
import { connection } from "../../flags/connection.ts";
import { asFault, locateBackups } from "../../restore/backup_source.ts";
import type { Terminal } from "../../terminal.ts";

export interface CatalogFlags extends BucketFlags {
  readonly json?: boolean;
}

export interface PointListing {
  /** Oldest first. */
  readonly points: readonly PointSummary[];
  /** Absent without a cluster. */
  readonly status?: BackupStatus;
  verify(pointId: number, options: VerifyBackupOptions): Promise<BackupVerification>;
}

export async function withCatalog<Result>(
  flags: CatalogFlags,
  terminal: Terminal,
  use: (catalog: PointListing) => Promise<Result> | Result,
): Promise<Result> {
  if (flags.config === undefined && flags.fromCluster === undefined) {
    const { cluster } = await connection({ ...flags }, { terminal });
    await using _ = cluster;
    const status = await readStatus(cluster);
    const { points } = status;
    return await use({ points, status, verify: (...args) => verifyBackup(cluster, ...args) });
  }
  using bucket = await openBucket(flags, terminal);
  try {
    return await use(await catalogIn(bucket, flags, terminal));
  } catch (error) {
    throw asFault(error);
  }
}

/** Throws Failure if backups are off, or if their list is unknown. */
export async function readStatus(cluster: Cluster): Promise<BackupStatus> {
  const status = await describeBackups(cluster);
  if (status === undefined) {
    throw new Failure("Backups are off: set odradek.backup.enable=true on all brokers");
  }
  if (status.nextId > 0) return status;
  throw new Failure(`Cannot read the list of backups: ${status.problem ?? "it is still loading"}`);
}

/** Without an id, returns the newest. */
export function findPoint<Point extends PointSummary>(
  points: readonly Point[],
  id?: number,
): Point {
  const point = points.findLast((one) => one.id === (id ?? one.id));
  if (point !== undefined) return point;
  const which = id === undefined ? "" : ` ${id}`;
  throw new Failure(`There is no complete backup point${which}: see odradek backup list`);
}

async function catalogIn(
  bucket: BackupBucket,
  flags: BucketFlags,
  terminal: Terminal,
): Promise<PointListing> {
  const location = await locateBackups(bucket, flags.fromCluster);
  const warn = (message: string) => terminal.remark(`Warning: ${message}`, "warning");
  const { points } = await readCatalog(location, warn);
  return {
    points: points.map(({ object: _, sweptAfterId: _id, ...summary }) => summary),
    async verify(pointId, { isDeep, progress }) {
      const point = await readPoint(location, findPoint(points, pointId).object);
      // A wrong secret must show before a restore needs it.
      if (bucket.secret !== undefined) unsealSecrets(point, bucket.secret);
      else warn("Users and sensitive configs are not checked: set odradek.backup.secret");
      const [partitions, clock] = [partitionsOf(location, point), systemClock];
      return verifyInSlices((from) => verifyPoint(partitions, { from, isDeep, clock }), progress);
    },
  };
}
