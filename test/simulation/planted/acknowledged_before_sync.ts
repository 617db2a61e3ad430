// Appends are answered at once, whatever the topic or the node wants synced first.

import type { PlantedBug } from "./planted_bug.ts";

export const acknowledgedBeforeSync: PlantedBug = {
  name: "acknowledged_before_sync",
  file: "packages/log/confirmation.ts",
  text: "  return journalOf !== undefined || endOffset",
  instead: "  return false && endOffset",
  caughtBy: ["acknowledged_and_synced"],
};
