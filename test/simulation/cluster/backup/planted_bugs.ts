// Bugs of backups, sweeps and restores that the checkers must catch.

import type { PlantedBug } from "../../planted/planted_bug.ts";

export const BACKUP_BUGS: readonly PlantedBug[] = [
  {
    name: "compacted_log_extended",
    file: "packages/broker/features/backup/log_upload.ts",
    text: "!isGapless && !allowsGaps",
    instead: "false",
    caughtBy: ["restored_logs"],
    says: "Resurrected key",
  },
  {
    name: "shared_objects_swept",
    file: "packages/tiered/backup/sweeper.ts",
    text: "id >= pointId",
    instead: "id === pointId",
    caughtBy: ["backup_points"],
    says: "Damaged point",
  },
  {
    name: "late_commits_restored",
    file: "packages/operations/restore/batches.ts",
    text: "abortLateCommit(batch, options);",
    instead: "",
    caughtBy: ["restored_logs"],
    says: "Partial transaction",
  },
  {
    name: "cut_transactions_committed",
    file: "packages/broker/features/restore/copy_appends.ts",
    text: "isCommit: false",
    instead: "isCommit: true",
    more: [
      {
        file: "packages/broker/replica/writing/copied_producers.ts",
        text: "checkNoCopiedTransaction(leader, marker.producerId);",
        instead: "",
      },
    ],
    caughtBy: ["restored_logs"],
    says: "Unexpected committed record",
  },
];
