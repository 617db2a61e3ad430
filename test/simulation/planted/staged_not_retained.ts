// A batch that another thread writes is not retained, so its buffer is reused meanwhile.

import type { PlantedBug } from "./planted_bug.ts";

export const stagedNotRetained: PlantedBug = {
  name: "staged_not_retained",
  file: "packages/broker/replica/writing/store.ts",
  text: "const kept = new Batch(bytes);",
  instead: "const kept = batch;",
  caughtBy: ["acknowledged_and_synced", "no_bugs"],
};
