// Bugs that the simulation of mistaken starts must catch.

import type { PlantedBug } from "../planted/planted_bug.ts";

export const START_BUGS: readonly PlantedBug[] = [
  {
    name: "partitions_do_not_prevent_new_cluster",
    seed: 5,
    file: "packages/controller/quorum/history/lost_metadata.ts",
    text: "if (config.value(OVERRIDE_KEY))",
    instead: "if (true)",
    caughtBy: ["no_new_cluster"],
  },
  {
    name: "holder_votes_for_empty_log",
    seed: 136,
    file: "packages/controller/quorum/history/history_guard.ts",
    text: "orphan !== undefined && lacksMetadata(request.log)",
    instead: "false",
    caughtBy: ["no_new_cluster"],
  },
  {
    name: "holders_elect_lagging_voter",
    seed: 20,
    file: "packages/controller/quorum/history/history_guard.ts",
    text: "mark.witnessed",
    instead: "[]",
    caughtBy: ["liveness", "records_return"],
  },
  {
    name: "strays_not_restored",
    seed: 4,
    file: "packages/broker/identity/stray_restoration.ts",
    text: "directory.strays ?? []",
    instead: "[]",
    caughtBy: ["records_return"],
  },
  {
    name: "unmounted_replica_leads",
    seed: 17,
    file: "packages/broker/identity/withholding.ts",
    text: "isNext && !status.mayReturn",
    instead: "isNext",
    caughtBy: ["liveness", "records_return"],
  },
  {
    name: "stale_volume_leads",
    seed: 75,
    file: "packages/broker/directories/recovery_table.ts",
    text: "is.isElsewhere && is.mayLeadUnverified",
    instead: "false",
    caughtBy: ["records_return"],
  },
  {
    name: "old_stray_restored",
    seed: 3,
    file: "packages/broker/identity/stray_restoration.ts",
    text: "await mustRefetch(stray, options)",
    instead: "false",
    caughtBy: ["no_stale_records"],
  },
  {
    name: "partial_copy_displaces_original",
    seed: 36,
    file: "packages/broker/identity/duplicates.ts",
    text: " && best.includes(last)",
    instead: "",
    caughtBy: ["records_return"],
  },
  {
    name: "replicated_duplicate_prevents_start",
    seed: 9,
    file: "packages/broker/identity/duplicates.ts",
    text: "!isReplicated && best.some",
    instead: "best.some",
    caughtBy: ["liveness"],
  },
];
