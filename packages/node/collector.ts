// Tunes V8's garbage collection while a node serves. The flags are not given to the process: cached
// code is valid only under the flags with which it was compiled, and Node's own modules are cached
// without any. Compiling them again would add 80 ms to each start.

import { getHeapStatistics, setFlagsFromString } from "node:v8";

/** From this limit on, V8 lets a heap reach four times its live size. Below, at most twice. */
const LARGE_HEAP_BYTES = 2 * 2 ** 30;

/**
 * Sets the flags for all threads, once they have loaded their modules. Dispose of the result before
 * the threads end, since they then store their compiled code for the next start.
 */
export function tuneCollector(): Disposable {
  // A full collection keeps young pages in place if this percentage of them is alive. Copying live
  // objects is most of its pause.
  setFlagsFromString("--page-promotion-threshold=30");
  // Each busy thread would otherwise accumulate 90 MB of garbage, in cycles of many minutes.
  const isLarge = getHeapStatistics().heap_size_limit >= LARGE_HEAP_BYTES;
  if (isLarge) setFlagsFromString("--heap-growing-percent=100");
  const defaults = "--page-promotion-threshold=70 --heap-growing-percent=0";
  return { [Symbol.dispose]: () => setFlagsFromString(defaults) };
}
