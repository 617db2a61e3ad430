// The changes of the backup catalog, as pure functions. Each returns the same object if there is
// nothing to change.

import { isDeepStrictEqual } from "node:util";
import { idKeyOf } from "@odradek/base";
import type { ClusterImage } from "@odradek/metadata";
import { hasLineage, lineageOf } from "@odradek/metadata/backup/lineage";
import { Refusal } from "@odradek/protocol/refusal";
import {
  type BackupCatalog,
  type CatalogEntry,
  needsFullPoint,
} from "@odradek/protocol/schemas/backup";
import type { DamageExtent } from "@odradek/tiered/backup/contract";

export interface BeginOptions {
  readonly nowMs: number;
  readonly isFull: boolean;
  readonly image: ClusterImage;
}

/** With more damaged partitions, the next point is full. */
const SUSPECTS_MAX = 10_000;

export function withPending(catalog: BackupCatalog, options: BeginOptions): BackupCatalog {
  if (catalog.pending !== null) return catalog;
  const { nextId: id, points } = catalog;
  const startedMs = Math.floor(options.nowMs);
  const isFull = options.isFull || (needsFullPoint(catalog) && catalog.suspects.length === 0);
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

/** Later points, including a pending one, may share the damaged objects until they are replaced. */
export function withDamaged(
  catalog: BackupCatalog,
  objectName: string,
  { shared, renewedId }: DamageExtent,
): BackupCatalog {
  const marked = withPoint(catalog, objectName, { isDamaged: true, verifiedMs: 0 });
  if (shared?.length === 0) {
    const isKnown = renewedId <= catalog.suspectBelowId;
    return isKnown ? marked : { ...marked, suspectBelowId: renewedId };
  }
  const isOpen = needsFullPoint(catalog);
  const all = [...(isOpen ? catalog.suspects : []), ...(shared ?? [])];
  const suspects = [...new Map(all.map((one) => [idKeyOf(one), one])).values()];
  const isWhole = shared === undefined || (isOpen && catalog.suspects.length === 0);
  const isListed = !isWhole && suspects.length <= SUSPECTS_MAX;
  return { ...marked, suspectBelowId: catalog.nextId, suspects: isListed ? suspects : [] };
}

export function withPoint(
  catalog: BackupCatalog,
  objectName: string,
  fields: Partial<CatalogEntry>,
): BackupCatalog {
  const index = catalog.points.findIndex(({ object }) => object.name === objectName);
  const point = catalog.points[index];
  if (point === undefined || isDeepStrictEqual(point, { ...point, ...fields })) return catalog;
  return { ...catalog, points: catalog.points.with(index, { ...point, ...fields }) };
}

/** Throws Refusal if the point is held. */
export function withoutPoint(catalog: BackupCatalog, pointId: number): BackupCatalog {
  if (catalog.pending?.id === pointId) return { ...catalog, pending: null };
  if (catalog.points.some(({ id, isHeld }) => id === pointId && isHeld)) {
    const remedy = `first run odradek backup hold ${pointId} --release`;
    throw new Refusal("POLICY_VIOLATION", `Backup ${pointId} is held: ${remedy}`);
  }
  const kept = keeping(catalog, ({ id }) => id !== pointId);
  // Its predecessor may have damage that the list no longer names.
  return catalog.points.at(-1)?.id === pointId ? { ...kept, suspects: [] } : kept;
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

export function keeping(
  catalog: BackupCatalog,
  isKept: (point: CatalogEntry) => boolean,
): BackupCatalog {
  const points = catalog.points.filter(isKept);
  return points.length === catalog.points.length ? catalog : { ...catalog, points };
}
