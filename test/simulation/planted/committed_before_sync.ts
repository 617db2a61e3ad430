// The quorum counts what is appended to its log as written before it is synced.

import type { PlantedBug } from "./planted_bug.ts";

export const committedBeforeSync: PlantedBug = {
  name: "committed_before_sync",
  file: "packages/controller/quorum/log/log_writer.ts",
  text: `        await disk.watch("sync", log.flush());
        synced(log.recoveryPoint);
`,
  instead: `        synced(log.endOffset);
        await disk.watch("sync", log.flush());
`,
  caughtBy: ["metadata_image"],
};
