// The table of scenarios. README.md explains how to add one.

import { unusable } from "../harness/command_line.ts";
import { BACKUP_DRILL } from "./features/backup/drill.ts";
import { KUBERNETES_ROLLS } from "./features/kubernetes/rolls.ts";
import { STRIMZI_MIGRATION } from "./features/kubernetes/strimzi/migration.ts";
import { MIGRATE_CLUSTER } from "./features/migration/migrate_cluster.ts";
import { MIRROR_DRILL } from "./features/mirroring/drill.ts";
import { MIRROR_MIGRATION } from "./features/mirroring/migration.ts";
import { MIRROR_SWITCH } from "./features/mirroring/switch.ts";
import { TIERED_FAULTS } from "./features/tiered/tiered_faults.ts";
import { CHAOS } from "./rows/chaos/chaos.ts";
import { CHAOS_RANDOM } from "./rows/chaos_random.ts";
import { KERNEL_FAULTS } from "./rows/kernel_faults.ts";
import { KILL_LOOP, REPLICATED_LOOP } from "./rows/loops.ts";
import { OVERLOAD } from "./rows/overload/overload.ts";
import { POWER_LOSS } from "./rows/power_loss.ts";
import { ROLLING_UPGRADE } from "./rows/soak/rolling_upgrade.ts";
import { SOAK, SOAK_FEATURES } from "./rows/soak/soak.ts";
import type { Scenario } from "./scenario.ts";

export const SCENARIOS: readonly Scenario[] = [
  KILL_LOOP,
  REPLICATED_LOOP,
  CHAOS,
  CHAOS_RANDOM,
  KERNEL_FAULTS,
  POWER_LOSS,
  OVERLOAD,
  SOAK,
  SOAK_FEATURES,
  ROLLING_UPGRADE,
  TIERED_FAULTS,
  MIRROR_DRILL,
  MIRROR_SWITCH,
  MIRROR_MIGRATION,
  BACKUP_DRILL,
  MIGRATE_CLUSTER,
  KUBERNETES_ROLLS,
  STRIMZI_MIGRATION,
];

export function scenarioNamed(name: string): Scenario {
  const row = SCENARIOS.find((one) => one.name === name);
  if (row === undefined) throw unusable(`Unknown scenario "${name}"`);
  return row;
}
