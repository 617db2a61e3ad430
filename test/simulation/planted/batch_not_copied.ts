// A batch that waits for a new segment is not copied: what it lies in is used again.

import type { PlantedBug } from "./planted_bug.ts";

export const batchNotCopied: PlantedBug = {
  name: "batch_not_copied",
  file: "packages/broker/partitions/writing/store.ts",
  text: "rollAndWrite(core, copyOf(batch), epoch)",
  instead: "rollAndWrite(core, batch, epoch)",
  caughtBy: ["acknowledged_and_synced", "no_bugs"],
};
