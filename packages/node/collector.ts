// Tunes V8's garbage collection while a node serves. The flags are not given to the process: cached
// code is valid only under the flags with which it was compiled, and Node's own modules are cached
// without any. Compiling them again would add 80 ms to each start.

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import type { Clock } from "@odradek/base";

/** From this limit on, V8 lets a heap reach four times its live size. Below, at most twice. */
const LARGE_HEAP_BYTES = 2 * 2 ** 30;
/** Only the metadata of a large cluster fills the main thread's heap beyond this. */
const LARGE_METADATA_BYTES = 48 * 2 ** 20;
const CHECK_MS = 10_000;

/**
 * Sets the flags for all threads, once they have loaded their modules. Dispose of the result before
 * the threads end, since they then store their compiled code for the next start.
 */
export function tuneCollector(heapBytes: number, clock: Clock): Disposable {
  // A full collection keeps young pages in place if this percentage of them is alive. Copying live
  // objects is most of its pause.
  setFlagsFromString("--page-promotion-threshold=30");
  // Each busy thread would otherwise accumulate 90 MB of garbage, in cycles of many minutes.
  const isLarge = Math.max(heapBytes, getHeapStatistics().heap_size_limit) >= LARGE_HEAP_BYTES;
  if (isLarge) setFlagsFromString("--heap-growing-percent=100");
  // Each thread has a copy of the metadata, and would keep as much garbage beside it.
  const check = (): void => {
    if (getHeapStatistics().used_heap_size > LARGE_METADATA_BYTES) {
      setFlagsFromString("--heap-growing-percent=25");
    } else timer = clock.schedule(CHECK_MS, check);
  };
  let timer = clock.schedule(0, check);
  return {
    [Symbol.dispose]: () => {
      timer.cancel();
      setFlagsFromString("--page-promotion-threshold=70 --heap-growing-percent=0");
    },
  };
}
