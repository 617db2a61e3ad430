// Bugs of backups and tiering that only show after a rollback or with a damaged object.

import type { PlantedBug } from "../planted/planted_bug.ts";

export const HISTORY_BUGS: readonly PlantedBug[] = [
  {
    name: "backup_trusts_epochs",
    file: "packages/broker/features/backup/continuation.ts",
    text: 'compareBatches(lastBatch, batch, config.cleanup.compact) === "same"',
    instead: "true",
    caughtBy: ["restored_points"],
    says: "Another history",
  },
  {
    name: "restart_ends_halt",
    file: "packages/broker/features/tiering/manifest_writer.ts",
    text: "this.#contradiction ?? cause",
    instead: "this.#contradiction ?? found",
    more: [
      {
        file: "packages/broker/features/tiering/lineage.ts",
        text: "if (own === undefined) return unknown;",
        instead: "return unknown;",
      },
    ],
    caughtBy: ["acknowledged_records", "restored_points"],
    says: "Another history",
  },
  {
    name: "damaged_segment_stops_backups",
    file: "packages/broker/features/backup/log_upload.ts",
    text: "if (++this.#damagedReads < DAMAGED_READS_MAX) return;",
    instead: "throw error;",
    more: [
      {
        file: "packages/broker/features/backup/leader_polls.ts",
        text: 'value("odradek.backup.partition.timeout.ms")',
        instead: 'value("odradek.backup.partition.timeout.ms") + Infinity',
      },
    ],
    caughtBy: ["backup_progress"],
    says: "No point",
  },
];
