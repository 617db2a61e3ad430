// A batch that is written at the end of the turn is not copied: what it lies in is used again.

import type { PlantedBug } from "./planted_bug.ts";

export const gatheredNotCopied: PlantedBug = {
  name: "gathered_not_copied",
  file: "packages/broker/replica/writing/write_turn.ts",
  text: "stays ? stored : this.#copy(stored)",
  instead: "new Batch(stored.bytes)",
  caughtBy: ["acknowledged_and_synced", "no_bugs"],
};
