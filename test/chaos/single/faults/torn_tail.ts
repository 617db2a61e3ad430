// A broker is killed while it writes, and of each of its logs the end is missing, as when a file
// system lost it: it takes what it lacks from others.

import { stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { segmentsIn } from "../../../harness/log_files.ts";
import { type Fault, ledPartitions, someLed, stillLeads } from "../fault.ts";

/** Less than any batch has. */
const TORN_BYTES = 40;

export const tornTail: Fault = {
  unavailableMsMax: 3000,
  async begin(scene) {
    const { cluster, topic } = scene;
    const { leader } = await someLed(scene);
    const partitions = await ledPartitions(scene);
    await cluster.kill(leader);
    const folder = await cluster.folderOf(leader);
    for (const { partition } of partitions) {
      const last = (await segmentsIn(join(folder, `${topic}-${partition}`))).at(-1) as string;
      await truncate(last, Math.max(0, (await stat(last)).size - TORN_BYTES));
    }
    return {
      what: `broker ${leader} killed, its last batches torn`,
      problems: () => stillLeads(scene, leader),
      heal: () => cluster.restart(leader),
    };
  },
};
