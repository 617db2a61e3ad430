// The thread that serves a broker's partitions does not come back to its event loop. The process is
// alive, so only the broker itself can tell, by sending no heartbeat any more.

import { type Fault, someLed, stillLeads } from "../fault.ts";
import { slowCalls, threadNamed } from "../../../harness/faults/slow_calls.ts";

const THREAD = "reactor-0";

export const blockReactor: Fault = {
  // A session, which is 9 s, and the time for a client to turn to the next leader.
  unavailableMsMax: 14_000,
  async begin(scene) {
    const { leader } = await someLed(scene);
    const thread = await threadNamed(await scene.cluster.pidOf(leader), THREAD);
    const calls = ["epoll_wait", "epoll_pwait"];
    const delayMs = scene.durationMs;
    const heal = await slowCalls(thread, { calls, delayMs, isOnce: true });
    return {
      what: `${THREAD} of broker ${leader} stuck`,
      problems: () => stillLeads(scene, leader),
      heal,
    };
  },
};
