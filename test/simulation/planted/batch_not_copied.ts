// A batch that waits for a new segment is not copied: what it lies in is used again.

import type { PlantedBug } from "./planted_bug.ts";

export const batchNotCopied: PlantedBug = {
  name: "batch_not_copied",
  file: "packages/broker/replica/writing/store.ts",
  text: "rollAndWrite(replica, copyOf(batch), epoch)",
  instead: "rollAndWrite(replica, batch, epoch)",
  caughtBy: ["acknowledged_and_synced", "no_bugs"],
};
