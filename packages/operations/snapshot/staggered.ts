// Spreads the requests that go to every broker and have large responses. If all arrived at once,
// decoding them would block the thread for so long that healthy brokers seem not to respond.

import type { Clock } from "@odradek/base";
import { atMost, type Gate } from "@odradek/base/async/at_most";
import { withTimeout } from "@odradek/base/async/deadline";

const IN_FLIGHT_MAX = 4;
/** A slow request then stops counting, so that dead brokers hardly delay the others. */
const SLOT_MS = 500;

/** The longest time for which the last of so many tasks waits for its start. */
export function staggerMsMax(taskCount: number): number {
  return SLOT_MS * Math.floor(Math.max(0, taskCount - 1) / IN_FLIGHT_MAX);
}

/** Starts a few tasks at a time. A task should start its timeout only when it is called. */
export function staggered(clock: Clock): Gate {
  const slot = atMost(IN_FLIGHT_MAX);
  return (work) =>
    new Promise((resolve, reject) => {
      const start = async (): Promise<void> => {
        await withTimeout(work().then(resolve, reject), { clock, timeoutMs: SLOT_MS });
      };
      slot(start).catch(reject);
    });
}
