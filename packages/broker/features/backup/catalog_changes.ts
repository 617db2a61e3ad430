// The changes of the backup catalog, as pure functions. Each returns the same object if there is
// nothing to change.

import type { ClusterImage } from "@odradek/metadata";
import { hasLineage, lineageOf } from "@odradek/metadata/backup/lineage";
import {
  type BackupCatalog,
  type CatalogEntry,
  needsFullPoint,
} from "@odradek/protocol/schemas/backup";

export interface BeginOptions {
  readonly nowMs: number;
  readonly isFull: boolean;
  readonly image: ClusterImage;
}

/** The share of the retention that one unscheduled gap between points can use up. */
const GAP_SHARE_MAX = 0.25;

export function withPending(catalog: BackupCatalog, options: BeginOptions): BackupCatalog {
  if (catalog.pending !== null) return catalog;
  const { nextId: id, points } = catalog;
  const startedMs = Math.floor(options.nowMs);
  const isFull = options.isFull || needsFullPoint(catalog);
  const previous = isFull ? null : (points.at(-1)?.object ?? null);
  return {
    ...catalog,
    nextId: id + 1,
    lastStartedMs: startedMs,
    lineage: lineageOf(options.image),
    pending: { id, startedMs, previous },
  };
}

/** A point that was cancelled must stay out, because its objects may have been swept. */
export function withCompleted(catalog: BackupCatalog, point: CatalogEntry): BackupCatalog {
  if (catalog.pending?.id !== point.id) return catalog;
  return { ...catalog, pending: null, points: [...catalog.points, point] };
}

/** Later points, including a pending one, may share the damaged objects until one is full. */
export function withDamaged(catalog: BackupCatalog, objectName: string): BackupCatalog {
  const { points, pending, nextId, suspectBelowId } = catalog;
  const damaged = points.find(({ object }) => object.name === objectName);
  if (damaged === undefined || damaged.isDamaged) return catalog;
  const full =
    points.find((point) => point.id > damaged.id && point.uploadedBytes >= point.sizeBytes) ??
    (pending?.previous === null ? pending : undefined);
  return {
    ...catalog,
    points: points.map((point) => (point === damaged ? { ...point, isDamaged: true } : point)),
    suspectBelowId: Math.max(suspectBelowId, full?.id ?? nextId),
  };
}

export function withoutPoint(catalog: BackupCatalog, pointId: number): BackupCatalog {
  if (catalog.pending?.id === pointId) return { ...catalog, pending: null };
  return keeping(catalog, ({ id }) => id !== pointId);
}

/**
 * A point's age is the sum of the gaps up to the newest point. Each gap is limited, so that neither
 * stalled backups nor a wrong clock expire all older points. Jumps forward and back cancel out.
 */
export function withoutExpired(
  catalog: BackupCatalog,
  { retentionMs, intervalMs }: { readonly retentionMs: number; readonly intervalMs: number },
): BackupCatalog {
  if (retentionMs < 0) return catalog;
  const gapMsMax = Math.max(1, intervalMs, GAP_SHARE_MAX * retentionMs);
  let ageMs = 0;
  const expired = catalog.points.findLast(({ completedMs }, i, points) => {
    const gapMs = (points[i + 1]?.completedMs ?? completedMs) - completedMs;
    ageMs += Math.max(-gapMsMax, Math.min(gapMsMax, gapMs));
    return ageMs > retentionMs;
  });
  return expired === undefined ? catalog : keeping(catalog, ({ id }) => id > expired.id);
}

/** The time until the next scheduled point. A start far in the future came from a wrong clock. */
export function msUntilDue(catalog: BackupCatalog, intervalMs: number, nowMs: number): number {
  if (intervalMs === 0 || catalog.pending !== null) return Infinity;
  const elapsedMs = nowMs - catalog.lastStartedMs;
  return catalog.nextId === 1 || Math.abs(elapsedMs) >= intervalMs ? 0 : intervalMs - elapsedMs;
}

/**
 * Whether another cluster with the same id wrote the catalog. A cluster that is formatted again
 * after a disaster would otherwise back up nothing, and let the real points expire.
 */
export function isForeign({ lineage, points }: BackupCatalog, image: ClusterImage): boolean {
  return lineage.length > 0 && points.length > 0 && !hasLineage(image, lineage);
}

function keeping(catalog: BackupCatalog, isKept: (point: CatalogEntry) => boolean): BackupCatalog {
  const points = catalog.points.filter(isKept);
  return points.length === catalog.points.length ? catalog : { ...catalog, points };
}
