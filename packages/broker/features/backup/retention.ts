// Which points of the catalog expire. The functions are pure, and return the same object if there
// is nothing to change.

import { ageOf, type ClockHistory, type WallTime } from "@odradek/base";
import {
  type BackupCatalog,
  type CatalogEntry,
  needsFullPoint,
  UNKNOWN_RETENTION,
} from "@odradek/protocol/schemas/backup";
import { keeping } from "./catalog_changes.ts";

export interface RetentionSettings {
  readonly retentionMs: number;
  readonly graceMs: number;
  readonly nowMs: number;
  readonly clockHistory?: ClockHistory | undefined;
}

export interface ExpiryOptions {
  readonly intervalMs: number;
  /** Absent: the clock has not stepped. */
  readonly time?: WallTime;
  /** Whether points are verified in the background. */
  readonly verifies: boolean;
  /** The point whose background verification is in progress. */
  readonly verifyingId: number | undefined;
}

/** The share of the retention that one unscheduled gap between points can use up. */
const GAP_SHARE_MAX = 0.25;

/** A shorter retention applies only after it has stayed unchanged for the grace period. */
export function withRetention(
  catalog: BackupCatalog,
  { retentionMs, graceMs, nowMs, clockHistory }: RetentionSettings,
): BackupCatalog {
  const { retentionMs: appliedMs, shorterRetention: shorter } = catalog;
  if (retentionMs === appliedMs && shorter === null) return catalog;
  const isShorter = retentionMs >= 0 && (appliedMs === -1 || retentionMs < appliedMs);
  const sinceMs = shorter?.ms === retentionMs ? shorter.sinceMs : Math.floor(nowMs);
  const hasPoints = catalog.points.length > 0 && appliedMs !== UNKNOWN_RETENTION;
  if (!isShorter || !hasPoints || ageOf(sinceMs, { now: nowMs, clockHistory }) >= graceMs) {
    return { ...catalog, retentionMs, shorterRetention: null };
  }
  if (shorter?.ms === retentionMs) return catalog;
  return { ...catalog, shorterRetention: { ms: retentionMs, sinceMs } };
}

/**
 * A point's age is the sum of the gaps up to the newest point. Each gap is limited, so that neither
 * stalled backups nor a wrong clock expire all older points. Jumps forward and back cancel out.
 */
export function withoutExpired(catalog: BackupCatalog, options: ExpiryOptions): BackupCatalog {
  const { retentionMs, points } = catalog;
  if (retentionMs < 0) return catalog;
  const gapMsMax = Math.max(1, options.intervalMs, GAP_SHARE_MAX * retentionMs);
  const { time = { now: 0 } } = options;
  let ageMs = 0;
  const expired = points.findLast(({ completedMs }, i) => {
    const gapMs = ageOf(completedMs, time) - ageOf(points[i + 1]?.completedMs ?? completedMs, time);
    ageMs += Math.max(-gapMsMax, Math.min(gapMsMax, gapMs));
    return ageMs > retentionMs;
  });
  if (expired === undefined) return catalog;
  const spared = [...lastGoodPoints(catalog, options).map((one) => one?.id), options.verifyingId];
  return keeping(catalog, ({ id, isHeld }) => id > expired.id || isHeld || spared.includes(id));
}

/** Incomplete and damaged points never displace these. */
function lastGoodPoints(
  catalog: BackupCatalog,
  { verifies }: ExpiryOptions,
): (CatalogEntry | undefined)[] {
  const good = catalog.points.filter((one) => one.exceptionCount === 0 && !one.isDamaged);
  // Without background verifications, a point that was once verified would stay forever.
  const keepsVerified = verifies || needsFullPoint(catalog);
  return [good.at(-1), good.findLast(({ verifiedMs }) => keepsVerified && verifiedMs > 0)];
}
