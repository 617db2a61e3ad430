// The sockets of a thread that wait to send the next slice of a large write. They share one time
// budget per event loop iteration, so that small requests do not wait for a slice of each of them.

const ITERATION_MS = 4;

const waiting: (() => void)[] = [];
let isPlanned = false;

/** Calls `send` in a later iteration. An urgent one is called in the next, outside the budget. */
export function queueSlice(send: () => void, isUrgent = false): void {
  if (isUrgent) return void setImmediate(send);
  waiting.push(send);
  plan();
}

function plan(): void {
  if (isPlanned || waiting.length === 0) return;
  isPlanned = true;
  setImmediate(sendSlices);
}

function sendSlices(): void {
  const endMs = performance.now() + ITERATION_MS;
  // A socket that queues again waits for the next iteration.
  for (let count = waiting.length; count > 0; count--) {
    waiting.shift()?.();
    if (performance.now() >= endMs) break;
  }
  isPlanned = false;
  plan();
}
