// Every sync of a broker that leads takes a second: nobody who writes waits for it.

import { type Fault, someLed } from "../fault.ts";
import { slowCalls } from "../../../harness/faults/slow_calls.ts";

const SYNC_MS = 1000;

export const slowFsync: Fault = {
  unavailableMsMax: 1000,
  async begin(scene) {
    const { leader } = await someLed(scene);
    const calls = ["fsync", "fdatasync"];
    const heal = await slowCalls(await scene.cluster.pidOf(leader), { calls, delayMs: SYNC_MS });
    return { what: `broker ${leader} syncs for ${SYNC_MS} ms`, heal };
  },
};
