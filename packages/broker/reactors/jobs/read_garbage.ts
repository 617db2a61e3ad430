// Frees the buffers that jobs have read. A buffer outlives the young generation while a job works
// through its records, and V8 would then let 64 MB of them accumulate in each thread.

import { getHeapStatistics } from "node:v8";
import type { DataFile, Files } from "@odradek/base";
import { ownCollect } from "@odradek/network/bounds/at_rest";

const CHECK_BYTES = 2 ** 20;
/** The heap limit of a job's thread follows the node's memory. */
const GARBAGE_BYTES_MIN = Math.min(8 * 2 ** 20, getHeapStatistics().heap_size_limit / 32);

export function withGarbageLimit(files: Files): Files {
  const collect = ownCollect();
  let uncheckedBytes = 0;
  /** The lowest size of all buffers since the last collection. */
  let liveBytes = 0;
  const check = (): void => {
    uncheckedBytes = 0;
    const { external_memory: bytes, used_heap_size: heapBytes } = getHeapStatistics();
    liveBytes = Math.min(liveBytes, bytes);
    // A collection takes time in proportion to the heap.
    if (bytes - liveBytes < Math.max(GARBAGE_BYTES_MIN, heapBytes / 2)) return;
    collect("all");
    liveBytes = getHeapStatistics().external_memory;
  };
  const limit = (file: DataFile): DataFile => {
    const read = file.read.bind(file);
    file.read = (position, length) => {
      uncheckedBytes += length;
      if (uncheckedBytes >= CHECK_BYTES) check();
      return read(position, length);
    };
    return file;
  };
  return { ...files, open: async (path, options) => limit(await files.open(path, options)) };
}
