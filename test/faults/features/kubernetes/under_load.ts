// The load of the scenarios on Kubernetes, and what it must see while the cluster changes.

import { pause } from "../../../harness/wait.ts";
import { inject } from "../../faults/fault.ts";
import type { Run } from "../../run.ts";
import { connectTo } from "../../site.ts";
import { numbered } from "../../workloads/numbered.ts";

/** A thousand records per second. */
export const ROLLS_LOAD = numbered({
  topic: { name: "rolls", partitions: 30, replicationFactor: 3 },
  producers: 2,
  recordsPerSecond: 500,
  group: { id: "rolls", members: 2 },
});

/** Before and after each change. */
const QUIET_MS = 5000;
/** All pods are ready by then, so no replica should be missing. */
const IN_SYNC_MS_MAX = 1000;

/** `change` resolves when all pods are ready again. Afterwards the whole topic is read. */
export async function changeUnderLoad(run: Run, what: string, change: () => Promise<void>) {
  const { timeline } = run;
  const quietSince = Date.now();
  await pause(QUIET_MS);
  // Kubernetes or an operator both injects the fault and heals it.
  const fault = async () => ({ what, heal: change });
  const times = await inject(run, fault, { inSyncMsMax: IN_SYNC_MS_MAX });
  await pause(QUIET_MS);
  const before = timeline.waitMs(1, { from: quietSince, until: times.fault });
  const since = timeline.waitMs(1, { from: times.fault, until: Date.now() });
  const seconds = Math.round((times.healed - times.fault) / 1000);
  run.log(`${what}: ${seconds} s; the longest write took ${since} ms, and ${before} ms before`);
  await using cluster = connectTo(run.site.operator);
  await (await run.checkpoint())(cluster, `the reader after "${what}"`);
}
