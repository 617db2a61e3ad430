// Recovery finds where a log ends, and leaves what a torn write has left behind it.

import type { PlantedBug } from "./planted_bug.ts";

export const tornTailKept: PlantedBug = {
  name: "torn_tail_kept",
  file: "packages/log/opening/recovery.ts",
  text: "await file.truncate(validBytes);",
  instead: "",
  // A consumer can fail on the torn batch's CRC before a checker reads the log.
  caughtBy: ["acknowledged_and_synced", "dense_offsets", "no_bugs"],
};
