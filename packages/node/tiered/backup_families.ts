// The metrics of backups. Every broker reports the catalog as it last read it.

import type { BackupMetrics } from "@odradek/tiered/backup/contract";
import { counter, type Family, gauge } from "../metrics/family.ts";

export function backupFamilies(metrics: BackupMetrics, nowMs: number): Family[] {
  const { lastPointMs, intervalMs, points, isInProgress, uploadedBytes, errors } = metrics;
  const age = gauge(
    "odradek_backup_age_seconds",
    "Time since the newest complete backup began; absent without one.",
    // A point that a wrong clock has dated in the future must not silence the alert.
    Math.abs(nowMs - lastPointMs) / 1000,
  );
  return [
    ...(lastPointMs > 0 ? [age] : []),
    gauge(
      "odradek_backup_last_point_timestamp_seconds",
      "Unix time at which the newest complete backup began; 0 if none is known.",
      lastPointMs / 1000,
    ),
    gauge("odradek_backup_interval_seconds", "The backup interval, or 0.", intervalMs / 1000),
    gauge("odradek_backup_points", "Backups in the store.", points),
    gauge("odradek_backup_in_progress", "1 while a backup is being taken.", Number(isInProgress)),
    gauge(
      "odradek_backup_damaged",
      "1 from a failed verification or a repair until a backup has replaced the damaged objects.",
      Number(metrics.needsFullPoint),
    ),
    gauge(
      "odradek_backup_incomplete_partitions",
      "Partitions that the newest backup lacks, at least in part.",
      metrics.exceptions,
    ),
    counter("odradek_backup_uploaded_bytes_total", "Bytes uploaded for backups.", uploadedBytes),
    counter("odradek_backup_errors_total", "Failed store operations of backups.", errors),
  ];
}
