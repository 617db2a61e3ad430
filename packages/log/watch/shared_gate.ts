// Limits the operations in flight across threads. The gates on one pair of counters divide the
// limit among those that are busy, so a single one can use all of it.
//
// A gate may always run one operation, and retries when one of its own ends. So no thread has to
// wake another, and operations that hang in one gate never stop the others. In return, the total
// can exceed the limit by one for each additional gate.

import type { Gate } from "@odradek/base/async/at_most";

const [IN_FLIGHT, BUSY_GATES] = [0, 1];
export const GATE_CELLS = 2;

export function sharedGate(cells: Int32Array, limit: number): Gate {
  const waiting: (() => void)[] = [];
  let running = 0;
  const acquire = (): boolean => {
    if (running * Atomics.load(cells, BUSY_GATES) >= limit) return false;
    if (Atomics.add(cells, IN_FLIGHT, 1) >= limit && running > 0) {
      Atomics.sub(cells, IN_FLIGHT, 1);
      return false;
    }
    if (running++ === 0) Atomics.add(cells, BUSY_GATES, 1);
    return true;
  };
  return async (work) => {
    if (waiting.length > 0 || !acquire()) await new Promise<void>((resume) => waiting.push(resume));
    try {
      return await work();
    } finally {
      Atomics.sub(cells, IN_FLIGHT, 1);
      if (--running === 0) Atomics.sub(cells, BUSY_GATES, 1);
      while (waiting.length > 0 && acquire()) waiting.shift()?.();
    }
  };
}
